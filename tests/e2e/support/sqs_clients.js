// Uses SQS through the JavaScript SDK, which checks every MD5 of a body, and through sqs-consumer.
const assert = require("node:assert/strict")
const { SQS, QueueDoesNotExist, paginateListQueues } = require("@aws-sdk/client-sqs")
const { Consumer } = require("sqs-consumer")

const sqs = new SQS({ endpoint: process.env.SQS_ENDPOINT })

async function filledQueue(QueueName, bodies, MessageAttributes) {
  const { QueueUrl } = await sqs.createQueue({ QueueName })
  const Entries = bodies.map((MessageBody, i) => ({ Id: `m${i}`, MessageBody, MessageAttributes }))
  const sent = await sqs.sendMessageBatch({ QueueUrl, Entries })
  assert.deepEqual([sent.Successful.length, sent.Failed], [bodies.length, []])
  return QueueUrl
}

async function assertEmpty(QueueUrl) {
  const { Attributes } = await sqs.getQueueAttributes({ QueueUrl, AttributeNames: ["All"] })
  assert.equal(Attributes.ApproximateNumberOfMessages + Attributes.ApproximateNumberOfMessagesNotVisible, "00")
}

async function sdk() {
  await assert.rejects(sqs.getQueueUrl({ QueueName: "absent" }), QueueDoesNotExist)
  const bodies = ["é\r\n😀", '{"a":"\\"}']
  const attributes = { png: { DataType: "Binary", BinaryValue: Uint8Array.of(0, 255) } }
  const QueueUrl = await filledQueue("js-sdk", bodies, attributes)
  const { Messages } = await sqs.receiveMessage({ QueueUrl, MaxNumberOfMessages: 10, MessageAttributeNames: ["All"] })
  assert.deepEqual(Messages.map(one => one.Body), bodies)
  assert.deepEqual([...Messages[0].MessageAttributes.png.BinaryValue], [0, 255])
  const Entries = Messages.map(({ MessageId, ReceiptHandle }) => ({ Id: MessageId, ReceiptHandle }))
  await sqs.deleteMessageBatch({ QueueUrl, Entries })
  await assertEmpty(QueueUrl)
  const other = await sqs.createQueue({ QueueName: "js-sdk-2" }), listed = []
  for await (const page of paginateListQueues({ client: sqs, pageSize: 1 }, {})) listed.push(...page.QueueUrls ?? [])
  assert.deepEqual(listed, [QueueUrl, other.QueueUrl])
}

/** One message fails once, and one outlasts its visibility timeout by heartbeats. */
async function consumer() {
  const queueUrl = await filledQueue("js-consumer", ["plain", "fails once", "slow"]), done = []
  const consumer = Consumer.create({
    sqs, queueUrl, batchSize: 3, attributeNames: ["All"], visibilityTimeout: 5, heartbeatInterval: 1,
    terminateVisibilityTimeout: true,
    async handleMessage({ Body, Attributes }) {
      if (Body === "fails once" && Attributes.ApproximateReceiveCount === "1") throw new Error("try again")
      if (Body === "slow") {
        await new Promise(resolve => setTimeout(resolve, 6000))
        const { Attributes } = await sqs.getQueueAttributes({ QueueUrl: queueUrl, AttributeNames: ["All"] })
        assert.equal(Attributes.ApproximateNumberOfMessagesNotVisible, "1")
      }
      done.push(`${Body} ${Attributes.ApproximateReceiveCount}`)
    },
  })
  // The library stops a message's heartbeats only after deleting it, so the last one may find it gone.
  consumer.on("error", (error, message) => {
    if (error.code !== "InvalidParameterValue" || !done.some(line => line.startsWith(message.Body))) throw error
  })
  consumer.start()
  while (done.length < 3) await new Promise(resolve => consumer.once("response_processed", resolve))
  consumer.stop({ abort: true })
  assert.deepEqual(done.sort(), ["fails once 2", "plain 1", "slow 1"])
  await assertEmpty(queueUrl)
}

({ sdk, consumer })[process.argv[2]]().then(() => console.log("ok"))
