"""The drill's workloads, one file for each kind of data. base.py says how to write one."""
from rig.workloads.accounts import Accounts
from rig.workloads.base import Workload
from rig.workloads.chain import Chain
from rig.workloads.communities import Communities, Memberships
from rig.workloads.events import Events
from rig.workloads.files import Files
from rig.workloads.follows import Follows
from rig.workloads.jobs import Jobs
from rig.workloads.messages import Messages
from rig.workloads.push import Push
from rig.workloads.queue import Queue
from rig.workloads.reminders import Reminders, Retries
from rig.workloads.schedules import Schedules
from rig.workloads.scripts import Scripts
from rig.workloads.tenants import Tenants
from rig.workloads.webhooks import Webhooks

WORKLOADS: tuple[type[Workload], ...] = (Accounts, Chain, Communities, Events, Files, Follows, Jobs, Memberships,
                                         Messages, Push, Queue, Reminders, Retries, Schedules, Scripts, Tenants,
                                         Webhooks)
