"""AT_GATEWAY=1 runs the functional suites against nodes that hold no data partition (tests/README.md).

Selectors are those of markers.py.
"""
import os

import belfry
import harness
from harness.gateway import GatewayCluster, GatewayNode

ENABLED = os.environ.get("AT_GATEWAY") == "1"

# The suites of what clients see. The others are about a node's own disk, settings, listeners or lifecycle, about
# replication, backups and upgrades, or about the repository's tools.
SUITES = """
    accounts aliases api beanstalkd beep bounds browser caching calendar_input chat conflict_texts console console_calls
    events feed files guide identity import import_files json_input ldap ldap_responses limit_texts limit_texts_node
    limits mail messages minitwit names notices oidc openapi password_reset people presence private_channels queue
    reminders remindme scripts search second_factor sign_in smtp spaces standard_names standard_webhooks stream_backlog
    tasks tenants text_files views waits webhooks ws""".split()

# The tests of these suites that cannot run at a gateway, by reason.
LEFT_OUT: dict[str, str] = {
}


def install() -> None:
    """Makes every Node and Cluster that the suites import a gateway."""
    for module, name, replacement in ((harness, "Node", GatewayNode), (belfry, "Node", GatewayNode),
                                      (harness, "Cluster", GatewayCluster)):
        setattr(module, name, replacement)
