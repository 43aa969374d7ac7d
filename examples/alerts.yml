# Rules for Prometheus or Mimir: what should wake somebody who runs collectors. docs/monitoring.md
# says what each means and what to do.
groups:
  - name: alloy
    rules:
      - alert: AlloyConfigurationNotLoaded
        expr: alloy_config_last_load_refused == 1 or alloy_config_last_load_successful == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} runs an older configuration, as the new one has mistakes"
      - alert: AlloyComponentUnhealthy
        expr: sum by (instance, health_type) (alloy_component_controller_running_components{health_type!="healthy"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} components of {{ $labels.instance }} are {{ $labels.health_type }}"
      - alert: AlloyDataLost
        expr: sum by (instance, component_id, signal, reason) (increase(alloy_data_lost_total[15m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.component_id }} of {{ $labels.instance }} has lost {{ $labels.signal }}: {{ $labels.reason }}"
      - alert: AlloyDataWaits
        # A sampler passes on less than it takes, and a connector takes another signal than it passes on.
        expr: |
          alloy_data_waiting
            unless alloy_data_waiting <= 300 * rate(alloy_data_in_total[5m])
            unless alloy_data_waiting <= 300 * rate(alloy_data_out_total[5m])
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.signal }} pile up in {{ $labels.component_id }} of {{ $labels.instance }}"
      - alert: AlloySendersRefused
        expr: sum by (instance, component_id, reason) (rate(alloy_data_refused_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.component_id }} of {{ $labels.instance }} refuses senders: {{ $labels.reason }}"
      - alert: AlloyDataWithoutOwner
        expr: alloy_storage_unowned_items > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Data of a component that is gone waits on the disk of {{ $labels.instance }}"
      - alert: AlloyMetricsLate
        expr: |
          prometheus_remote_storage_queue_highest_timestamp_seconds
            - prometheus_remote_storage_queue_highest_sent_timestamp_seconds > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.url }} is {{ $value | humanizeDuration }} behind {{ $labels.instance }}"
      - alert: AlloyOverloaded
        expr: sum by (instance, reason) (rate(alloy_scrapes_shed_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} leaves out scrapes for want of {{ $labels.reason }}"
      - alert: AlloyNodesMissing
        expr: cluster_node_peers{state="participant"} < on (cluster_name) group_left () max by (cluster_name) (max_over_time(cluster_node_peers{state="participant"}[1h]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sees fewer nodes of its cluster than an hour ago"
      - alert: AlloyRemoteConfigurationNotLoaded
        expr: (remotecfg_last_load_successful == 0 and increase(remotecfg_load_attempts_total[15m]) > 0) or max without (hash) (remotecfg_refused_hash)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} runs an older remote configuration"
