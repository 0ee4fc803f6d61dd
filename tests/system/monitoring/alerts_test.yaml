# Unit tests of the alert rules, for `promtool test rules`. Each series has one value a minute.
rule_files: [../../../examples/deploy/alerts.yaml]
evaluation_interval: 1m

tests:
  - name: an election is quiet, and a lost leader fires although another cluster has a leader
    interval: 1m
    input_series:
      - {series: 'understudy_leads{job="understudy",instance="a"}', values: 1 0 0 0 0}
      - {series: 'understudy_leads{job="understudy",instance="b"}', values: 0 0 1 0 0}
      - {series: 'understudy_leads{job="shop",instance="x"}', values: 1x20}
    alert_rule_test:
      - {alertname: UnderstudyNoLeader, eval_time: 1m, exp_alerts: []}
      - {alertname: UnderstudyNoLeader, eval_time: 2m, exp_alerts: []}
      - alertname: UnderstudyNoLeader
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, job: understudy}
            exp_annotations:
              summary: understudy has no leader. Check that a majority of the voters runs.

  - name: clusters whose nodes are all down have no leader, and unrelated jobs are quiet
    interval: 1m
    input_series:
      - {series: 'up{job="understudy",instance="a"}', values: 0x20}
      - {series: 'up{job="shop",instance="x"}', values: 1 0x20}
      - {series: 'understudy_build_info{job="shop",instance="x"}', values: 1 stale}
      - {series: 'up{job="mail",instance="y"}', values: 0x20}
    alert_rule_test:
      - alertname: UnderstudyNoLeader
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: understudy}
            exp_annotations:
              summary: understudy has no leader. Check that a majority of the voters runs.
          - exp_labels: {severity: critical, job: shop}
            exp_annotations:
              summary: shop has no leader. Check that a majority of the voters runs.

  - name: a divergence fires at once, with the members and the range
    interval: 1m
    input_series:
      - {series: 'understudy_divergence{job="understudy",instance="a",peer="b",id="2",first="7",last="9"}', values: _ 1}
    alert_rule_test:
      - {alertname: UnderstudyDivergence, eval_time: 0m, exp_alerts: []}
      - alertname: UnderstudyDivergence
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: understudy, instance: a, peer: b, id: "2", first: "7", last: "9"}
            exp_annotations:
              summary: a differs from b in entries 7 to 9. Save both, and replace the wrong node.

  - name: a zone at risk fires by the leader's view, after a quarter of an hour
    interval: 1m
    input_series:
      - {series: 'understudy_leads{job="understudy",instance="a"}', values: 1x30}
      - {series: 'understudy_leads{job="understudy",instance="b"}', values: 0x30}
      - {series: 'understudy_zone_at_risk{job="understudy",instance="a"}', values: 0x9 1x20}
      - {series: 'understudy_zone_at_risk{job="understudy",instance="b"}', values: 1x30}
    alert_rule_test:
      - {alertname: UnderstudyZoneAtRisk, eval_time: 24m, exp_alerts: []}
      - alertname: UnderstudyZoneAtRisk
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy}
            exp_annotations:
              summary: understudy would not survive the loss of a zone. `nodectl status` shows the remedy.

  - name: a stopped state machine fires at once
    interval: 1m
    input_series:
      - {series: 'understudy_broken{job="understudy",instance="a"}', values: 0 1}
    alert_rule_test:
      - {alertname: UnderstudyMachineStopped, eval_time: 0m, exp_alerts: []}
      - alertname: UnderstudyMachineStopped
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: understudy, instance: a}
            exp_annotations:
              summary: a or its state machine has stopped. Read its log, then restart it.

  - name: three nodes below max_voters are quiet until a voter is silent for longer than a restart
    interval: 1m
    input_series:
      - {series: 'up{job="understudy",instance="a"}', values: 1x20}
      - {series: 'up{job="understudy",instance="b"}', values: 1x20}
      - {series: 'up{job="understudy",instance="c"}', values: 1x20}
      - {series: 'understudy_leads{job="understudy",instance="a"}', values: 1x20}
      - {series: 'understudy_members{job="understudy",instance="a"}', values: 3x20}
      - {series: 'understudy_members_pinned{job="understudy",instance="a"}', values: 0x20}
      - {series: 'understudy_voters_max{job="understudy",instance="a"}', values: 5x20}
      - {series: 'understudy_voters_in_contact{job="understudy",instance="a"}', values: 3x6 2 2 3 2x10}
    alert_rule_test:
      - {alertname: UnderstudyTooFewVoters, eval_time: 6m, exp_alerts: []}
      - {alertname: UnderstudyTooFewVoters, eval_time: 8m, exp_alerts: []}
      - alertname: UnderstudyTooFewVoters
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, job: understudy}
            exp_annotations:
              summary: understudy lacks 1 of its voters. Restart or replace the missing nodes.
      - {alertname: UnderstudyNoListenerReady, eval_time: 6m, exp_alerts: []}
      - {alertname: UnderstudyNoListenerReady, eval_time: 20m, exp_alerts: []}

  - name: evicted voters are missing while they are targets
    interval: 1m
    input_series:
      - {series: 'up{job="understudy",instance="a"}', values: 1x20}
      - {series: 'up{job="understudy",instance="b"}', values: 1x20}
      - {series: 'up{job="understudy",instance="c"}', values: 1x20}
      - {series: 'up{job="understudy",instance="d"}', values: 0x20}
      - {series: 'up{job="understudy",instance="e"}', values: 0x20}
      - {series: 'understudy_leads{job="understudy",instance="a"}', values: 1x20}
      - {series: 'understudy_members{job="understudy",instance="a"}', values: 3x20}
      - {series: 'understudy_members_pinned{job="understudy",instance="a"}', values: 0x20}
      - {series: 'understudy_voters_max{job="understudy",instance="a"}', values: 5x20}
      - {series: 'understudy_voters_in_contact{job="understudy",instance="a"}', values: 3x20}
    alert_rule_test:
      - alertname: UnderstudyTooFewVoters
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: understudy}
            exp_annotations:
              summary: understudy lacks 2 of its voters. Restart or replace the missing nodes.

  - name: a silent member is missing although service discovery has dropped it
    interval: 1m
    input_series:
      - {series: 'up{job="understudy",instance="a"}', values: 1x20}
      - {series: 'up{job="understudy",instance="b"}', values: 1x20}
      - {series: 'understudy_leads{job="understudy",instance="a"}', values: 1x20}
      - {series: 'understudy_members{job="understudy",instance="a"}', values: 3x20}
      - {series: 'understudy_members_pinned{job="understudy",instance="a"}', values: 0x20}
      - {series: 'understudy_voters_max{job="understudy",instance="a"}', values: 5x20}
      - {series: 'understudy_voters_in_contact{job="understudy",instance="a"}', values: 2x20}
    alert_rule_test:
      - alertname: UnderstudyTooFewVoters
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: understudy}
            exp_annotations:
              summary: understudy lacks 1 of its voters. Restart or replace the missing nodes.

  - name: an even max_voters leaves a seat empty
    interval: 1m
    input_series:
      - {series: 'up{job="understudy",instance="a"}', values: 1x20}
      - {series: 'understudy_leads{job="understudy",instance="a"}', values: 1x20}
      - {series: 'understudy_members{job="understudy",instance="a"}', values: 7x20}
      - {series: 'understudy_members_pinned{job="understudy",instance="a"}', values: 0x20}
      - {series: 'understudy_voters_max{job="understudy",instance="a"}', values: 4x20}
      - {series: 'understudy_voters_in_contact{job="understudy",instance="a"}', values: 3x20}
    alert_rule_test:
      - {alertname: UnderstudyTooFewVoters, eval_time: 10m, exp_alerts: []}

  - name: four nodes that all vote are quiet
    interval: 1m
    input_series:
      - {series: 'up{job="understudy",instance="a"}', values: 1x20}
      - {series: 'understudy_leads{job="understudy",instance="a"}', values: 1x20}
      - {series: 'understudy_members{job="understudy",instance="a"}', values: 4x20}
      - {series: 'understudy_members_pinned{job="understudy",instance="a"}', values: 0x20}
      - {series: 'understudy_voters_max{job="understudy",instance="a"}', values: 5x20}
      - {series: 'understudy_voters_in_contact{job="understudy",instance="a"}', values: 4x20}
    alert_rule_test:
      - {alertname: UnderstudyTooFewVoters, eval_time: 10m, exp_alerts: []}
      - {alertname: UnderstudyNoListenerReady, eval_time: 10m, exp_alerts: []}

  - name: pinned members are wanted neither as voters nor as successors
    interval: 1m
    input_series:
      - {series: 'up{job="understudy",instance="a"}', values: 1x20}
      - {series: 'understudy_leads{job="understudy",instance="a"}', values: 1x20}
      - {series: 'understudy_members{job="understudy",instance="a"}', values: 5x20}
      - {series: 'understudy_members_pinned{job="understudy",instance="a"}', values: 2x20}
      - {series: 'understudy_voters_max{job="understudy",instance="a"}', values: 5x20}
      - {series: 'understudy_voters_in_contact{job="understudy",instance="a"}', values: 3x20}
    alert_rule_test:
      - {alertname: UnderstudyTooFewVoters, eval_time: 10m, exp_alerts: []}
      - {alertname: UnderstudyNoListenerReady, eval_time: 10m, exp_alerts: []}

  - name: the last listener steps in, which fills the seats and leaves no successor
    interval: 1m
    input_series:
      - {series: 'up{job="understudy",instance="a"}', values: 1x20}
      - {series: 'up{job="understudy",instance="b"}', values: 1x20}
      - {series: 'up{job="understudy",instance="d"}', values: 1x20}
      - {series: 'up{job="understudy",instance="c"}', values: 1x9 0x10}
      - {series: 'understudy_leads{job="understudy",instance="a"}', values: 1x20}
      - {series: 'understudy_members{job="understudy",instance="a"}', values: 4x9 3x10}
      - {series: 'understudy_members_pinned{job="understudy",instance="a"}', values: 0x20}
      - {series: 'understudy_voters_max{job="understudy",instance="a"}', values: 3x20}
      - {series: 'understudy_voters_in_contact{job="understudy",instance="a"}', values: 3x20}
      - {series: 'understudy_votes{job="understudy",instance="d"}', values: 0x9 1x10}
      - {series: 'understudy_rank{job="understudy",instance="d"}', values: 4x9 3x10}
      - {series: 'understudy_ready{job="understudy",instance="d"}', values: 1x20}
      - {series: 'understudy_lag_entries{job="understudy",instance="d"}', values: 0x20}
    alert_rule_test:
      - {alertname: UnderstudyNoListenerReady, eval_time: 9m, exp_alerts: []}
      - {alertname: UnderstudyNoListenerReady, eval_time: 14m, exp_alerts: []}
      - alertname: UnderstudyNoListenerReady
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy}
            exp_annotations:
              summary: understudy has no listener that can step in. Restart or add a node.
      - {alertname: UnderstudyTooFewVoters, eval_time: 15m, exp_alerts: []}

  - name: pinned, unready and lagging listeners cannot step in
    interval: 1m
    input_series:
      - {series: 'up{job="understudy",instance="a"}', values: 1x20}
      - {series: 'understudy_leads{job="understudy",instance="a"}', values: 1x20}
      - {series: 'understudy_members{job="understudy",instance="a"}', values: 6x20}
      - {series: 'understudy_members_pinned{job="understudy",instance="a"}', values: 1x20}
      - {series: 'understudy_voters_max{job="understudy",instance="a"}', values: 3x20}
      - {series: 'understudy_voters_in_contact{job="understudy",instance="a"}', values: 3x20}
      - {series: 'understudy_votes{job="understudy",instance="d"}', values: 0x20}
      - {series: 'understudy_rank{job="understudy",instance="d"}', values: 0x20}
      - {series: 'understudy_ready{job="understudy",instance="d"}', values: 1x20}
      - {series: 'understudy_lag_entries{job="understudy",instance="d"}', values: 0x20}
      - {series: 'understudy_votes{job="understudy",instance="e"}', values: 0x20}
      - {series: 'understudy_rank{job="understudy",instance="e"}', values: 4x20}
      - {series: 'understudy_ready{job="understudy",instance="e"}', values: 0x20}
      - {series: 'understudy_lag_entries{job="understudy",instance="e"}', values: 0x20}
      - {series: 'understudy_votes{job="understudy",instance="f"}', values: 0x20}
      - {series: 'understudy_rank{job="understudy",instance="f"}', values: 5x20}
      - {series: 'understudy_ready{job="understudy",instance="f"}', values: 1x20}
      - {series: 'understudy_lag_entries{job="understudy",instance="f"}', values: 10001x5 10000}
    alert_rule_test:
      - alertname: UnderstudyNoListenerReady
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy}
            exp_annotations:
              summary: understudy has no listener that can step in. Restart or add a node.
      - {alertname: UnderstudyNoListenerReady, eval_time: 6m, exp_alerts: []}

  - name: a node that stays down fires, and a restart is quiet
    interval: 1m
    input_series:
      - {series: 'up{job="understudy",instance="a"}', values: 0x20}
      - {series: 'up{job="understudy",instance="b"}', values: 1 1 1 0 0 0}
      - {series: 'up{job="mail",instance="y"}', values: 0x20}
    alert_rule_test:
      - {alertname: UnderstudyNodeDown, eval_time: 4m, exp_alerts: []}
      - alertname: UnderstudyNodeDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy, instance: a}
            exp_annotations:
              summary: a cannot be scraped. Restart it, or remove the target.

  - name: lasting lag fires in the node's and in the leader's view, and a burst is quiet
    interval: 1m
    input_series:
      - {series: 'understudy_lag_entries{job="understudy",instance="a"}', values: 10000x20}
      - {series: 'understudy_lag_entries{job="understudy",instance="b"}', values: 20000x20}
      - {series: 'understudy_lag_entries{job="understudy",instance="c"}', values: 0 0 90000x3}
      - {series: 'understudy_peer_lag_entries{job="understudy",instance="a",peer="d",id="4"}', values: 30000x20}
      - {series: 'understudy_peer_lag_entries{job="understudy",instance="a",peer="e",id="5"}', values: 10000x20}
    alert_rule_test:
      - {alertname: UnderstudyLag, eval_time: 4m, exp_alerts: []}
      - alertname: UnderstudyLag
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy, instance: b}
            exp_annotations:
              summary: b lags by 20k entries. Check its load and network.
          - exp_labels: {severity: warning, job: understudy, peer: d}
            exp_annotations:
              summary: d lags by 30k entries. Check its load and network.

  - name: a slow disk fires, and rare slow syncs and an idle disk are quiet
    interval: 1m
    input_series:
      - {series: 'understudy_fsync_duration_seconds_bucket{job="understudy",instance="a",le="0.1"}', values: 0+980x20}
      - {series: 'understudy_fsync_duration_seconds_bucket{job="understudy",instance="a",le="0.25"}', values: 0+1000x20}
      - {series: 'understudy_fsync_duration_seconds_bucket{job="understudy",instance="a",le="+Inf"}', values: 0+1000x20}
      - {series: 'understudy_fsync_duration_seconds_bucket{job="understudy",instance="b",le="0.1"}', values: 0+995x20}
      - {series: 'understudy_fsync_duration_seconds_bucket{job="understudy",instance="b",le="0.25"}', values: 0+1000x20}
      - {series: 'understudy_fsync_duration_seconds_bucket{job="understudy",instance="b",le="+Inf"}', values: 0+1000x20}
      - {series: 'understudy_fsync_duration_seconds_bucket{job="understudy",instance="c",le="0.1"}', values: 0+0x20}
      - {series: 'understudy_fsync_duration_seconds_bucket{job="understudy",instance="c",le="0.25"}', values: 0+0x20}
      - {series: 'understudy_fsync_duration_seconds_bucket{job="understudy",instance="c",le="+Inf"}', values: 0+0x20}
    alert_rule_test:
      - {alertname: UnderstudySlowDisk, eval_time: 10m, exp_alerts: []}
      - alertname: UnderstudySlowDisk
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy, instance: a}
            exp_annotations:
              summary: The slowest 1 % of the syncs on a take over 175ms. Check its disk.

  - name: a disk that hangs fires, although none of its syncs ends
    interval: 1m
    input_series:
      - {series: 'understudy_disk_slow{job="understudy",instance="a"}', values: 0 1 1 0}
    alert_rule_test:
      - alertname: UnderstudyDiskStalls
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy, instance: a}
            exp_annotations:
              summary: The disk of a is very slow, or hangs. Fix or replace its volume.
      - {alertname: UnderstudyDiskStalls, eval_time: 3m, exp_alerts: []}

  - name: a full disk fires until it has space
    interval: 1m
    input_series:
      - {series: 'understudy_disk_full{job="understudy",instance="a"}', values: 0 1 1 0}
    alert_rule_test:
      - alertname: UnderstudyDiskFull
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: understudy, instance: a}
            exp_annotations:
              summary: The disk of a is full, or its process lacks file descriptors. Its log says which.
      - {alertname: UnderstudyDiskFull, eval_time: 3m, exp_alerts: []}

  - name: sessions fire before their limit, and a node that has not entered does not count
    interval: 1m
    input_series:
      - {series: 'understudy_sessions{job="understudy",instance="a"}', values: 80 80 90 90}
      - {series: 'understudy_sessions_max{job="understudy",instance="a"}', values: 100x3}
      - {series: 'understudy_sessions{job="understudy",instance="b"}', values: 1x3}
      - {series: 'understudy_sessions_max{job="understudy",instance="b"}', values: 0x3}
    alert_rule_test:
      - {alertname: UnderstudyManySessions, eval_time: 2m, exp_alerts: []}
      - alertname: UnderstudyManySessions
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy}
            exp_annotations:
              summary: understudy uses 90% of its sessions. Find the caller that leaks them, or raise sessions_max.

  - name: lost files fire at once
    interval: 1m
    input_series:
      - {series: 'understudy_files_lost{job="understudy",instance="a"}', values: 0 1}
    alert_rule_test:
      - {alertname: UnderstudyFilesLost, eval_time: 0m, exp_alerts: []}
      - alertname: UnderstudyFilesLost
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: understudy, instance: a}
            exp_annotations:
              summary: Files of a were removed. Take a backup before you restart it.

  - name: failed snapshots fire until an attempt succeeds
    interval: 1m
    input_series:
      - {series: 'understudy_snapshot_failures{job="understudy",instance="a"}', values: 0 1 9 0}
    alert_rule_test:
      - alertname: UnderstudySnapshotFails
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: understudy, instance: a}
            exp_annotations:
              summary: a cannot write a snapshot. Its status has the reason.
      - {alertname: UnderstudySnapshotFails, eval_time: 3m, exp_alerts: []}

  - name: a certificate fires from 14 days before its end until it is renewed
    interval: 1m
    input_series:
      - {series: 'understudy_certificate_days_left{job="understudy",instance="a",use="node"}', values: 14 13.9 -2 90}
      - {series: 'understudy_certificate_days_left{job="understudy",instance="a",use="authority"}', values: 900x20}
    alert_rule_test:
      - {alertname: UnderstudyCertificateExpiring, eval_time: 0m, exp_alerts: []}
      - alertname: UnderstudyCertificateExpiring
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy, instance: a, use: node}
            exp_annotations:
              summary: The node certificate of a has 13 days left. Renew and reload it.
      - alertname: UnderstudyCertificateExpiring
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy, instance: a, use: node}
            exp_annotations:
              summary: The node certificate of a has -2 days left. Renew and reload it.
      - {alertname: UnderstudyCertificateExpiring, eval_time: 3m, exp_alerts: []}

  - name: a refused renewal fires unless the remaining files follow soon
    interval: 1m
    input_series:
      - {series: 'understudy_certificate_renewal_refused{job="understudy",instance="a",use="node"}', values: 1 0 1 1 1 0}
    alert_rule_test:
      - {alertname: UnderstudyRenewalRefused, eval_time: 3m, exp_alerts: []}
      - alertname: UnderstudyRenewalRefused
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy, instance: a, use: node}
            exp_annotations:
              summary: a refuses its new node certificate. Read its log, and correct the files before a restart.
      - {alertname: UnderstudyRenewalRefused, eval_time: 5m, exp_alerts: []}

  - name: an invalid token file fires after a minute
    interval: 1m
    input_series:
      - {series: 'understudy_token_file_invalid{job="understudy",instance="a",port="http"}', values: 0 1 1 0}
    alert_rule_test:
      - {alertname: UnderstudyTokenFileInvalid, eval_time: 1m, exp_alerts: []}
      - alertname: UnderstudyTokenFileInvalid
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy, instance: a, port: http}
            exp_annotations:
              summary: a refuses a token file of its http port. Read its log, and correct the file.
      - {alertname: UnderstudyTokenFileInvalid, eval_time: 3m, exp_alerts: []}

  - name: messages that are set aside fire once for all nodes
    interval: 1m
    input_series:
      - {series: 'understudy_structure_used{job="understudy",instance="a",structure="mailboxes",resource="set_aside"}', values: 0 2x5}
      - {series: 'understudy_structure_used{job="understudy",instance="b",structure="mailboxes",resource="set_aside"}', values: 0 2x5}
    alert_rule_test:
      - {alertname: UnderstudyMessagesSetAside, eval_time: 1m, exp_alerts: []}
      - alertname: UnderstudyMessagesSetAside
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy}
            exp_annotations:
              summary: understudy has set aside 2 messages of named actors. See nodectl aside, and revive or erase them.

  - name: waiting messages fire without a host, and when they are old
    interval: 1m
    input_series:
      - {series: 'understudy_structure_used{job="understudy",instance="a",structure="mailboxes",resource="waiting"}', values: 0 0 4x5}
      - {series: 'understudy_structure_used{job="understudy",instance="a",structure="mailboxes",resource="hosts"}', values: 0 0 1 1 0x3}
      - {series: 'understudy_structure_used{job="understudy",instance="a",structure="mailboxes",resource="oldest_seconds"}', values: 0 0 300 300 360x3}
    alert_rule_test:
      - {alertname: UnderstudyNoHost, eval_time: 1m, exp_alerts: []}
      - {alertname: UnderstudyNoHost, eval_time: 4m, exp_alerts: []}
      - alertname: UnderstudyNoHost
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: understudy}
            exp_annotations:
              summary: understudy has 4 messages for named actors, but no host. Start one, or read its log.
      - {alertname: UnderstudyOldMessage, eval_time: 4m, exp_alerts: []}
      - alertname: UnderstudyOldMessage
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy}
            exp_annotations:
              summary: A message in understudy has waited for 6m 0s. The query list_oldest names its actor.

  - name: a paused backlog fires only the alert for its pause
    interval: 1m
    input_series:
      - {series: 'understudy_structure_used{job="understudy",instance="a",structure="mailboxes",resource="hosts"}', values: 3x10}
      - {series: 'understudy_structure_used{job="understudy",instance="a",structure="mailboxes",resource="waiting"}', values: 5000x10}
      - {series: 'understudy_structure_used{job="understudy",instance="a",structure="mailboxes",resource="oldest_seconds"}', values: 0x10}
      - {series: 'understudy_structure_used{job="understudy",instance="a",structure="mailboxes",resource="pauses"}', values: 1x10}
      - {series: 'understudy_structure_limit{job="understudy",instance="a",structure="mailboxes",resource="pauses"}', values: 1024x10}
      - {series: 'understudy_structure_used{job="understudy",instance="a",structure="mailboxes",resource="oldest_pause_seconds"}', values: 0+60x10}
    alert_rule_test:
      - {alertname: UnderstudyActorsPaused, eval_time: 5m, exp_alerts: []}
      - alertname: UnderstudyActorsPaused
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy}
            exp_annotations:
              summary: Named actors of understudy have been paused for 6m 0s. See nodectl status for the reason, and resume them.
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="UnderstudyActorsPaused"}', value: 1}

  - name: a state near its limit fires after a minute
    interval: 1m
    input_series:
      - {series: 'understudy_structure_used{job="understudy",instance="a",structure="mailboxes",resource="large_states"}', values: 0 2x5}
    alert_rule_test:
      - {alertname: UnderstudyLargeState, eval_time: 1m, exp_alerts: []}
      - alertname: UnderstudyLargeState
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy}
            exp_annotations:
              summary: understudy has 2 states of named actors near state_bytes_max. See nodectl actors --largest.

  - name: failed jobs and a near limit each fire once for all nodes
    interval: 1m
    input_series:
      - {series: 'understudy_structure_used{job="understudy",instance="a",structure="queue",resource="failed_jobs"}', values: 0 3x20}
      - {series: 'understudy_structure_used{job="understudy",instance="b",structure="queue",resource="failed_jobs"}', values: 0 3x20}
      - {series: 'understudy_structure_used{job="understudy",instance="a",structure="map",resource="keys"}', values: 80 90x20}
      - {series: 'understudy_structure_limit{job="understudy",instance="a",structure="map",resource="keys"}', values: 100x20}
    alert_rule_test:
      - {alertname: UnderstudyFailedJobs, eval_time: 15m, exp_alerts: []}
      - alertname: UnderstudyFailedJobs
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy}
            exp_annotations:
              summary: understudy has 3 failed jobs. List them, and revive or purge them.
      - {alertname: UnderstudyLimitNear, eval_time: 5m, exp_alerts: []}
      - alertname: UnderstudyLimitNear
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: understudy, structure: map, resource: keys}
            exp_annotations:
              summary: The map of understudy uses 90% of its keys. Remove data, or raise the limit.
