"""Keeps a worker's SIGTERM handler out of the processes that its jobs fork."""
import functools
import os
import signal
import threading


@functools.cache
def reset_sigterm_in_children() -> None:
    """Gives each process that is forked from now on the default action for SIGTERM.

    A child inherits the handler that stops the worker, so multiprocessing.Pool could not end it, and would wait for
    ever. The signal is blocked during the fork, since one that arrived before the reset would be lost.
    """
    forking = threading.local()

    def block() -> None:
        forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])

    def unblock() -> None:
        signal.pthread_sigmask(signal.SIG_SETMASK, forking.mask)

    def reset() -> None:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        unblock()
    if hasattr(os, "register_at_fork"):
        os.register_at_fork(before=block, after_in_parent=unblock, after_in_child=reset)
