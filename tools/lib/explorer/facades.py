"""The operations that /openapi.json does not describe: those of the facades, and the messages of WebSockets."""
from typing import Any

from explorer.operations import NATIVE, PLACEHOLDER, Operation, Schema

NAMES = ("tasks", "remindme", "minitwit", "minitwit-api", "chat", "beep", "sqs", "beanstalkd")
SOCKET, LINE = "SOCKET", "LINE"  # methods: a WebSocket message; a beanstalkd command, with slashes for its spaces


def schema_of(shape: Any) -> Schema:
    """A string is a template (vocabulary.py), a number a maximum, and a tuple a choice. `_` ends an optional name."""
    if isinstance(shape, dict):
        return {"properties": {name.removesuffix("_"): schema_of(value) for name, value in shape.items()},
                "required": [name for name in shape if not name.endswith("_")]}
    if isinstance(shape, list):
        return {"type": "array", "items": schema_of(shape[0]), "maxItems": 10}
    if isinstance(shape, tuple):
        return {"oneOf": [schema_of(choice) for choice in shape]}
    if isinstance(shape, int):
        return {"type": "integer", "maximum": shape}
    if isinstance(shape, str):
        return {"type": "string", "x-template": shape}
    return {"type": "boolean"} if shape is bool else {"type": "bytes", "maxLength": 3 << 20}


def _routes(api: str, methods: str, paths: str, encoding: str = "json", /, query: Any = None,
            **body: Any) -> list[Operation]:
    return [Operation(api, method, path, {name: {"type": "string"} for name in PLACEHOLDER.findall(path)},
                      schema_of(query or {}), schema_of(body) if body else None, encoding)
            for method in methods.split() for path in paths.split()]


TEXT, WORD, SECRET = "{text}", "{word}", "{password}"
SIGNUP = {"username": "{new_name}", "email": "{email}", "password": SECRET}
TASK = {"title": WORD, "status_": ("Doing", "Done"), "assignedTo_": "{task}", "deadline_": ("{date}", 1 << 53)}
SERVER, MEMBERS, MESSAGES = "/servers/{space}", "/v1/servers/{space}/members", "/channels/{channel}/messages"
CHANNEL = SERVER + "/channels/{channel}"
WEBHOOK = CHANNEL + "/webhook/{webhook}"
PICTURES = f"{SERVER}/picture {SERVER}/banner {WEBHOOK}/webhookPicture"
QUEUE, ARN = "{origin}/{self}/{topic}", "arn:aws:sqs:us-east-1:{self}:"
SQS_MESSAGE = {"MessageBody": TEXT, "DelaySeconds_": 900, "MessageGroupId_": WORD, "MessageDeduplicationId_": WORD,
               "MessageAttributes_": {"a": {"DataType": ("String", "Number", "Binary"), "StringValue": "{number}"}}}
SQS_SETTINGS = {"VisibilityTimeout": "{number}", "DelaySeconds_": "{number}", "MessageRetentionPeriod_": "60",
                "FifoQueue_": "true", "ContentBasedDeduplication_": "true",
                "RedrivePolicy_": '{"maxReceiveCount":1,"deadLetterTargetArn":"' + ARN + '{other_topic}"}'}
SQS_LEASE = {"ReceiptHandle": "{receipt}", "VisibilityTimeout": 43200}

