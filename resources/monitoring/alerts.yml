# Prometheus alert rules for px. Scrape the routers of one cluster as one job, named px or px-SOMETHING.
#
# The annotation "runbook" links to the section of the manual that explains what to do (px help troubleshooting).
# A new alert needs such a section, and a test in cmd/test/systemtest that provokes the fault and calls expectAlerts.
# Severity "critical" means that some or all users cannot chat; "warning" means that they still can.
#
# Alerts do not carry the labels "instance" or "boot", or the text of a fault, unless they concern one router. So two
# routers that report the same problem fire one alert, and it continues when a node restarts or the text changes.
#
# These rules match the "kind" label of px_fault.
groups:
  - name: px-faults
    rules:
      # A fault counts for 2 minutes after it was last seen, so that one failed scrape does not resolve an alert. Each
      # alert in this group must therefore wait longer than that, or a momentary fault would fire it.
      - record: px:fault
        expr: max by (job, name, kind, fault, remedy) (max_over_time(px_fault[2m]))

      # Faults that have an alert of their own.
      - record: px:known_fault
        expr: px:fault{kind=~"store-(read-only|missing|full|sqlite|away|no-majority|limit)|damaged|names|failing|replica|(cpu|disk)-slow|unreachable|backup|peers|clock|tls-(expired|unused|untrusted)"}

      # Each storage fault also causes faults of the kinds damaged, names and failing. Their alerts are suppressed in
      # that case, because their runbooks would give the wrong advice.
      - record: px:store_fault
        expr: max by (job) (px:known_fault{kind=~"store-.*"})
      # A corrupt file makes storage operations fail, and failing storage makes files unreadable. Only the underlying
      # error in the fault's text tells the two apart.
      - record: px:store_failing
        expr: px:known_fault{kind="failing"} unless on (job) px:fault{fault=~"(?s).*stored( data)? is damaged.*"}

      - alert: PxRoomFilesReadOnly
        expr: max by (job, kind) (px:known_fault{kind="store-read-only"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: px cannot write to the SQLite files that store the rooms
          runbook: troubleshooting.md#pxroomfilesreadonly
          description: &faults |-
            {{ range printf "px:known_fault{job=%q,kind=%q}" $labels.job $labels.kind | query | sortByLabel "name" -}}
            {{ with .Labels.name }}{{ . }}: {{ end }}{{ .Labels.fault }}{{ with .Labels.remedy }}: {{ . }}{{ end }}
            {{ end }}
      - alert: PxRoomFilesMissing
        expr: max by (job, kind) (px:known_fault{kind="store-missing"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: Room files are missing
          runbook: troubleshooting.md#pxroomfilesmissing
          description: *faults
      - alert: PxDiskFull
        expr: max by (job, kind) (px:known_fault{kind="store-full"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: Storage is full, so px cannot store new messages
          runbook: troubleshooting.md#pxdiskfull
          description: *faults
      - alert: PxSQLiteFails
        expr: max by (job, kind) (px:known_fault{kind="store-sqlite"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: The data directory's file system does not support the shared memory files that SQLite requires
          runbook: troubleshooting.md#pxsqlitefails
          description: *faults
      - alert: PxNATSAway
        expr: max by (job, kind) (px:known_fault{kind="store-away"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: px cannot reach any NATS server, so it cannot store messages
          runbook: troubleshooting.md#pxnatsaway
          description: *faults
      - alert: PxNATSWithoutMajority
        expr: max by (job, kind) (px:known_fault{kind="store-no-majority"}) unless on (job) px:known_fault{kind="store-away"}
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: NATS has lost its quorum, so px cannot store messages
          runbook: troubleshooting.md#pxnatswithoutmajority
          description: *faults
      - alert: PxStreamFull
        expr: max by (job, kind) (px:known_fault{kind="store-limit"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: A NATS stream has reached its size limit and rejects new messages
          runbook: troubleshooting.md#pxstreamfull
          description: *faults
      - alert: PxRoomFileDamaged
        expr: max by (job, kind) (px:known_fault{kind="damaged"}) unless on (job) (px:store_fault or px:store_failing)
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: A partition's stored data is corrupt, so px cannot read the rooms in that partition
          runbook: troubleshooting.md#pxroomfiledamaged
          description: *faults
      - alert: PxNamesUnreadable
        expr: max by (job, kind) (px:known_fault{kind="names"}) unless on (job) (px:store_fault or px:store_failing)
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: px cannot read the user accounts from storage
          runbook: troubleshooting.md#pxnamesunreadable
          description: *faults
      - alert: PxStoreFails
        expr: max by (job, kind) (px:store_failing) unless on (job) px:store_fault
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: Storage is hanging or rejecting requests
          runbook: troubleshooting.md#pxstorefails
          description: *faults
      - alert: PxNATSServerGone
        expr: max by (job, kind) (px:known_fault{kind="replica"}) unless on (job) px:known_fault{kind="store-no-majority"}
        for: 10m # allows for a reboot
        labels: {severity: warning}
        annotations:
          summary: A NATS server is not responding
          runbook: troubleshooting.md#pxnatsservergone
          description: *faults
      - alert: PxMachineSlow
        expr: max by (job, kind) (px:known_fault{kind=~"(cpu|disk)-slow"})
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: A machine is short of CPU time, or its disk is slow
          runbook: troubleshooting.md#pxmachineslow
          description: *faults
      - alert: PxClockWrong
        expr: max by (job, kind) (px:known_fault{kind="clock"})
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: The clock of a host differs from the others
          runbook: troubleshooting.md#pxclockwrong
          description: *faults
      - alert: PxMemberUnreachable
        expr: max by (job, kind) (px:known_fault{kind="unreachable"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A node is unreachable at its advertised address
          runbook: troubleshooting.md#pxmemberunreachable
          description: *faults
      - alert: PxCertificateExpired
        expr: max by (job, kind) (px:known_fault{kind="tls-expired"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: A TLS certificate has expired
          runbook: troubleshooting.md#pxcertificateexpired
          description: *faults
      - alert: PxNewCertificateUnused
        expr: max by (job, kind) (px:known_fault{kind="tls-unused"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A renewed TLS certificate cannot be used
          runbook: troubleshooting.md#pxnewcertificateunused
          description: *faults
      - alert: PxCertificateUntrusted
        expr: max by (job, kind) (px:known_fault{kind="tls-untrusted"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Clients may reject a router's TLS certificate
          runbook: troubleshooting.md#pxcertificateuntrusted
          description: *faults
      - alert: PxBackupOverdue
        expr: max by (job, kind) (px:known_fault{kind="backup"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The daily backup has failed or has not run
          runbook: troubleshooting.md#pxbackupoverdue
          description: *faults

      - alert: PxTwoClusters
        expr: max by (job, kind) (px:known_fault{kind="peers"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: The machines in --peers serve different clusters, so users see different rooms
          runbook: troubleshooting.md#pxtwoclusters
          description: *faults

      # All other faults, including kinds that a later version adds.
      - record: px:other_fault
        expr: px:fault unless on (job, fault) px:known_fault
      - alert: PxOtherFault
        expr: max by (job) (px:other_fault)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A px node reports a problem that has no alert of its own; the description has the details
          runbook: troubleshooting.md#pxotherfault
          description: |-
            {{ range printf "px:other_fault{job=%q}" $labels.job | query | sortByLabel "name" -}}
            {{ with .Labels.name }}{{ . }}: {{ end }}{{ .Labels.fault }}{{ with .Labels.remedy }}: {{ . }}{{ end }}
            {{ end }}

  - name: px-members
    rules:
      - alert: PxNotReady
        expr: max by (job) (px_ready) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The readiness check (/readyz) fails on every router, so users cannot chat
          runbook: troubleshooting.md#pxnotready
      - alert: PxRouterNotReady
        expr: px_ready == 0 and on (job) px_ready == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The readiness check (/readyz) fails on the router {{ $labels.instance }}, but passes on another router
          runbook: troubleshooting.md#pxrouternotready
      - alert: PxAllRoutersDown
        expr: max by (job) (up{job=~"px(-.+)?"}) == 0 or absent(up{job=~"px(-.+)?"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Prometheus cannot scrape any router
          runbook: troubleshooting.md#pxallroutersdown
      - alert: PxRouterDown
        expr: up{job=~"px(-.+)?"} == 0 and on (job) up == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Prometheus cannot scrape the router {{ $labels.instance }}
          runbook: troubleshooting.md#pxrouterdown
      - alert: PxShardMissing
        expr: max by (job, name) (max_over_time(px_missing[2m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The shard {{ $labels.name }} crashed or is frozen
          runbook: troubleshooting.md#pxshardmissing
      # Operators record px:shards_wanted themselves: the metrics cannot distinguish a permanently drained shard from one
      # that was stopped and then failed to start.
      - alert: PxTooFewShards
        expr: >-
          (count by (job) (max by (job, name) (px_member{role="shard", state="active"})) or 0 * max by (job) (px_ready))
          < on (job) px:shards_wanted
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The number of active shards is {{ $value }}, which is fewer than px:shards_wanted specifies
          runbook: troubleshooting.md#pxtoofewshards
      # A node that systemd restarts immediately is never missing for long. Routers are counted by address, because they may
      # have another name at each start.
      - alert: PxMemberRestarts
        expr: >-
          count by (job, name) (max by (job, name, boot) (max_over_time(px_member{role="shard"}[10m]))) > 5
          or count by (job, instance) (max_over_time(px_build_info{role="router"}[10m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.name $labels.instance }} is restarting repeatedly"
          runbook: troubleshooting.md#pxmemberrestarts
      - alert: PxPanicContained
        expr: max by (name) (increase(px_contained_panics_total[30m])) > 0
        labels: {severity: warning}
        annotations:
          summary: A bug failed a session or request on {{ or $labels.name "a gateway" }}
          runbook: troubleshooting.md#pxpaniccontained

  - name: px-ahead
    rules:
      - alert: PxDiskLow
        expr: min by (job) (last_over_time(px_disk_free_bytes[2m]) / last_over_time(px_disk_size_bytes[2m])) < 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the data disk is free"
          runbook: troubleshooting.md#pxdisklow
      - alert: PxCertificateExpires
        expr: min by (job) (last_over_time(px_certificate_days[2m]) >= 0) < 14
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A TLS certificate expires in {{ $value }} days
          runbook: troubleshooting.md#pxcertificateexpires
          description: |-
            {{ range printf "min by (name) (px_certificate_days{job=%q}) < 14" $labels.job | query | sortByLabel "name" -}}
            {{ .Labels.name }}: {{ .Value }} days
            {{ end }}
      - alert: PxFileSpaceLow
        expr: max by (job) (last_over_time(px_file_bytes[2m]) / (last_over_time(px_file_space_bytes[2m]) > 0)) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Uploaded files take {{ $value | humanizePercentage }} of the file space
          runbook: troubleshooting.md#pxfilespacelow

  # Scrape the web gateways as a job of their own, named px_web or px_web-SOMETHING.
  - name: px-web
    rules:
      - alert: PxWebGatewayDown
        expr: up{job=~"px_web(-.+)?"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Prometheus cannot scrape the web gateway {{ $labels.instance }}
          runbook: troubleshooting.md#pxwebgatewaydown
      - alert: PxWebCertificateNotIssued
        expr: last_over_time(px_web_acme_failing[2m]) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The web gateway {{ $labels.instance }} cannot obtain or renew its TLS certificate
          runbook: troubleshooting.md#pxwebcertificatenotissued
      # With --acme, the previous rule fires earlier, and a short-lived certificate is always close to its expiry.
      - alert: PxWebCertificateExpires
        expr: last_over_time(px_web_certificate_days[2m]) < 14 unless last_over_time(px_web_acme_failing[2m])
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The TLS certificate of the web gateway {{ $labels.instance }} has {{ $value | humanize }} days left
          runbook: troubleshooting.md#pxwebcertificateexpires
      - alert: PxWebSessionsLow
        expr: last_over_time(px_web_sessions[2m]) / last_over_time(px_web_max_sessions[2m]) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The web gateway {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its sessions
          runbook: troubleshooting.md#pxwebsessionslow
      - alert: PxWebSessionCrashed
        expr: increase(px_web_panics_total[30m]) > 0
        labels: {severity: warning}
        annotations:
          summary: A bug ended a browser session on the web gateway {{ $labels.instance }}
          runbook: troubleshooting.md#pxwebsessioncrashed
