# The site that docs/build-site builds. hooks.py adds the pages, under their paths in the repository.
site_name: Pekko Raft
docs_dir: static
site_dir: ../../target/site
hooks: [hooks.py]
use_directory_urls: false
extra_css: [site.css]

strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false # The pages make no requests to other hosts.
  features: [content.code.copy, navigation.footer, navigation.tabs]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
    - media: "(prefers-color-scheme: dark)"
      scheme: slate

markdown_extensions:
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # as on GitHub

nav:
  - Home: README.md
  - Replicated journal:
      - Tutorial: docs/guide/tutorial.md
      - Pekko Persistence: docs/guide/persistence.md
      - docs/guide/configuration.md
      - docs/guide/projections.md
      - docs/guide/views.md
      - docs/guide/jobs.md
      - docs/guide/downing.md
      - Migration: docs/guide/migration.md
      - docs/guide/from-mysql.md
      - From Cassandra: docs/guide/from-cassandra.md
      - docs/guide/from-akka.md
      - docs/guide/way-back.md
      - Export: docs/guide/export.md
      - Import: docs/guide/import.md
      - docs/guide/scala.md
      - Reference application: samples/README.md
      - docs/guide/demos.md
  - Raft groups:
      - docs/guide/getting-started.md
      - docs/guide/state-machines.md
      - docs/guide/consistency-and-errors.md
      - docs/guide/clients-and-sessions.md
      - Several nodes: docs/guide/several-nodes.md
      - docs/guide/membership.md
      - docs/guide/snapshots-and-storage.md
  - Testing: docs/guide/testing.md
  - Operations:
      - docs/operations/deployment.md
      - docs/operations/kubernetes.md
      - docs/operations/security.md
      - docs/operations/nodes.md
      - docs/operations/disks.md
      - docs/operations/monitoring.md
      - docs/operations/dashboard.md
      - docs/operations/projections.md
      - docs/operations/backup.md
      - docs/operations/stored-data.md
      - docs/operations/repair.md
      - docs/operations/erasure.md
      - docs/operations/upgrades.md
      - docs/operations/failures.md
      - docs/operations/command-line.md
  - Reference:
      - docs/glossary.md
      - docs/benchmarks.md
      - CHANGELOG.md
      - SECURITY.md
      - THIRD-PARTY.md
  - Internals:
      - docs/internals/architecture.md
      - docs/internals/transport.md
      - docs/internals/placement.md
      - docs/internals/simulation.md
      - docs/evidence.md
      - CONTRIBUTING.md
      - Running the benchmarks: bench/README.md
      - docs/internals/releasing.md
      - Decisions:
          - Overview: docs/internals/decisions.md
          - Event store: docs/internals/decisions/event-store.md
          - Placement: docs/internals/decisions/placement.md
          - Backup: docs/internals/decisions/backup.md
          - Archive: docs/internals/decisions/archive.md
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
          - Quiescence: docs/internals/decisions/quiescence.md
          - Storage: docs/internals/decisions/storage.md
          - Snapshots: docs/internals/decisions/snapshots.md
          - Repair: docs/internals/decisions/repair.md
          - Messages between nodes: docs/internals/decisions/nodes.md
          - Large data and formats: docs/internals/decisions/transfer.md
          - Configuration: docs/internals/decisions/configuration.md
          - What is wrong: docs/internals/decisions/problems.md
          - State machines: docs/internals/decisions/state-machines.md
          - Clients and sessions: docs/internals/decisions/clients.md
  - Javadoc: api/index.html
