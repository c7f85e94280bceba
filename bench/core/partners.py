"""Keeps the builds in step that run a round at the same time, each in a thread."""
import threading

from core import Failed


class Partners:
    def __init__(self, count: int = 1) -> None:
        self.barrier = threading.Barrier(count)
        self.values: list[float] = []

    def wait(self) -> None:
        """Returns when all have called it."""
        try:
            self.barrier.wait()
        except threading.BrokenBarrierError as error:
            raise Failed("the other build has failed") from error

    def mean(self, value: float) -> float:
        """Returns the mean of the values that all pass."""
        self.values.append(value)
        self.wait()
        mean = sum(self.values[-self.barrier.parties:]) / self.barrier.parties
        self.wait()
        return mean

    def abort(self) -> None:
        self.barrier.abort()
