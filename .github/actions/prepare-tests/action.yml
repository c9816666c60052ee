name: Prepare tests
description: Prepare a hosted Ubuntu runner for the test suite
runs:
  using: composite
  steps:
    - run: scripts/prepare-runner
      shell: bash
    # The runner's MySQL conflicts with MariaDB, and `make test` removes no package.
    - run: sudo apt-get purge --yes '^mysql-(server|client)' && sudo rm -rf /var/lib/mysql
      shell: bash