OPERATIONS = [
    *_routes(NATIVE, SOCKET, "/v1/ws", id=9, type=("subscribe", "unsubscribe"), after_="{cursor}",
             source=("events", "presence?users={member}", "topics/{topic}/groups/{group}/stream?credit={number}")),
    *_routes(NATIVE, SOCKET, "/v1/ws#call", id=9, type="call", method=("POST", "GET"), body={"text": TEXT},
             path="/v1/channels/{channel}/messages", headers_={"Idempotency-Key": WORD}),

    *_routes("tasks", "POST", "/users/signup", name=WORD, **SIGNUP),
    *_routes("tasks", "POST", "/users/login", email="{login}", password=SECRET),
    *_routes("tasks", "GET", "/users /users/{task} /tasks /tasks/{id}"),
    *_routes("tasks", "POST", "/tasks", **TASK),
    *_routes("tasks", "PUT", "/tasks/{id}", **TASK),
    *_routes("tasks", "DELETE", "/tasks/{id}"),

    *_routes("remindme", "POST", "/api/user-register/ /api/signup/", **SIGNUP),
    *_routes("remindme", "POST", "/api/user-login/ /api/login/", username="{login}", password=SECRET),
    *_routes("remindme", "POST", "/api/logout/"),
    *_routes("remindme", "GET", "/api/profile/ /api/task-list/ /api/reminder/ /api/reminder/{note}/"),
    *_routes("remindme", "POST", "/api/task-create/ /api/create-reminder/ /api/task-update/{note}/", title=WORD,
             content=TEXT, public_=bool),
    *_routes("remindme", "DELETE", "/api/task-delete/{note}/"),

    *_routes("minitwit", "POST", "/register", "form", password2=SECRET, **SIGNUP),
    *_routes("minitwit", "POST", "/login", "form", username="{login}", password=SECRET),
    *_routes("minitwit", "POST", "/add_message", "form", text=TEXT),
    *_routes("minitwit", "GET", "/ /public /{username} /{username}/follow /{username}/unfollow",
             query={"before_": "{message}"}),
    *_routes("minitwit-api", "POST", "/register", username="{new_name}", email="{email}", pwd=SECRET),
    *_routes("minitwit-api", "GET", "/latest /msgs /msgs/{login} /fllws/{login}", query={"no_": 1000, "latest_": 9}),
    *_routes("minitwit-api", "POST", "/msgs/{login}", content=TEXT),
    *_routes("minitwit-api", "POST", "/fllws/{login}", follow_="{username}", unfollow="{username}"),

    *_routes("chat", "POST", "/register", **SIGNUP),
    *_routes("chat", "POST", "/login", username="{login}", password=SECRET),
    *_routes("chat", "GET", "/users"),
    *_routes("chat", SOCKET, "/ws", message=TEXT, destinationUsers=["{user}"], **{"$type": "SendMessage"}),

    *_routes("beep", "POST", "/authentication/signup", "multipart", firstname=WORD, lastname=WORD,
             profilePicture_=bytes, **SIGNUP),
    *_routes("beep", "POST", "/authentication/signin /authentication/reset-password", email="{own_email}",
             password=SECRET, totpToken_="{totp}", passKey_=WORD, token_="{token}"),
    *_routes("beep", "POST", "/authentication/refresh /authentication/logout /authentication/qr-code/{token} "
             f"/authentication/totp/disable /users/otp/generate /v1{SERVER}/join /v1/servers/join/{{code}}"),
    *_routes("beep", "POST", "/authentication/verify", token="{mailed}", password=SECRET),
    *_routes("beep", "POST", "/authentication/verify-reset-password", token="{mailed}", newPassword=SECRET),
    *_routes("beep", "PATCH", "/authentication/password", oldPassword=SECRET, newPassword=SECRET),
    *_routes("beep", "POST", "/authentication/totp /users/@me/email/update", password=SECRET, newEmail="{email}"),
    *_routes("beep", "POST", "/authentication/totp/complete /users/otp/verify", totp="{totp}", otp="{totp}"),
    *_routes("beep", "GET", "/__transmit/events", query={"uid": "{login}"}),
    *_routes("beep", "POST", "/__transmit/subscribe", uid="{login}",
             channel=("channels/{channel}/messages", "notifications/users/{self}", "users/state")),
    *_routes("beep", "PUT", "/users/@me", "multipart", firstName=WORD, lastName_=WORD, profilePicture_=bytes),
    *_routes("beep", "GET", "/authentication/qr-code /users/@me /users/{member} /users /users/onlines "
             "/v1/users/@me/friends /v1/users/@me/invitations /v1/users/@me/channels /v1/users/@me/servers "
             "/storage/files/secure/profilePicture/{self} /storage/files/secure/attachment/{file} "
             f"{MEMBERS} {MEMBERS}/@me {MEMBERS}/{{member}} {SERVER}/roles /v1{SERVER}/roles/{{role}}/members "
             f"{SERVER}/channels {CHANNEL} {SERVER}/webhooks {MESSAGES}/pinned {PICTURES}"),
    *_routes("beep", "GET", f"/servers/discover {MESSAGES}",
             query={"limit_": 100, "page_": 9, "query_": WORD, "before_": "{message}"}),
    *_routes("beep", "POST", "/invitations", targetUsername="{username}", targetId_="{member}"),
    *_routes("beep", "PATCH", "/invitations/{self}", answer=2),
    *_routes("beep", "POST", "/servers", "multipart", name=WORD, description=WORD, visibility="public", icon_=bytes),
    *_routes("beep", "PATCH", SERVER, name=WORD, description_=WORD, visibility_=("public", "private")),
    *_routes("beep", "PUT", PICTURES, "multipart", attachment=bytes),
    *_routes("beep", "POST", f"/v1{SERVER}/invitation", isUnique=bool, expiration="{date}"),
    *_routes("beep", "PUT", MEMBERS + "/{member}/nickname", nickname=WORD),
    *_routes("beep", "POST", f"{SERVER}/roles {CHANNEL}/webhook", name=WORD, permissions=4095),
    *_routes("beep", "PUT", f"{SERVER}/roles/{{role}} {WEBHOOK}", name=WORD, permissions=4095),
    *_routes("beep", "POST", f"/v1{SERVER}/roles/{{role}}/assignation", memberIds=["{self}"]),
    *_routes("beep", "POST", SERVER + "/channels", name=WORD, type=(0, 3), parentId_="{channel}"),
    *_routes("beep", "PUT", CHANNEL, name=WORD, description_=WORD, position_=999, parentId_="{channel}"),
    *_routes("beep", "POST", WEBHOOK + "/trigger", data={"message": TEXT}),
    *_routes("beep", "POST", MESSAGES, "multipart", content=(TEXT, "@${member} #${channel}"),
             parentMessageId_="{message}", **{"attachments[0]_": bytes}),
    *_routes("beep", "PATCH", MESSAGES + "/{message}", content=TEXT),
    *_routes("beep", "PATCH", MESSAGES + "/{message}/pinning", action=("pin", "unpin")),
    *_routes("beep", "DELETE", f"/friends/{{member}} {SERVER} {SERVER}/roles/{{role}} {CHANNEL} {WEBHOOK} "
             f"{MEMBERS}/{{member}}/roles/{{role}} {MESSAGES}/{{message}}"),

    *_routes("sqs", "POST", "CreateQueue", QueueName=("{new_name}", "{new_name}.fifo"), Attributes_=SQS_SETTINGS),
    *_routes("sqs", "POST", "GetQueueUrl", QueueName="{topic}", QueueOwnerAWSAccountId_="{self}"),
    *_routes("sqs", "POST", "ListQueues", QueueNamePrefix_=WORD, MaxResults=1000, NextToken_="{cursor}"),
    *_routes("sqs", "POST", "DeleteQueue PurgeQueue ListQueueTags ListDeadLetterSourceQueues", QueueUrl=QUEUE),
    *_routes("sqs", "POST", "GetQueueAttributes", QueueUrl=QUEUE, AttributeNames=["All"]),
    *_routes("sqs", "POST", "SetQueueAttributes", QueueUrl=QUEUE, Attributes=SQS_SETTINGS),
    *_routes("sqs", "POST", "TagQueue UntagQueue", QueueUrl=QUEUE, Tags={"a": WORD, "b_": WORD}, TagKeys=[WORD]),
    *_routes("sqs", "POST", "SendMessage", QueueUrl=QUEUE, **SQS_MESSAGE),
    *_routes("sqs", "POST", "SendMessageBatch", QueueUrl=QUEUE, Entries=[{"Id": "{new_name}", **SQS_MESSAGE}]),
    *_routes("sqs", "POST", "ReceiveMessage", QueueUrl=QUEUE, MaxNumberOfMessages_=10, VisibilityTimeout_=43200,
             AttributeNames_=["All"], MessageAttributeNames_=[("All", "{word}.*")]),
    *_routes("sqs", "POST", "DeleteMessage ChangeMessageVisibility", QueueUrl=QUEUE, **SQS_LEASE),
    *_routes("sqs", "POST", "DeleteMessageBatch ChangeMessageVisibilityBatch", QueueUrl=QUEUE,
             Entries=[{"Id": "{new_name}", **SQS_LEASE}]),
    *_routes("sqs", "POST", "StartMessageMoveTask ListMessageMoveTasks", SourceArn=ARN + "{topic}",
             DestinationArn_=ARN + "{other_topic}"),
    *_routes("sqs", "POST", "CancelMessageMoveTask", TaskHandle="{task_handle}"),

    *_routes("beanstalkd", LINE, "put/{priority}/{delay}/{number}", tube="{topic}", data=(WORD, WORD + "a" * 3000)),
    *_routes("beanstalkd", LINE, "reserve-with-timeout/0 peek-ready peek-buried peek-delayed kick/{number} stats "
             "list-tubes stats-tube/{topic} pause-tube/{topic}/{delay} ignore/{topic} peek/{tube_job} "
             "kick-job/{tube_job} stats-job/{tube_job}", tube="{topic}"),
    *_routes("beanstalkd", LINE, "delete/{tube_job} touch/{tube_job} bury/{tube_job}/{priority} "
             "release/{tube_job}/{priority}/{delay}", tube="{topic}", reserve="{tube_job}"),
]
