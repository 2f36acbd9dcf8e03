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

nav:
  - Home:
      - README.md
      - Try the demos: docs/demos.md
      - samples/README.md
      - docs/guarantees.md
      - docs/benchmarks.md
  - Raft library:
      - docs/raft/getting-started.md
      - docs/raft/state-machines.md
      - docs/raft/clients.md
      - docs/raft/timers.md
      - docs/raft/notifications.md
      - docs/raft/locks.md
      - docs/raft/versions.md
      - docs/raft/storage.md
      - docs/raft/membership.md
      - docs/raft/on-the-cluster.md
      - docs/raft/testing.md
      - docs/raft/how-it-works.md
  - Journal:
      - docs/journal/README.md
      - docs/journal/views.md
      - docs/journal/projections.md
      - docs/journal/migration.md
      - docs/journal/stored-data.md
      - docs/journal/erasure.md
      - docs/journal/export.md
  - Operations:
      - docs/operations/deployment.md
      - docs/operations/security.md
      - docs/operations/monitoring.md
      - docs/operations/backup.md
      - docs/operations/disaster-recovery.md
      - docs/operations/upgrades.md
      - docs/operations/failures.md
  - Reference:
      - docs/reference/dependencies.md
      - docs/reference/configuration.md
      - docs/reference/command-line.md
      - Javadoc: api/index.html
      - docs/glossary.md
      - CHANGELOG.md
      - SECURITY.md
      - THIRD-PARTY.md
  - Contributing:
      - Build and test: CONTRIBUTING.md
      - docs/internals/architecture.md
      - docs/internals/decisions.md
      - docs/internals/simulation.md
      - docs/internals/evidence.md
      - bench/README.md
      - integration/README.md
      - docs/internals/releasing.md
