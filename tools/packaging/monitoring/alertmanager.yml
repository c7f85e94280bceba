# Alertmanager posts to a channel of belfry. Copy it to /etc/prometheus/, and put the address of the channel's incoming
# webhook into the file below. Use another cluster than the monitored one: without a quorum, that stores no message.
route:
  receiver: belfry
  group_by: [namespace, cluster, alertname]
  group_wait: 10s
  group_interval: 1m
  repeat_interval: 4h
receivers:
  - name: belfry
    slack_configs:
      - api_url_file: /etc/prometheus/belfry-webhook
        send_resolved: true
        title: "{{ .Status | toUpper }}: {{ .GroupLabels.alertname }} {{ .GroupLabels.cluster }}"
        text: |-
          {{ range $i, $alert := .Alerts }}{{ if lt $i 10 }}{{ $alert.Annotations.summary }}
          {{ end }}{{ end }}{{ if gt (len .Alerts) 10 }}({{ len .Alerts }} alerts in all)
          {{ end }}{{ .CommonAnnotations.description }}
