"""The drill's workloads, one file for each kind of data. base.py says how to write one."""
from chaos.workloads.accounts import Accounts
from chaos.workloads.base import Workload
from chaos.workloads.chain import Chain
from chaos.workloads.communities import Communities, Memberships
from chaos.workloads.events import Events
from chaos.workloads.files import Files
from chaos.workloads.follows import Follows
from chaos.workloads.messages import Messages
from chaos.workloads.push import Push
from chaos.workloads.queue import Queue
from chaos.workloads.reminders import Reminders
from chaos.workloads.scripts import Scripts
from chaos.workloads.webhooks import Webhooks

WORKLOADS: tuple[type[Workload], ...] = (Accounts, Chain, Communities, Events, Files, Follows, Memberships, Messages,
                                         Push, Queue, Reminders, Scripts, Webhooks)
