# Alert rules for Prometheus. Each job is one cluster.
# The line with ## before an alert describes it in docs/reference/metrics.md.
groups:
  - name: understudy
    rules:
      # A job is recognized by its name, or by the metrics that it had during the last day.
      - record: instance:understudy_up:bool
        expr: up{job=~"understudy.*"} or (up and on (job) last_over_time(understudy_build_info[1d]))

      - record: job:understudy_targets:count
        expr: count by (job) (instance:understudy_up:bool)

      - record: job:understudy_leads:sum
        expr: sum by (job) (understudy_leads) or 0 * job:understudy_targets:count

      - record: job:understudy_voters_in_contact:max
        expr: max by (job) (understudy_voters_in_contact and understudy_leads == 1)

      # The nodes that could vote. The roster drops evicted nodes, so the targets count too.
      - record: job:understudy_nodes:eligible
        expr: |
          (
            max by (job) (understudy_members and understudy_leads == 1) > job:understudy_targets:count
            or job:understudy_targets:count
          )
          - max by (job) (understudy_members_pinned and understudy_leads == 1)

      # The smaller of max_voters and the eligible nodes, rounded down to an odd number.
      - record: job:understudy_voters:wanted
        expr: |
          2 * ceil((
            max by (job) (understudy_voters_max and understudy_leads == 1) < job:understudy_nodes:eligible
            or job:understudy_nodes:eligible
          ) / 2) - 1

      # Pinned, leaving and evicted listeners have rank 0.
      - record: job:understudy_listeners_ready:count
        expr: |
          count by (job) (
            understudy_votes == 0 and understudy_rank > 0 and understudy_ready == 1
            and understudy_lag_entries <= 10000
          )
          or 0 * job:understudy_targets:count

      ## No reachable node leads.
      - alert: UnderstudyNoLeader
        expr: job:understudy_leads:sum == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no leader. Check that a majority of the voters runs."

      ## A node or its state machine has stopped permanently.
      - alert: UnderstudyMachineStopped
        expr: understudy_broken == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} or its state machine has stopped. Read its log, then restart it."

      ## Two members applied entries differently. See docs/operating/rescue.md#members-differ.
      - alert: UnderstudyDivergence
        expr: understudy_divergence == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} differs from {{ $labels.peer }} in entries {{ $labels.first }} to {{ $labels.last }}. Save both, and replace the wrong node."

      ## The leader has contact with fewer voters than the nodes and `max_voters` allow.
      - alert: UnderstudyTooFewVoters
        expr: job:understudy_voters:wanted - job:understudy_voters_in_contact:max > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} lacks {{ $value }} of its voters. Restart or replace the missing nodes."

      ## The cluster has more nodes than seats, but no listener can step in.
      - alert: UnderstudyNoListenerReady
        expr: |
          job:understudy_listeners_ready:count == 0
          and job:understudy_nodes:eligible > job:understudy_voters:wanted
          and job:understudy_nodes:eligible > job:understudy_voters_in_contact:max
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has no listener that can step in. Restart or add a node."

      # The leader also knows which voters reply. The time exceeds the longest wait of a zone.
      ## The loss of one zone would leave no majority. See docs/operating/membership.md#survive-the-loss-of-a-zone.
      - alert: UnderstudyZoneAtRisk
        expr: max by (job) (understudy_zone_at_risk and understudy_leads == 1) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} would not survive the loss of a zone. `nodectl status` shows the remedy."

      ## Prometheus cannot scrape a node.
      - alert: UnderstudyNodeDown
        expr: instance:understudy_up:bool == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped. Restart it, or remove the target."

      # A voter may not know how far it lags, so the leader's view counts too.
      ## A node lags by more than 10,000 entries, in its own or the leader's view.
      - alert: UnderstudyLag
        expr: understudy_lag_entries > 10000 or max by (job, peer) (understudy_peer_lag_entries) > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.peer $labels.instance }} lags by {{ humanize $value }} entries. Check its load and network."

      ## A node's log waits for space.
      - alert: UnderstudyDiskFull
        expr: understudy_disk_full == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full, or its process lacks file descriptors. Its log says which."

      ## Files of a running node were removed. See docs/operating/storage.md#files-were-removed.
      - alert: UnderstudyFilesLost
        expr: understudy_files_lost == 1
        labels: {severity: critical}
        annotations:
          summary: "Files of {{ $labels.instance }} were removed. Take a backup before you restart it."

      ## A state machine cannot write a snapshot. See docs/operating/storage.md#snapshots-fail.
      - alert: UnderstudySnapshotFails
        expr: understudy_snapshot_failures > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write a snapshot. Its status has the reason."

      ## A node reports a slow or hanging disk. See docs/operating/storage.md#the-disk-is-slow.
      - alert: UnderstudyDiskStalls
        expr: understudy_disk_slow == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is very slow, or hangs. Fix or replace its volume."

      ## More than 1 % of a node's syncs take over 100 ms.
      - alert: UnderstudySlowDisk
        expr: histogram_quantile(0.99, rate(understudy_fsync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The slowest 1 % of the syncs on {{ $labels.instance }} take over {{ humanizeDuration $value }}. Check its disk."

      ## A certificate expires within 14 days.
      - alert: UnderstudyCertificateExpiring
        expr: floor(understudy_certificate_days_left) < 14
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.use }} certificate of {{ $labels.instance }} has {{ $value }} days left. Renew and reload it."

      ## A node refused the new files of a certificate.
      - alert: UnderstudyRenewalRefused
        expr: understudy_certificate_renewal_refused == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses its new {{ $labels.use }} certificate. Read its log, and correct the files before a restart."

      ## A token file is missing or invalid.
      - alert: UnderstudyTokenFileInvalid
        expr: understudy_token_file_invalid == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses a token file of its {{ $labels.port }} port. Read its log, and correct the file."

      ## Over 80 % of `sessions_max` are open.
      - alert: UnderstudyManySessions
        expr: max by (job) (understudy_sessions / (understudy_sessions_max > 0)) > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} uses {{ humanizePercentage $value }} of its sessions. Find the caller that leaks them, or raise sessions_max."

      ## A queue has failed jobs.
      - alert: UnderstudyFailedJobs
        expr: max by (job, member) (understudy_structure_used{resource="failed_jobs"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} failed jobs. List them, and revive or purge them."

      ## A message of a named actor is set aside.
      - alert: UnderstudyMessagesSetAside
        expr: max by (job, member) (understudy_structure_used{resource="set_aside"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has set aside {{ $value }} messages of named actors. See nodectl aside, and revive or erase them."

      ## Messages of named actors wait, and no host runs.
      - alert: UnderstudyNoHost
        expr: >-
          max by (job, member) (understudy_structure_used{structure="mailboxes",resource="waiting"}) > 0
          and max by (job, member) (understudy_structure_used{structure="mailboxes",resource="hosts"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} messages for named actors, but no host. Start one, or read its log."

      ## A message of a named actor has been in its mailbox for over 5 minutes, unless its name is paused.
      - alert: UnderstudyOldMessage
        expr: max by (job, member) (understudy_structure_used{structure="mailboxes",resource="oldest_seconds"}) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A message in {{ $labels.job }} has waited for {{ humanizeDuration $value }}. The query list_oldest names its actor."

      # It replaces UnderstudyOldMessage for paused names. The cluster itself pauses a name after crashes.
      ## A pause of named actors has lasted for over 5 minutes. See docs/operating/data.md#actors-flood-each-other.
      - alert: UnderstudyActorsPaused
        expr: max by (job, member) (understudy_structure_used{structure="mailboxes",resource="oldest_pause_seconds"}) > 300
        labels: {severity: warning}
        annotations:
          summary: "Named actors of {{ $labels.job }} have been paused for {{ humanizeDuration $value }}. See nodectl status for the reason, and resume them."

      ## A state of a named actor has 80 % of `state_bytes_max`.
      - alert: UnderstudyLargeState
        expr: max by (job, member) (understudy_structure_used{structure="mailboxes",resource="large_states"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} states of named actors near state_bytes_max. See nodectl actors --largest."

      ## A structure or the table uses over 80 % of a limit.
      - alert: UnderstudyLimitNear
        expr: max by (job, member, structure, resource) (understudy_structure_used / understudy_structure_limit) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.structure }} of {{ $labels.job }} uses {{ humanizePercentage $value }} of its {{ $labels.resource }}. Remove data, or raise the limit."
