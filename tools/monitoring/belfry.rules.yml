# Alerts for Prometheus. Its job must be called belfry. belfry.test.yml tries them (promtool test rules).
groups:
  - name: belfry
    rules:
      - alert: BelfryDown
        expr: "up{job=\"belfry\"} == 0"
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          description: "Look at its log. The others go on as long as they are a majority."
      - alert: BelfryNotReady
        expr: "belfry_ready == 0"
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot serve."
          description: "GET /readyz says why."
      - alert: BelfryPartitionWithoutLeader
        expr: "sum by (partition) (belfry_partition_leader) == 0"
        for: 10s
        labels: {severity: page}
        annotations:
          summary: "Partition {{ $labels.partition }} has no leader: its writes fail."
          description: "A majority of its nodes must reach each other. belfry nodes shows who is missing."
      - alert: BelfryMemberMissing
        expr: "max(belfry_members_missing) > 0"
        for: 5m
        labels: {severity: warn}
        annotations:
          summary: "A node is out of reach of another one."
          description: "belfry nodes shows which. With one more lost, a cluster of three stops."
      - alert: BelfryNoFailureTolerated
        expr: "belfry_failures_tolerated == 0 and belfry_members >= 3"
        for: 5m
        labels: {severity: warn}
        annotations:
          summary: "As {{ $labels.instance }} sees it, one more failed node stops the cluster."
          description: "belfry nodes shows who is missing. Start that node, or add one."
      - alert: BelfryFileCopiesMissing
        expr: "belfry_files_missing > 0"
        for: 5m
        labels: {severity: warn}
        annotations:
          summary: "{{ $labels.instance }} lacks {{ $value }} files."
          description: "Take no node away. If the number does not fall, start the nodes that are down, and check this node's disk."
      - alert: BelfryFilesLost
        expr: "max(belfry_files_lost) > 0"
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "No node has a copy of {{ $value }} files."
          description: "docs/operations/replacing-nodes.md, Missing and lost files."
      - alert: BelfryDamaged
        expr: "belfry_damaged == 1"
        for: 0s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} found damaged data."
          description: "docs/operations/corruption.md."
      - alert: BelfryBehind
        expr: "max by (instance) (belfry_partition_behind_seconds) > 30"
        for: 1m
        labels: {severity: warn}
        annotations:
          summary: "{{ $labels.instance }} does not keep up, or hears no leader."
          description: "Look at its disk and its network."
      - alert: BelfryManyElections
        expr: "sum by (instance) (changes(belfry_partition_term[10m])) > 100"
        for: 0s
        labels: {severity: warn}
        annotations:
          summary: "{{ $labels.instance }} sees leaders change all the time."
          description: "Its machine or its network stands still again and again."
      - alert: BelfryErrors
        expr: "sum by (instance) (rate(belfry_http_requests_total{status=~\"5..\"}[5m])) > 0.01 * sum by (instance) (rate(belfry_http_requests_total[5m]))"
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "More than 1 % of the answers of {{ $labels.instance }} are errors."
          description: "The log has each of them with its reason."
      - alert: BelfrySlowDisk
        expr: "histogram_quantile(0.99, sum by (instance, le) (rate(belfry_log_sync_seconds_bucket[5m]))) > 0.1"
        for: 5m
        labels: {severity: warn}
        annotations:
          summary: "One sync in a hundred takes {{ $labels.instance }} over 100 ms."
          description: "Every write waits for syncs of a majority."
      - alert: BelfrySlowCommits
        expr: "histogram_quantile(0.99, sum by (instance, le) (rate(belfry_commit_seconds_bucket[5m]))) > 0.5"
        for: 5m
        labels: {severity: warn}
        annotations:
          summary: "One write in a hundred takes over half a second where {{ $labels.instance }} leads."
          description: "A majority must sync each: look at the disks (BelfrySlowDisk), and at the network between the nodes."
      - alert: BelfrySlowReads
        expr: "histogram_quantile(0.99, sum by (instance, le) (rate(belfry_http_request_duration_seconds_bucket{status=\"2xx\", group!=\"auth\"}[5m]))) > 1"
        for: 5m
        labels: {severity: warn}
        annotations:
          summary: "One request in a hundred takes {{ $labels.instance }} over a second."
          description: "The same by group says where. Look at its CPU, and at the commits."
      - alert: BelfryHashesWait
        expr: "histogram_quantile(0.95, sum by (instance, le) (rate(belfry_hash_wait_seconds_bucket[5m]))) > 1"
        for: 5m
        labels: {severity: warn}
        annotations:
          summary: "Who signs in at {{ $labels.instance }} waits over a second for a free core."
          description: "More cores or nodes help. If it is an attack: sign-in in --limits."
      - alert: BelfryDiskFull
        expr: "belfry_disk_free_bytes < 3 * belfry_disk_reserve_bytes"
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full."
          description: "Soon it takes deletions alone."
      - alert: BelfryFiles
        expr: "process_open_fds{job=\"belfry\"} > 0.8 * process_max_fds"
        for: 1m
        labels: {severity: warn}
        annotations:
          summary: "{{ $labels.instance }} has nearly as many files and sockets open as it may."
          description: "Raise the limit (LimitNOFILE)."
      - alert: BelfryClock
        expr: "abs(belfry_clock_ahead_seconds) > 5"
        for: 5m
        labels: {severity: warn}
        annotations:
          summary: "The wall clock of {{ $labels.instance }} is wrong."
          description: "belfry clock. Dates follow the majority; set this machine's clock right."
      - alert: BelfryBackupOld
        expr: "time() - belfry_backup_last_success_seconds > 2 * 86400"
        for: 1h
        labels: {severity: warn}
        annotations:
          summary: "The newest backup of {{ $labels.instance }} is older than two days."
          description: "Its log says why none was made."
      - alert: BelfryBackupDrill
        expr: "belfry_backup_drill_failed > 0"
        labels: {severity: warn}
        annotations:
          summary: "A backup of {{ $labels.instance }} could not be restored."
          description: "GET /v1/cluster/backup and its log say why."
      - alert: BelfryCertificateEnds
        expr: "belfry_certificate_end_seconds - time() < 7 * 86400"
        for: 1h
        labels: {severity: warn}
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends within a week."
          description: "Put a new one into the same file, and send SIGHUP."
      - alert: BelfryQueueOld
        expr: "max by (topic, group) (belfry_queue_oldest_age_seconds) > 600"
        for: 5m
        labels: {severity: warn}
        annotations:
          summary: "Messages of {{ $labels.topic }} wait for {{ $labels.group }} for over ten minutes."
          description: "Its consumers are too slow, or gone. belfry topics groups {{ $labels.topic }}. The topic * stands for all that are not among the largest: belfry topics."
      - alert: BelfryDeadLetters
        expr: "sum by (topic, group) (increase(belfry_queue_dead_total[10m])) > 0"
        for: 0s
        labels: {severity: warn}
        annotations:
          summary: "{{ $labels.group }} gave up messages of {{ $labels.topic }}."
          description: "belfry topics dead shows them, belfry topics redrive delivers them again."
