"""The requests that are partial by design. They are interrupted too, but any part of them may be in effect."""
import re

from explorer.atomicity.scene import IMPORT_USERS, Variant

# A procedure declares COMPLETION_PARTIAL, which /openapi.json shows. These have no such declaration there.
AFTER_A_KILL = {
    r"^POST /v1/topics/\{topic\}/messages( |$)|^sqs POST \w+Batch": "each partition takes its part of a batch",
    r"^beep .* \[(profilePicture|icon)\]": "a picture is uploaded after the change, as with two requests to /v1",
    r"^beep .* \[attachments": "the files are uploaded first, and count towards the quota until they expire",
    r"^sqs POST CreateQueue": "the group with the redrive policy follows the topic; the client's retry adds it",
    r"^chat SOCKET": "the conversation is opened first, and stays without the message",
    r"^minitwit-api .* \[latest\]": "`latest` counts the requests that have arrived, not those that have succeeded",
}
# Only these stop when their client leaves.
AFTER_A_RESET = {
    r"/receive|ReceiveMessage|^beanstalkd LINE (reserve|kick/)": "it creates its group, then asks each partition",
    r"^beanstalkd LINE (delete|touch|bury|release)/": "the explorer sends two requests: it reserves the job first",
}


def is_declared(variant: Variant, by: str = "kill") -> bool:
    if variant.operation.name == IMPORT_USERS:  # a scene imports one user, and each user must be whole
        return False
    patterns = AFTER_A_RESET | AFTER_A_KILL if by == "kill" else AFTER_A_RESET
    return by == "kill" and variant.operation.is_partial or any(re.search(text, str(variant)) for text in patterns)
