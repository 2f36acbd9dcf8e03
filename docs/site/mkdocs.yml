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

# The Raft library and the journal each have an entrance. Below it, each page is of one kind: tutorials
# teach, how-to guides carry out a task, the reference lists facts, and explanations give reasons.
nav:
  - Home:
      - README.md
      - Try the demos: docs/demos.md
  - Raft library:
      - Overview: docs/raft/README.md
      - Tutorial:
          - Your first state machine: docs/raft/getting-started.md
          - A state machine on three nodes: docs/raft/several-nodes.md
      - How-to guides:
          - Write a state machine: docs/raft/state-machines.md
          - Keep a large state on disk: docs/raft/state-on-disk.md
          - Use a group from an actor: docs/raft/actors.md
          - Time and timers: docs/raft/time-and-timers.md
          - Publish and subscribe: docs/raft/notifications.md
          - Run an actor on the leader: docs/raft/leader-actor.md
          - Run it on the cluster: docs/raft/on-the-cluster.md
          - Retry commands safely: docs/raft/clients-and-sessions.md
          - Connect from another process: docs/raft/outside-clients.md
          - Use locks and leases: docs/raft/locks.md
          - Add and remove peers: docs/raft/membership.md
          - Store log and snapshots: docs/raft/snapshots-and-storage.md
          - Change it between releases: docs/raft/versions.md
          - Test a state machine: docs/raft/testing.md
          - Drive a peer with probes: docs/raft/probes.md
          - Repair a group: docs/raft/troubleshooting.md
      - Reference:
          - Consistency and errors: docs/raft/consistency-and-errors.md
      - Explanation:
          - How it works: docs/raft/how-it-works.md
  - Journal:
      - Overview: docs/journal/README.md
      - Tutorial:
          - A service on three nodes: docs/journal/tutorial.md
          - Scala and sbt: docs/journal/scala.md
          - The samples: samples/README.md
      - Use the journal:
          - Switch an application: docs/journal/persistence.md
          - Add a view: docs/journal/views.md
          - Translate SQL tables: docs/journal/tables.md
          - Run a projection: docs/journal/projections.md
          - Read from Kafka: docs/journal/kafka.md
          - Run a batch job: docs/journal/jobs.md
          - Write tests: docs/journal/testing.md
          - Evolve a schema: docs/journal/schema-evolution.md
      - Move your data:
          - Migrate from PostgreSQL: docs/journal/migration.md
          - Migrate from MySQL: docs/journal/from-mysql.md
          - Migrate from Cassandra: docs/journal/from-cassandra.md
          - Migrate from Akka: docs/journal/from-akka.md
          - Roll back a migration: docs/journal/migration-rollback.md
          - Export data: docs/journal/export.md
          - Import data: docs/journal/import.md
      - Manage stored data:
          - Manage projections: docs/journal/managing-projections.md
          - Skip an event: docs/journal/skipped-events.md
          - Look at stored data: docs/journal/stored-data.md
          - Repair stored data: docs/journal/repair.md
          - Erase a customer (GDPR): docs/journal/erasure.md
          - Grow beyond one disk: docs/journal/growing.md
      - Reference:
          - Guarantees and limits: docs/journal/guarantees.md
          - Persistence Query: docs/journal/queries.md
          - Export format: docs/journal/export-format.md
      - Explanation:
          - How it works: docs/journal/how-it-works.md
  - Operations:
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
          - Upgrade: docs/operations/upgrades.md
          - Failover and split brain: docs/operations/downing.md
      - Runbooks:
          - The cluster (start here): docs/operations/failures.md
          - Disks and damaged data: docs/operations/disks.md
          - Archive and backups: docs/operations/archive-failures.md
          - A lost quorum: docs/operations/lost-quorum.md
  - Reference:
      - Dependencies: docs/reference/dependencies.md
      - Configuration: docs/reference/configuration.md
      - Pekko's settings and internals: docs/reference/pekko-internals.md
      - Command line: docs/operations/command-line.md
      - Metrics, problems and events: docs/operations/metrics.md
      - Javadoc: api/index.html
      - docs/glossary.md
      - docs/benchmarks.md
      - docs/evidence.md
      - CHANGELOG.md
      - SECURITY.md
      - THIRD-PARTY.md
  - Contributing:
      - Build and test: CONTRIBUTING.md
      - docs/internals/architecture.md
      - docs/internals/transport.md
      - docs/internals/placement.md
      - docs/internals/idle.md
      - docs/internals/simulation.md
      - Design decisions:
          - Overview: docs/internals/decisions.md
          - Raft: docs/internals/decisions/raft.md
          - State machines: docs/internals/decisions/state-machines.md
          - The cluster: docs/internals/decisions/cluster.md
          - The event store: docs/internals/decisions/event-store.md
          - Views: docs/internals/decisions/views.md
          - Backup and recovery: docs/internals/decisions/recovery.md
          - Migration: docs/internals/decisions/migration.md
      - Running the benchmarks: bench/README.md
      - Figures of earlier versions: bench/history/README.md
      - Integration with other software: integration/README.md
      - docs/internals/releasing.md
