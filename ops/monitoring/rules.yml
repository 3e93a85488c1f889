# Rules for Prometheus. They expect the job "holdfast" with a label "cluster", as prometheus.yml has it.
# What is wrong with backups, replication, stores and certificates is judged by the nodes, which know schedules and
# policies: the first two rules pass that on. The others are for what a cluster cannot say of itself.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastNeedsSomebodyNow
        expr: max by (cluster, kind, subject) (holdfast_needs_somebody{kind!~"agent-silent|alert-fails|approval|certificate|clock|console|deletion-fails|deletion-waits|disk|empty-backup|few-copies|flood|future-backup|group-incomplete|incomplete-backup|index|no-alert|no-answer|not-certified|not-pushed|not-theirs|orphaned|owner-asks|plan-test|portal-ends|rehearsal-due|returned|row-set-aside|rto|site-leaves|suspended|test-due|vanished|vault-behind|warm-stopped"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.kind }}: {{ $labels.subject }}'
          next: holdfast status
      - alert: HoldfastNeedsSomebody
        expr: max by (cluster, kind, subject) (holdfast_needs_somebody{kind=~"agent-silent|alert-fails|approval|certificate|clock|console|deletion-fails|deletion-waits|disk|empty-backup|few-copies|flood|future-backup|group-incomplete|incomplete-backup|index|no-alert|no-answer|not-certified|not-pushed|not-theirs|orphaned|owner-asks|plan-test|portal-ends|rehearsal-due|returned|row-set-aside|rto|site-leaves|suspended|test-due|vanished|vault-behind|warm-stopped"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.kind }}: {{ $labels.subject }}'
          next: holdfast status
      - alert: HoldfastNodeDown
        expr: up{job="holdfast"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.instance }} does not answer Prometheus'
          next: holdfast node list
      - alert: HoldfastNobodyLeads
        # Only the leader of the active site has this metric.
        expr: count by (cluster) (up{job="holdfast"}) unless count by (cluster) (holdfast_protected_index)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'No node of {{ $labels.cluster }} is the leader: backups may have stopped'
          next: holdfast status
      - alert: HoldfastTwoSitesActive
        expr: count by (cluster) (count by (cluster, site) (holdfast_site{role="ACTIVE"})) > 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Both sites of {{ $labels.cluster }} are active: one has missed the failover'
          next: mend the line between the sites, or stop the older one
      - alert: HoldfastNewEpoch
        expr: max by (cluster) (holdfast_epoch) > min by (cluster) (min_over_time(holdfast_epoch[30m]))
        labels: {severity: warning}
        annotations:
          summary: 'A site of {{ $labels.cluster }} has taken over, or continued alone'
          next: holdfast status
      - alert: HoldfastNotScraped
        expr: absent(up{job="holdfast"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Prometheus knows no node of Holdfast'
          next: give it the job holdfast
