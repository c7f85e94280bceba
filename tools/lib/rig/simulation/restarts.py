"""A script for the check that a start defers (node/data/deferred_check.h)."""
import os

from rig.lab import require
from rig.simulation import faults
from rig.simulation.overlap import Injector
from rig.simulation.scenarios import scenario
from rig.simulation.shape import Shape
from rig.stage import Stage


@scenario(Shape(segment_kib=16))
def deferred_check(stage: Stage) -> None:
    """nodes verify their states under load, and stop or crash amid the next check; only with a test build"""
    lab = stage.lab
    os.environ["DEFERRED_CHECK_READ_MS"] = "500"  # tests/hooks/deferred_check.c
    for machine, interruption in zip(lab.members, (faults.stop, faults.kill, faults.power)):
        def defers_after(fault: faults.Fault) -> bool:
            before = machine.log_text().count("deferred check started")
            with Injector(stage).inject(fault, machine):
                pass
            lab.wait_ready(machine)
            return bool(machine.log_text().count("deferred check started") > before)

        def wait_checked() -> None:
            lab.wait("the check ends", lambda: machine.metric("belfry_state_check_pending") == 0)

        defers_after(faults.stop)  # the node gets the variable
        for _ in range(2):
            wait_checked()
            stage.count("deferred checks", defers_after(faults.stop))
        finished = machine.log_text().count("deferred check finished")
        if defers_after(interruption):
            has_finished = machine.log_text().count("deferred check finished") > finished
            require(interruption is not faults.power and has_finished,
                    "a start deferred its check after an unverified run")
