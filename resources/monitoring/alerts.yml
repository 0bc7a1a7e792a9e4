# Prometheus' alert rules for px. The routers of one cluster are one job, whose name is px or begins with px-.
#
# The annotation "row" names the row of px's page cmd/OPERATIONS.md that says what to do. "critical" means that people
# cannot talk, or some of them; "warning", that they can for now.
#
# Alerts have neither the label "instance" nor "boot" nor the text of a fault, unless they are about one router. So two
# routers that see the same make one alert, and it goes on when a member restarts or the text changes.
groups:
  - name: px-faults
    rules:
      # A fault counts for 2 minutes after it was last seen, so that one failed scrape ends no alert. Therefore each
      # alert of this group must wait for longer than that, or a fault of one moment would fire it.
      - record: px:fault
        expr: max by (job, name, fault, remedy) (max_over_time(px_fault[2m]))

      # px:known_fault sorts faults by their words. These say what is wrong with the store:
      - record: px:known_fault
        expr: px:fault{fault=~"[0-9]+ of the room files cannot be written.*|room files cannot be made in .*"}
        labels: {kind: store-read-only}
      - record: px:known_fault
        expr: px:fault{fault=~".*, which has its rooms, is missing|[0-9]+ of the room files are missing.*"}
        labels: {kind: store-missing}
      - record: px:known_fault
        expr: px:fault{fault=~"the disk of .* is full.*|.*max_file_store.*"}
        labels: {kind: store-full}
      - record: px:known_fault
        expr: px:fault{fault=~"SQLite does not work in (?s:.*)"}
        labels: {kind: store-sqlite}
      - record: px:known_fault
        expr: px:fault{fault=~"there is no connection to any of the NATS servers.*"}
        labels: {kind: store-away}
      - record: px:known_fault
        expr: px:fault{fault=~"streams without a leader.*"}
        labels: {kind: store-no-majority}
      - record: px:known_fault
        expr: px:fault{fault=~"streams at their limit.*"}
        labels: {kind: store-limit}
      - record: px:store_fault
        expr: max by (job) (px:known_fault{kind=~"store-.*"})

      # These follow from each of the above, too. Their alerts are silent then, since their rows would give wrong advice.
      - record: px:known_fault # partition 233 has the names: to go on without it would make each of them free
        expr: px:fault{fault=~"the rooms of partition [0-9]+ cannot be listed(?s:.*)", fault!~"the rooms of partition 233 (?s:.*)"}
        labels: {kind: damaged}
      - record: px:known_fault
        expr: px:fault{fault=~"(.*, since the names cannot be read|the rooms of partition 233 cannot be listed)(?s:.*)"}
        labels: {kind: names}
      - record: px:known_fault
        expr: >-
          px:fault{fault=~"(the store has not answered|the shard is cut off|rooms cannot be|messages to the rooms of)(?s:.*)"}
        labels: {kind: failing}
      # A damaged file makes the store fail, and a store that fails makes files unreadable. px says if it is damage.
      - record: px:store_failing
        expr: px:known_fault{kind="failing"} unless on (job) px:fault{fault=~"(?s).*what is stored is damaged.*"}

      # Other faults with a row of their own:
      - record: px:known_fault
        expr: px:fault{fault=~"NATS server .* does not answer.*"}
        labels: {kind: replica}
      - record: px:known_fault
        expr: px:fault{fault=~"(shard|router) .* cannot be reached at (?s:.*)", fault!~".*certificate of .* expired on .*"}
        labels: {kind: unreachable}
      - record: px:known_fault
        expr: px:fault{fault=~"the TLS certificate has expired(?s:.*)|.* cannot be reached at .*certificate of .* expired on .*"}
        labels: {kind: tls-expired}
      - record: px:known_fault
        expr: px:fault{fault=~"the new TLS certificate is not used(?s:.*)"}
        labels: {kind: tls-unused}
      - record: px:known_fault
        expr: px:fault{fault=~"clients may refuse the TLS certificate(?s:.*)"}
        labels: {kind: tls-untrusted}

      - alert: PxRoomFilesReadOnly
        expr: max by (job, kind) (px:known_fault{kind="store-read-only"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: Room files cannot be written
          row: room files became read-only, or another user's
          description: &said |-
            {{ range printf "px:known_fault{job=%q,kind=%q}" $labels.job $labels.kind | query | sortByLabel "name" -}}
            {{ with .Labels.name }}{{ . }}: {{ end }}{{ .Labels.fault }}{{ with .Labels.remedy }}: {{ . }}{{ end }}
            {{ end }}
      - alert: PxRoomFilesMissing
        expr: max by (job, kind) (px:known_fault{kind="store-missing"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: Room files are missing
          row: partitions/ or files in it were removed, or their disk is not mounted
          description: *said
      - alert: PxDiskFull
        expr: max by (job, kind) (px:known_fault{kind="store-full"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: The store has no space left
          row: the disk is full, or the user's quota used up
          description: *said
      - alert: PxSQLiteFails
        expr: max by (job, kind) (px:known_fault{kind="store-sqlite"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: SQLite does not work in the data directory
          row: SQLite's shared memory stops working
          description: *said
      - alert: PxNATSAway
        expr: max by (job, kind) (px:known_fault{kind="store-away"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: No NATS server can be reached
          row: all NATS servers are gone
          description: *said
      - alert: PxNATSWithoutMajority
        expr: max by (job, kind) (px:known_fault{kind="store-no-majority"}) unless on (job) px:known_fault{kind="store-away"}
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: Too few NATS servers answer to store anything
          row: two of three NATS servers are gone
          description: *said
      - alert: PxStreamFull
        expr: max by (job, kind) (px:known_fault{kind="store-limit"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: A stream takes no more messages
          row: a stream is at its limit
          description: *said
      - alert: PxRoomFileDamaged
        expr: max by (job, kind) (px:known_fault{kind="damaged"}) unless on (job) (px:store_fault or px:store_failing)
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: The rooms of a partition cannot be read
          row: a room file is damaged
          description: *said
      - alert: PxNamesUnreadable
        expr: max by (job, kind) (px:known_fault{kind="names"}) unless on (job) (px:store_fault or px:store_failing)
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: People's names cannot be read
          row: the room file that has people's names, partitions/233.db, cannot be read
          description: *said
      - alert: PxStoreFails
        expr: max by (job, kind) (px:store_failing) unless on (job) px:store_fault
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: The store hangs, or refuses what shards ask
          row: the store hangs, or fails for another reason
          description: *said
      - alert: PxNATSServerGone
        expr: max by (job, kind) (px:known_fault{kind="replica"}) unless on (job) px:known_fault{kind="store-no-majority"}
        for: 10m # time to restart its machine
        labels: {severity: warning}
        annotations:
          summary: A NATS server does not answer
          row: one of three NATS servers is gone
          description: *said
      - alert: PxMemberUnreachable
        expr: max by (job, kind) (px:known_fault{kind="unreachable"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A member cannot be reached at its address
          row: a member cannot be reached at its --advertise address
          description: *said
      - alert: PxCertificateExpired
        expr: max by (job, kind) (px:known_fault{kind="tls-expired"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: A TLS certificate has expired
          row: a TLS certificate has expired, or one of its chain
          description: *said
      - alert: PxNewCertificateUnused
        expr: max by (job, kind) (px:known_fault{kind="tls-unused"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A renewed TLS certificate cannot be used
          row: a renewed certificate cannot be used
          description: *said
      - alert: PxCertificateUntrusted
        expr: max by (job, kind) (px:known_fault{kind="tls-untrusted"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Clients may refuse a router's TLS certificate
          row: a router's certificate is signed by nobody whom its machine trusts
          description: *said

      # All other faults, also those that a later px names.
      - record: px:other_fault
        expr: px:fault unless on (job, fault) px:known_fault
      - alert: PxOtherFault
        expr: max by (job) (px:other_fault)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Something does not work
          row: anything else that px notices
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
          summary: Nobody can begin to talk
          row: no router is ready
      - alert: PxRouterNotReady
        expr: px_ready == 0 and on (job) px_ready == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The router {{ $labels.instance }} is not ready, though another one is
          row: one router is not ready, and another one is
      - alert: PxAllRoutersDown
        expr: max by (job) (up{job=~"px(-.+)?"}) == 0 or absent(up{job=~"px(-.+)?"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No router answers Prometheus
          row: no router answers Prometheus
      - alert: PxRouterDown
        expr: up{job=~"px(-.+)?"} == 0 and on (job) up == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The router {{ $labels.instance }} does not answer Prometheus
          row: one router does not answer, and another one does
      - alert: PxShardMissing
        expr: max by (job, name) (max_over_time(px_missing[2m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The shard {{ $labels.name }} was killed, or is frozen
          row: a shard was killed
      # Operators record px:shards_wanted themselves: the metrics do not tell a shard that was drained for good from one
      # that was stopped, and then refused to start.
      - alert: PxTooFewShards
        expr: >-
          (count by (job) (max by (job, name) (px_member{role="shard", state="active"})) or 0 * max by (job) (px_ready))
          < on (job) px:shards_wanted
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Only {{ $value }} of the shards serve
          row: fewer shards serve than you want
      # A member that systemd starts again at once is never missing for long. A router counts by its address, since it may
      # have another name at each start.
      - alert: PxMemberRestarts
        expr: >-
          count by (job, name) (max by (job, name, boot) (max_over_time(px_member{role="shard"}[10m]))) > 5
          or count by (job, instance) (max_over_time(px_build_info{role="router"}[10m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.name $labels.instance }} starts again and again"
          row: a member starts again and again

  - name: px-ahead
    rules:
      - alert: PxDiskLow
        expr: min by (job) (last_over_time(px_disk_free_bytes[2m]) / last_over_time(px_disk_size_bytes[2m])) < 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the rooms' disk is free"
          row: less than a tenth of the rooms' disk is free
      - alert: PxCertificateExpires
        expr: min by (job) (last_over_time(px_certificate_days[2m]) >= 0) < 14
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A TLS certificate expires in {{ $value }} days
          row: a TLS certificate expires within 14 days
          description: |-
            {{ range printf "min by (name) (px_certificate_days{job=%q}) < 14" $labels.job | query | sortByLabel "name" -}}
            {{ .Labels.name }}: {{ .Value }} days
            {{ end }}
