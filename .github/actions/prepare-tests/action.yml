name: Prepare tests
description: Prepare a hosted Ubuntu runner for the test suite
runs:
  using: composite
  steps:
    - run: scripts/prepare-runner
      shell: bash
    # The runner's MySQL conflicts with MariaDB, and `make test-ci` removes no package.
    - run: sudo apt-get purge --yes '^mysql-(server|client)' && sudo rm -rf /var/lib/mysql
      shell: bash
    # The image's package lists are as old as the image, and tests/docker downloads from them.
    - run: sudo apt-get update
      shell: bash
    - run: echo CARGO_INCREMENTAL=0 >>"$GITHUB_ENV"
      shell: bash
