"""A Celery application whose tasks append to the file DONE. `sqs_celery.py few|fifo|COUNT` sends tasks."""
import os
import sys
import time

from celery import Celery, Task

scheme, _, address = os.environ["SQS_ENDPOINT"].partition("://")
app = Celery("sqs_celery", broker="sqs://" + address)
app.conf.broker_transport_options = {"is_secure": scheme == "https"}


@app.task(name="note")  # type: ignore[misc]
def note(text: object, not_before: float = 0) -> None:
    with open(os.environ["DONE"], "a") as file:
        file.write(f"{text}\n" if time.time() >= not_before else "too early\n")


@app.task(name="flaky", bind=True)  # type: ignore[misc]
def flaky(task: Task) -> None:
    if task.request.retries < 2:
        raise task.retry(countdown=1)
    note(f"after {task.request.retries} retries")


@app.task(name="slow", acks_late=True)  # type: ignore[misc]
def slow(number: int) -> None:
    time.sleep(0 if number % 2 else 0.2)  # a second process would overtake it
    note(number)


if __name__ == "__main__" and sys.argv[1] == "fifo":
    for number in range(8):
        slow.apply_async([number], queue="steps.fifo")
elif __name__ == "__main__" and sys.argv[1] == "few":
    note.delay("é")
    note.apply_async(["after a countdown", time.time() + 3], countdown=3)
    flaky.delay()
elif __name__ == "__main__":
    for number in range(int(sys.argv[1])):
        note.delay(number)
