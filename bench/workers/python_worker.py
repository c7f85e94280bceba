"""As worker.mjs, for Python. Arguments: threads or asyncio, PORT, TOPIC, TOKEN, JOBS, CONCURRENCY."""
import asyncio
import itertools
import json
import os
import sys
import time

sys.path.insert(0, os.environ["CLIENTS"] + "/python")

from belfry_client import AsyncBelfry, AsyncWorker, Belfry, Worker


def main(mode: str, port: str, topic: str, token: str, jobs: int, concurrency: int) -> None:
    counter, warm_up, url = itertools.count(1), int(os.environ["WARM_UP_JOBS"]), f"http://127.0.0.1:{port}"
    clocks: list[tuple[float, float]] = []
    worker: Worker | AsyncWorker

    def handle(_job: object) -> None:
        if (count := next(counter)) in (warm_up, jobs):
            clocks.append((time.monotonic(), time.process_time()))
        if count == jobs:
            worker.stop()

    async def handle_async(job: object) -> None:
        handle(job)
    if mode == "asyncio":
        worker = AsyncBelfry(url, key=token).worker(topic, "g", handle_async, concurrency=concurrency)
        asyncio.run(worker.run())
    else:
        worker = Belfry(url, key=token).worker(topic, "g", handle, concurrency=concurrency)
        worker.run()
    seconds, cpu_seconds = (end - start for start, end in zip(*clocks))
    print(json.dumps({"jobs": jobs - warm_up, "seconds": seconds, "cpu_seconds": cpu_seconds}))


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], sys.argv[3], sys.argv[4], int(sys.argv[5]), int(sys.argv[6]))
