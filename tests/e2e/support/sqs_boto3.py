"""A program that uses SQS through whichever boto3 its Python has. It prints the format that this one speaks."""
import os
import sys

import boto3

sqs = boto3.resource("sqs", endpoint_url=os.environ["SQS_ENDPOINT"])
client, name = sqs.meta.client, sys.argv[1]
try:
    sqs.get_queue_by_name(QueueName=name)
    sys.exit("the queue exists")
except client.exceptions.QueueDoesNotExist as error:
    assert error.response["Error"]["Code"] == "AWS.SimpleQueueService.NonExistentQueue"

queue = sqs.create_queue(QueueName=name, Attributes={"VisibilityTimeout": "600"})
attributes = {"size": {"DataType": "Number", "StringValue": "3"},
              "png": {"DataType": "Binary", "BinaryValue": b"\0\xff"}}
bodies = [f"é <{n}>\r\n" for n in range(10)]
queue.send_messages(Entries=[{"Id": str(n), "MessageBody": body, "MessageAttributes": attributes}
                             for n, body in enumerate(bodies)])
first, *others = queue.receive_messages(MaxNumberOfMessages=10, WaitTimeSeconds=20, MessageAttributeNames=["All"])
assert [message.body for message in (first, *others)] == bodies and first.message_attributes == attributes
queue.delete_messages(Entries=[{"Id": one.message_id, "ReceiptHandle": one.receipt_handle} for one in others])
first.change_visibility(VisibilityTimeout=0)
again, = queue.receive_messages(AttributeNames=["All"])
assert (again.message_id, again.attributes["ApproximateReceiveCount"]) == (first.message_id, "2")
again.delete()
assert [queue.attributes["ApproximateNumberOfMessages" + which] for which in ("", "NotVisible")] == ["0", "0"]
assert [one.url for one in sqs.queues.all()] == [queue.url]
queue.delete()
print(client.meta.service_model.protocol)
