# The manual as a static site: scripts/build site. It must build with Debian 12's MkDocs 1.4 and
# Material 8.2, and with later versions.
site_name: RiftKV
site_dir: build/site
strict: true
use_directory_urls: false  # links also work without a web server

theme:
  name: material
  font: false  # the default fonts come from another host
  features:
    - navigation.sections

markdown_extensions:
  - sane_lists  # a numbered list may go on after a paragraph
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      # The same anchors as on GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

nav:
  - Index: README.md
  - What CAP says: cap.md
  - The lab in your browser: lab/index.md
  - Tutorial: tutorial.md
  - Choosing CP or AP: cp-or-ap.md
  - Guides:
      - Installing: guides/install.md
      - Teaching: guides/teach.md
      - Clients: guides/clients.md
      - Any language: guides/grpc.md
      - Redis clients: guides/redis.md
      - Testing your program: guides/test-your-program.md
      - Testing with pytest: guides/pytest.md
      - Comparing other stores: guides/other-stores.md
      - Your application on your database: guides/your-database.md
      - Running a cluster: guides/operate.md
      - Regions: guides/regions.md
      - Containers: guides/containers.md
      - Sizing: guides/sizing.md
      - Upgrading: guides/upgrade.md
  - Application reference:
      - Consistency levels: reference/consistency.md
      - cp keyspaces: reference/cp.md
      - Transactions: reference/transactions.md
      - ap keyspaces: reference/ap.md
      - Merge policies: reference/merge-policies.md
      - Errors: reference/errors.md
      - Limits: reference/limits.md
      - Command line: reference/cli.md
      - Input files: reference/files.md
      - Locks: reference/lock.md
  - Operations reference:
      - Node configuration: reference/serve.md
      - Membership: reference/membership.md
      - Security: reference/security.md
      - Backups: reference/backup.md
      - Health and metrics: reference/http.md
      - Diagnostics: reference/diagnostics.md
      - Benchmarks: reference/benchmarks.md
  - Fault injection:
      - The lab: reference/lab.md
      - Experiments: reference/experiments.md
      - Services: reference/services.md
      - Sweep, explore and shrink: reference/search.md
      - Power loss and wrong clocks: reference/machine-faults.md
      - Packets and proxies: reference/networks.md
      - Verdicts: reference/verdicts.md
      - Histories: reference/history.md
      - Isolation: reference/isolation.md
      - Fencing: reference/fencing.md
      - Recipes: reference/recipes.md
      - Local clusters: reference/control.md
  - Results:
      - Performance: results/performance.md
      - Faults: results/faults.md
      - Alerts: results/alerts.md
      - Other stores: results/stores.md
      - Published failures: results/published.md
  - Design:
      - Architecture: architecture.md
      - Names in the code: design/names.md
      - cp: design/cp.md
      - Transactions: design/transactions.md
      - ap: design/ap.md
      - ap repair: design/ap-repair.md
      - Storage: design/storage.md
      - Recovery: design/recovery.md
      - Regions: design/regions.md
      - Network: design/network.md
      - Python SDK: design/python.md
      - Redis port: design/redis.md
      - Test harness: design/harness.md
      - Testing: design/testing.md
  - Glossary: glossary.md
