"""The markers of the unittest-style suites (pytest.ini explains each). New suites use pytest.mark instead.

A selector is SUITE, SUITE.Class or SUITE.Class.test_prefix. A class that shares one cluster is selected as a whole.
A leading "-" excludes tests from the marker.
"""
MARKERS: dict[str, str] = {
    # These kill, fill disks, cut the power, preload a shim or run other programs.
    "release": """
        balance beanstalkd browser clocks console console_calls console_operator damage disk drill flood forming guide
        halt heal install metrics openapi package power queue_cluster s3 slow views
        backup.Backup.test_a_restore_cut second_factor.Clocks waits.Waits.test_cluster""",
    "asan": "waits",
    "tsan": """
        actors api backup events http kill queue reminders remindme tasks.Users tasks.Tokens tasks.Deletions
        tasks.Tasks tasks.Edges tasks.Clusters tasks.SlowLogins waits limits.Rates limits.Guessing ws.Sockets ws.Stops
        webhooks.Delivery webhooks.Events webhooks.Tls webhooks.Failures
        beanstalkd.SameWords.test_one_node_says_the_same beanstalkd.Failover -backup.Backup.test_a_restore_cut
        -api.Cors.test_a_request_that_times_out""",
    "failover": """
        clocks.UnderLoad drill forming halt heal upgrade install
        balance.Kills balance.WeightedResponseTime beanstalkd.Failover beep.Nodes
        cluster.Starts cluster.Majority cluster.Copies cluster.Sessions.test_who_refreshes
        command.Restart console.Console console_calls
        events.Three files.ThreeNodes guide.Talk mail.Failures metrics.Together
        minitwit.Load presence.Killed queue_cluster.Total queue_cluster.Delays reminders.Storm remindme.Clusters
        s3.Nodes scripts.Nodes tasks.Clusters webhooks.Failover""",
    "generated": "command.Commands.test_every_command_has_help",
    "disk": "actors kill power storage",
    "heavy": "browser console console_calls console_operator flood openapi power views",
    "speed": """
        balance.LeastConnections balance.WeightedResponseTime.test_a_slow_node
        balance.RoundRobin.test_sign_ups_at_one_node""",
    "soak": """
        flood.Flood.test_silent flood.Flood.test_slow flood.Flood.test_ranges flood.Flood.test_churn
        flood.Flood.test_pipelining_one flood.Flood.test_calls_that_wait
        console_calls.Calls.test_two_and console_calls.Calls.test_a_call_outlasts_its_token
        console_calls.Calls.test_who_finds""",
}
