"""The operations that are partial by design. They are interrupted too, but any part of them may be in effect."""
import re

from explorer.operations import Operation

# A procedure declares COMPLETION_PARTIAL, which /openapi.json shows. These have no such declaration there.
REASONS = {
    r"^POST /v1/topics/\{topic\}/messages$|^sqs POST \w+Batch$": "each partition takes its part of a batch",
}


def is_declared(operation: Operation) -> bool:
    return operation.is_partial or any(re.search(pattern, operation.name) for pattern in REASONS)
