# Grades the repositories of a class, in parts that run side by side, and puts the results together.
# Needs two secrets: CLASS_TOKEN, a token that may read the students' repositories, and SEED_KEY, any secret text.
# For a gradebook, commit a roster with a column `GitHub` for the user names, and set ROSTER and REPORT below.
name: Grade
on:
  workflow_dispatch:
    inputs:
      lab:
        description: An assignment of the course file, or a lab
        default: week-1
      stages:
        description: For a lab, the stages that count, such as `1-3`. Leave it empty for all
      prefix:
        description: How the names of the students' repositories begin, as in `lock-` for `lock-ann`
        required: true
permissions:
  contents: read
env:
  PARTS: 4
  ROSTER: "" # such as class.csv
  REPORT: "" # canvas or moodle
jobs:
  grade:
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4]
    steps:
      - name: Check that the repository is private
        env:
          VISIBILITY: ${{ github.event.repository.visibility }}
        run: |
          [ "$VISIBILITY" = private ] || { echo "Make this repository private: it has the reference solutions, and will have the grades."; exit 1; }
      - uses: actions/checkout@v7
      - name: Install the sandbox
        run: |
          sudo apt-get update -qq
          sudo apt-get install -y -qq bubblewrap
          # Ubuntu 24.04 keeps users from making a sandbox until it is told otherwise.
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - name: Fetch what was handed in
        env:
          GH_TOKEN: ${{ secrets.CLASS_TOKEN }}
          PREFIX: ${{ inputs.prefix }}
        run: |
          mkdir handed-in
          gh repo list "$GITHUB_REPOSITORY_OWNER" --limit 5000 --json name --jq '.[].name' >names
          while read -r name; do
            case $name in "$PREFIX"*) gh repo clone "$GITHUB_REPOSITORY_OWNER/$name" "handed-in/${name#"$PREFIX"}" -- --depth 1 ;; esac
          done <names
      - name: Grade one part
        env:
          LAB: ${{ inputs.lab }}
          STAGES: ${{ inputs.stages }}
          SEED_KEY: ${{ secrets.SEED_KEY }}
          PART: ${{ matrix.part }}
        run: |
          printf %s "$SEED_KEY" >"$RUNNER_TEMP/seed.key"
          unset SEED_KEY
          # 1 says that a student needs a look: the table has the reason.
          cargo lab course grade handed-in "$LAB" ${STAGES:+--stages "$STAGES"} ${ROSTER:+--roster "$ROSTER"} --shard "$PART/$PARTS" --seed-key "$RUNNER_TEMP/seed.key" --out "parts/$PART" || [ $? -eq 1 ]
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: part-${{ matrix.part }}
          path: parts
  merge:
    needs: grade
    if: always()
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          pattern: part-*
          # Each artifact has a folder for its part, so one artifact is unpacked like several.
          merge-multiple: true
          path: parts
      - name: Merge the parts
        run: |
          cargo lab course merge parts/* --out results ${REPORT:+--report "$REPORT"} || [ $? -eq 1 ]
      - uses: actions/upload-artifact@v7
        with:
          name: results
          path: results
