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
      - A service on three nodes: docs/journal/tutorial.md
      - Your first state machine: docs/raft/getting-started.md
      - A state machine on three nodes: docs/raft/several-nodes.md
      - Scala and sbt: docs/journal/scala.md
      - Try the demos: docs/demos.md
      - The sample shop: samples/README.md
  - How-to guides:
      - Use the journal:
          - Switch an application: docs/journal/persistence.md
          - Add a view: docs/journal/views.md
          - Translate SQL tables: docs/journal/tables.md
          - Run a projection: docs/journal/projections.md
          - Read from Kafka: docs/journal/kafka.md
          - Run a batch job: docs/journal/jobs.md
          - Write tests: docs/raft/testing.md
          - Drive a peer with probes: docs/raft/probes.md
      - Move your data:
          - Migrate from PostgreSQL: docs/journal/migration.md
          - Migrate from MySQL: docs/journal/from-mysql.md
          - Migrate from Cassandra: docs/journal/from-cassandra.md
          - Migrate from Akka: docs/journal/from-akka.md
          - Roll back a migration: docs/journal/migration-rollback.md
          - Export data: docs/journal/export.md
          - Import data: docs/journal/import.md
      - Replicate a state machine:
          - Write a state machine: docs/raft/state-machines.md
          - Time and timers: docs/raft/time-and-timers.md
          - Publish and subscribe: docs/raft/notifications.md
          - Run an actor on the leader: docs/raft/leader-actor.md
          - Run it on the cluster: docs/raft/on-the-cluster.md
          - Retry commands safely: docs/raft/clients-and-sessions.md
          - Use locks and leases: docs/raft/locks.md
          - Add and remove peers: docs/raft/membership.md
          - Store log and snapshots: docs/raft/snapshots-and-storage.md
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
          - Grow beyond one disk: docs/journal/growing.md
          - Upgrade: docs/operations/upgrades.md
          - Evolve a schema: docs/journal/schema-evolution.md
          - Manage projections: docs/journal/managing-projections.md
          - Skip an event: docs/journal/skipped-events.md
          - Look at stored data: docs/journal/stored-data.md
          - Repair stored data: docs/journal/repair.md
          - Erase a customer (GDPR): docs/journal/erasure.md
      - Runbooks:
          - The cluster (start here): docs/operations/failures.md
          - Disks and damaged data: docs/operations/disks.md
          - Archive and backups: docs/operations/archive-failures.md
          - A lost quorum: docs/operations/lost-quorum.md
          - Your own state machines: docs/raft/troubleshooting.md
  - Reference:
      - For applications:
          - Dependencies: docs/reference/dependencies.md
          - Configuration: docs/reference/configuration.md
          - Pekko's settings and internals: docs/reference/pekko-internals.md
          - Journal guarantees and limits: docs/journal/guarantees.md
          - Persistence Query: docs/journal/queries.md
          - Consistency and errors: docs/raft/consistency-and-errors.md
          - Javadoc: api/index.html
      - For operators:
          - Command line: docs/operations/command-line.md
          - Metrics, problems and events: docs/operations/metrics.md
          - Export format: docs/journal/export-format.md
      - The project:
          - docs/glossary.md
          - docs/benchmarks.md
          - docs/evidence.md
          - CHANGELOG.md
          - SECURITY.md
          - THIRD-PARTY.md
  - Explanation:
      - docs/raft/how-it-works.md
      - Failover and split brain: docs/operations/downing.md
      - docs/internals/architecture.md
      - docs/internals/transport.md
      - docs/internals/placement.md
      - docs/internals/idle.md
      - Design decisions:
          - Overview: docs/internals/decisions.md
          - Event store: docs/internals/decisions/event-store.md
          - Placement: docs/internals/decisions/cluster.md
          - Backup: docs/internals/decisions/recovery.md
          - Archive: docs/internals/decisions/recovery.md
          - Standby: docs/internals/decisions/recovery.md
          - Orderly stop: docs/internals/decisions/recovery.md
          - Export: docs/internals/decisions/migration.md
          - Import: docs/internals/decisions/migration.md
          - Regrouping: docs/internals/decisions/recovery.md
          - One order: docs/internals/decisions/event-store.md
          - Views: docs/internals/decisions/views.md
          - Time: docs/internals/decisions/cluster.md
          - Downing: docs/internals/decisions/cluster.md
          - Erasure: docs/internals/decisions/event-store.md
          - Deleting data: docs/internals/decisions/event-store.md
          - The copy from Cassandra: docs/internals/decisions/migration.md
          - Elections: docs/internals/decisions/raft.md
          - Replication: docs/internals/decisions/raft.md
          - Reads: docs/internals/decisions/raft.md
          - Membership: docs/internals/decisions/raft.md
          - Storage: docs/internals/decisions/raft.md
          - Snapshots: docs/internals/decisions/raft.md
          - Repair: docs/internals/decisions/raft.md
          - Messages between nodes: docs/internals/decisions/cluster.md
          - Large data and formats: docs/internals/decisions/event-store.md
          - Configuration: docs/internals/decisions/cluster.md
          - What is wrong: docs/internals/decisions/cluster.md
          - State machines: docs/internals/decisions/state-machines.md
          - Clients and sessions: docs/internals/decisions/raft.md
          - Notifications: docs/internals/decisions/state-machines.md
          - Locks: docs/internals/decisions/state-machines.md
  - Contributing:
      - Build and test: CONTRIBUTING.md
      - docs/internals/simulation.md
      - Running the benchmarks: bench/README.md
      - docs/internals/releasing.md
