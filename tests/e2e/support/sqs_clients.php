<?php
// Sends jobs with Symfony Messenger to a standard and a FIFO queue, which it creates, and prints what its worker gets.
require 'Symfony/Component/Messenger/autoload.php';
require 'Symfony/Component/Messenger/Bridge/AmazonSqs/autoload.php';

use Symfony\Component\Messenger\Bridge\AmazonSqs\Transport\{AmazonSqsFifoStamp, AmazonSqsTransportFactory};
use Symfony\Component\Messenger\{Envelope, MessageBus, Worker};
use Symfony\Component\Messenger\Handler\HandlersLocator;
use Symfony\Component\Messenger\Middleware\HandleMessageMiddleware;
use Symfony\Component\Messenger\Stamp\DelayStamp;
use Symfony\Component\Messenger\Transport\Serialization\PhpSerializer;

class Job
{
    public function __construct(public string $text)
    {
    }
}

function work(string $queue, array $stamps): void
{
    $dsn = sprintf('sqs://%s:%s@%s/%s?sslmode=disable&region=%s', getenv('AWS_ACCESS_KEY_ID'),
        getenv('AWS_SECRET_ACCESS_KEY'), substr(getenv('SQS_ENDPOINT'), strlen('http://')), $queue,
        getenv('AWS_REGION'));
    $transport = (new AmazonSqsTransportFactory())->createTransport($dsn, [], new PhpSerializer());
    foreach ($stamps as $text => $stamp) {
        $transport->send(new Envelope(new Job($text), $stamp));
    }
    $left = count($stamps);
    $handler = function (Job $job) use (&$worker, &$left) {
        echo $job->text, "\n";
        if (--$left === 0) {
            $worker->stop();
        }
    };
    $bus = new MessageBus([new HandleMessageMiddleware(new HandlersLocator([Job::class => [$handler]]))]);
    $worker = new Worker(['sqs' => $transport], $bus);
    $worker->run(['sleep' => 10000]);
    echo $transport->getMessageCount(), " left\n";
}

work('symfony', ['delayed' => [new DelayStamp(5000)], 'é' => []]);
work('symfony.fifo', ['first' => [new AmazonSqsFifoStamp('g', '1')], 'second' => [new AmazonSqsFifoStamp('g', '2')]]);
