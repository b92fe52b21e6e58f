# Runs the jobs of tests/proofs/jobs.toml, each on a machine of its own. Learners push this file too, so little runs until the repository
# variable RUN_WORKFLOWS is `true`. "On GitHub" in tests/docs/proofs.md has the details.
name: Jobs
on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: jobs-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true
defaults:
  run:
    shell: bash
jobs:
  choose:
    if: >-
      vars.RUN_WORKFLOWS == 'true' || github.event_name == 'workflow_dispatch'
      || (github.event_name != 'schedule' && !github.event.repository.private)
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    outputs:
      names: ${{ steps.choose.outputs.names }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.event_name == 'push' }}
      - id: choose
        env:
          BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
          # A pull request from another repository is a contribution, and not a learner's own work.
          IS_MAINTAINED: >-
            ${{ vars.RUN_WORKFLOWS == 'true' || github.event_name == 'workflow_dispatch'
            || (github.event_name == 'pull_request' && github.event.pull_request.head.repo.full_name != github.repository) }}
        run: |
          if [ "$IS_MAINTAINED" != true ]; then
            # If the check finds anything else, the job `files` reports it.
            report=$(cargo lab check files) || [ $? -eq 1 ]
            if [[ $report == *"expected in a learner's copy"* ]]; then
              echo "::notice::No jobs ran, because the labs contain a learner's work. If you maintain this workbook, set RUN_WORKFLOWS."
              echo "names=[]" >>"$GITHUB_OUTPUT"
              exit
            fi
            choice=(--quick)
          elif [[ $BASE =~ ^0+$ ]]; then
            # The first push has no base.
            choice=(--quick)
          elif [ -n "$BASE" ]; then
            choice=(--since "$BASE")
          else
            choice=(--all)
          fi
          names=$(cargo jobs --names "${choice[@]}" | jq --raw-input --null-input --compact-output '[inputs]')
          echo "names=$names" | tee -a "$GITHUB_OUTPUT"
  job:
    name: ${{ matrix.name }}
    needs: choose
    if: needs.choose.outputs.names != '[]'
    runs-on: ubuntu-24.04
    # The recordings are of Debian 12's servers. An empty name means no container.
    container: ${{ matrix.name == 'recordings' && 'rust:1-bookworm' || '' }}
    # On a new machine, `updated-labs` has to repeat `update` first.
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        name: ${{ fromJSON(needs.choose.outputs.names) }}
    steps:
      # Some jobs take earlier releases from the history.
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Let the container's user work in the runner's clone
        if: job.container.id
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # Only a push saves a cache. The scheduled runs have so many jobs that they would evict the caches of the quick ones.
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.name }}
          save-if: ${{ github.event_name == 'push' }}
          # A cached program would stay at its old version when the table names a new one.
          cache-bin: false
          # Not all of `target`: the action would empty the scripts' clones there, but keep their folders.
          cache-targets: false
          cache-directories: |
            target/book
            target/debug
            target/real/debug
      - name: Allow the user namespaces that the grader's sandbox needs
        if: ${{ !job.container.id }}
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: bash .ci/run "$JOB"
        env:
          JOB: ${{ matrix.name }}
          # Without a token, github.com limits how many links lychee can check.
          GITHUB_TOKEN: ${{ matrix.name == 'outside-links' && github.token || '' }}
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v7
        with:
          name: log-${{ matrix.name }}
          path: target/jobs/*.log
  # The one check that a branch rule can require, whichever jobs were chosen.
  passed:
    needs: [choose, job]
    if: always() && needs.choose.result != 'skipped'
    runs-on: ubuntu-24.04
    steps:
      - if: needs.job.result != 'success' && needs.choose.outputs.names != '[]'
        run: exit 1
