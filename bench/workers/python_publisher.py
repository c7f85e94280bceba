"""As publisher.mjs, for asyncio. Arguments: PORT, TOPIC, TOKEN, SECONDS, CALLERS."""
import asyncio
import itertools
import json
import os
import sys
import time

sys.path.insert(0, os.environ["CLIENTS"] + "/python")

from belfry_client import AsyncBelfry

BODY_BYTES, TEXTS, WARM_UP_S = 200, 1000, 1


async def main(port: str, topic: str, token: str, seconds: int, callers: int) -> None:
    belfry = AsyncBelfry(f"http://127.0.0.1:{port}", key=token)
    texts, numbers = [os.urandom(BODY_BYTES // 2).hex() for _ in range(TEXTS)], itertools.count()
    total, is_over = 0, False

    async def call() -> None:
        nonlocal total
        while not is_over:
            number = next(numbers)
            await belfry.publish(topic, {"number": number, "text": texts[number % TEXTS]})
            total += 1

    async def read_after(pause: float) -> tuple[float, ...]:
        await asyncio.sleep(pause)
        return total, time.monotonic(), time.process_time()
    loops = asyncio.gather(*(call() for _ in range(callers)))
    first, last = await read_after(WARM_UP_S), await read_after(seconds)
    is_over = True
    await loops
    messages, elapsed, cpu_seconds = (end - start for start, end in zip(first, last))
    print(json.dumps({"total": total, "messages": messages, "seconds": elapsed, "cpu_seconds": cpu_seconds}))


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1], sys.argv[2], sys.argv[3], int(sys.argv[4]), int(sys.argv[5])))
