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
    access accounts aliases api api_keys
    beanstalkd beep bounds browser caching calendar_input chat conflict_texts console console_calls
    account_stream console_chat daily_chat pictures
    channel_tags invitees member_overrides profiles search_filters
    events feed files guide identity import import_files json_input ldap ldap_responses limit_texts limit_texts_node
    limits mail messages minitwit names notices oidc openapi password_reset people presence private_channels queue
    job_accounting job_ends jobs job_successors queue_bodies queue_options sqs_model queue_traps receive_ack
    reminders remindme ringing scripts search second_factor sign_in smtp spaces standard_webhooks stream_backlog
    console_keys console_notifications openapi_texts push push_attention schedules group_views
    group_scripts incoming_webhooks link_previews lists out_of_bounds paused_webhooks job_names job_checkpoints
    queue_tenants tenant_control reminder_notices reminder_slips
    address_proof address_spellings credentials first_sign_in session_lifetimes sign_in_code
    tasks tenants text_files user_content verified_email viewers views waits webhooks ws""".split()

# The tests of these suites that cannot run at a gateway, by reason.
LEFT_OUT: dict[str, str] = {
    "they run release 0.1.0, which has no gateways": """
        calendar_input.test_the_first_release ldap.test_accounts_of_release_0_1_0
        daily_chat.test_data_of_release
        private_channels.test_a_new_node_fails_safe receive_ack.test_beside_release
        queue_traps.test_beside_release""",
    "it runs release 0.2.0 in a cluster of its own": "jobs.test_beside_release",
    "it runs release 0.3.0 in a cluster of its own": "queue_tenants.test_beside_release",
    "it runs release 0.8.0 in a cluster of its own": "address_spellings.test_beside_nodes",
    "they kill or drain a partition's leader or its majority, and a gateway is neither": """
        events.Three.test_a_node_without_the_others files.ThreeNodes.test_without_a_majority
        mail.Failures.test_a_node_that_leads_no_longer mail.Failures.test_each_mail_comes_once
        minitwit.Load.test_while_a_node_is_killed
        remindme.Clusters.test_the_client_goes_on tasks.Clusters.test_the_client_goes_on""",
    "they change or restore the node's own data directory": """
        files.Backup files.ThreeNodes.test_bytes_are_where user_content.test_compaction""",
}


def install() -> None:
    """Makes every Node and Cluster that the suites import a gateway."""
    for module, name, replacement in ((harness, "Node", GatewayNode), (belfry, "Node", GatewayNode),
                                      (harness, "Cluster", GatewayCluster)):
        setattr(module, name, replacement)
