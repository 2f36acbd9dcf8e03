# The site that docs/build-site builds. hooks.py adds the pages, under their paths in the repository.
site_name: Pekko Raft
docs_dir: static
site_dir: ../../target/site
hooks: [hooks.py]
use_directory_urls: false
extra_css: [colors.css, site.css]
extra_javascript: [{path: drawings.js, type: module}]

strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false # The pages make no requests to other hosts.
  logo: icon.svg
  favicon: icon.svg
  features: [content.code.copy, navigation.footer, navigation.sections, navigation.tabs]
  palette:
    - media: "(prefers-color-scheme)"
      primary: custom
      toggle: {icon: material/brightness-auto, name: Switch to light colors}
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: custom
      toggle: {icon: material/weather-sunny, name: Switch to dark colors}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: custom
      toggle: {icon: material/weather-night, name: Switch to the system's colors}

plugins:
  - search:
      separator: '[\s\-,.:;!?()\[\]"/=]+' # The default would not find "RPO" in "(RPO)".

markdown_extensions:
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences: # For the class "mermaid", the theme would load Mermaid from another host.
        - name: mermaid
          class: drawing
          format: !!python/name:pymdownx.superfences.fence_div_format
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # as on GitHub

# Each page is of one kind. Tutorials teach, how-to guides do a task, reference lists facts, and explanation gives reasons.
nav:
  - Home: README.md
  - Tutorials:
      - A service on three nodes: docs/guide/tutorial.md
      - Your first state machine: docs/guide/getting-started.md
      - A state machine on three nodes: docs/guide/several-nodes.md
      - Scala and sbt: docs/guide/scala.md
      - Try the demos: docs/guide/demos.md
      - The sample shop: samples/README.md
  - How-to guides:
      - Use the journal:
          - Switch an application: docs/guide/persistence.md
          - Add a view: docs/guide/views.md
          - Translate SQL tables: docs/guide/tables.md
          - Run a projection: docs/guide/projections.md
          - Read from Kafka: docs/guide/kafka.md
          - Run a batch job: docs/guide/jobs.md
          - Write tests: docs/guide/testing.md
          - Drive a peer with probes: docs/guide/probes.md
      - Move your data:
          - Migrate from PostgreSQL: docs/guide/migration.md
          - Migrate from MySQL: docs/guide/from-mysql.md
          - Migrate from Cassandra: docs/guide/from-cassandra.md
          - Migrate from Akka: docs/guide/from-akka.md
          - Roll back a migration: docs/guide/way-back.md
          - Export data: docs/guide/export.md
          - Import data: docs/guide/import.md
      - Replicate a state machine:
          - Write a state machine: docs/guide/state-machines.md
          - Time and timers: docs/guide/time-and-timers.md
          - Publish and subscribe: docs/guide/notifications.md
          - Run an actor on the leader: docs/guide/leader-actor.md
          - Run it on the cluster: docs/guide/on-the-cluster.md
          - Retry commands safely: docs/guide/clients-and-sessions.md
          - Use locks and leases: docs/guide/locks.md
          - Add and remove peers: docs/guide/membership.md
          - Store log and snapshots: docs/guide/snapshots-and-storage.md
      - Go to production:
          - Production checklist: docs/operations/checklist.md
          - Deploy: docs/operations/deployment.md
          - Run on Kubernetes: docs/operations/kubernetes.md
          - Set up TLS and the token: docs/operations/security.md
          - Open the console: docs/operations/dashboard.md
          - Set up monitoring: docs/operations/monitoring.md
          - Back up: docs/operations/backup.md
      - Operate a cluster:
          - Point-in-time recovery: docs/operations/restore.md
          - Disaster recovery: docs/operations/disaster-recovery.md
          - Replace a disk or a node: docs/operations/nodes.md
          - Grow beyond one disk: docs/operations/growing.md
          - Upgrade: docs/operations/upgrades.md
          - Evolve a schema: docs/operations/schema-evolution.md
          - Manage projections: docs/operations/projections.md
          - Skip an event: docs/operations/skipped-events.md
          - Look at stored data: docs/operations/stored-data.md
          - Repair stored data: docs/operations/repair.md
          - Erase a customer (GDPR): docs/operations/erasure.md
      - Runbooks:
          - The cluster (start here): docs/operations/failures.md
          - Disks and damaged data: docs/operations/disks.md
          - Archive and backups: docs/operations/archive-failures.md
          - A lost quorum: docs/operations/lost-quorum.md
          - Your own state machines: docs/operations/plain-groups.md
  - Reference:
      - For applications:
          - Dependencies: docs/guide/dependencies.md
          - Configuration: docs/guide/configuration.md
          - Pekko's settings and internals: docs/guide/pekko-internals.md
          - Journal guarantees and limits: docs/guide/journal.md
          - Persistence Query: docs/guide/queries.md
          - Consistency and errors: docs/guide/consistency-and-errors.md
          - Javadoc: api/index.html
      - For operators:
          - Command line: docs/operations/command-line.md
          - Metrics, problems and events: docs/operations/metrics.md
          - Export format: docs/guide/export-format.md
      - The project:
          - docs/glossary.md
          - docs/benchmarks.md
          - docs/evidence.md
          - CHANGELOG.md
          - SECURITY.md
          - THIRD-PARTY.md
  - Explanation:
      - docs/how-it-works.md
      - Failover and split brain: docs/guide/downing.md
      - docs/internals/architecture.md
      - docs/internals/transport.md
      - docs/internals/placement.md
      - docs/internals/idle.md
      - Design decisions:
          - Overview: docs/internals/decisions.md
          - Event store: docs/internals/decisions/event-store.md
          - Placement: docs/internals/decisions/placement.md
          - Backup: docs/internals/decisions/backup.md
          - Archive: docs/internals/decisions/archive.md
          - Standby: docs/internals/decisions/standby.md
          - Orderly stop: docs/internals/decisions/stop.md
          - Export: docs/internals/decisions/export.md
          - Import: docs/internals/decisions/import.md
          - Regrouping: docs/internals/decisions/regrouping.md
          - One order: docs/internals/decisions/order.md
          - Views: docs/internals/decisions/views.md
          - Time: docs/internals/decisions/time.md
          - Downing: docs/internals/decisions/downing.md
          - Erasure: docs/internals/decisions/erasure.md
          - Deleting data: docs/internals/decisions/deletion.md
          - The copy from Cassandra: docs/internals/decisions/cassandra.md
          - Elections: docs/internals/decisions/elections.md
          - Replication: docs/internals/decisions/replication.md
          - Reads: docs/internals/decisions/reads.md
          - Membership: docs/internals/decisions/membership.md
          - Storage: docs/internals/decisions/storage.md
          - Snapshots: docs/internals/decisions/snapshots.md
          - Repair: docs/internals/decisions/repair.md
          - Messages between nodes: docs/internals/decisions/nodes.md
          - Large data and formats: docs/internals/decisions/transfer.md
          - Configuration: docs/internals/decisions/configuration.md
          - What is wrong: docs/internals/decisions/problems.md
          - State machines: docs/internals/decisions/state-machines.md
          - Clients and sessions: docs/internals/decisions/clients.md
          - Notifications: docs/internals/decisions/notifications.md
          - Locks: docs/internals/decisions/locks.md
  - Contributing:
      - Build and test: CONTRIBUTING.md
      - docs/internals/simulation.md
      - Running the benchmarks: bench/README.md
      - docs/internals/releasing.md
