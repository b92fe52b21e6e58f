# Grades a class's repositories in parallel parts, then merges the results.
# Needs two secrets: CLASS_TOKEN, a token that can read the students' repositories, and SEED_KEY, any secret string.
# For a gradebook, commit a roster with the usernames in an added `GitHub` column, and set ROSTER below. Then download the results,
# and merge them into your own with a fresh export, as the book's page "Grade a class" shows.
name: Grade
on:
  workflow_dispatch:
    inputs:
      lab:
        description: An assignment from the course file, or a lab
        default: week-1
      stages:
        description: For a lab, the stages that count, such as `1-3`. Leave it empty to count them all
      prefix:
        description: The prefix of the students' repository names, such as `lock-` for `lock-ann`
        required: true
      deadline:
        description: The last push before this time counts. Include the time zone, as in `2027-03-01 23:59:59 -0500`
        required: true
permissions:
  contents: read
env:
  PARTS: 4
  ROSTER: "" # such as class.csv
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
      - name: Install the course's Rust
        run: |
          [ -f rust-toolchain.toml ] || [ -f rust-toolchain ] || { echo "This course hasn't recorded its version of Rust. Run 'cargo lab course rust VERSION', and commit rust-toolchain.toml."; exit 2; }
          rustup toolchain install
      - name: Install the sandbox
        run: |
          sudo apt-get update -qq
          sudo apt-get install -y -qq bubblewrap
          # By default, Ubuntu 24.04 doesn't let ordinary users create a sandbox.
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - name: Fetch what was handed in
        env:
          GH_TOKEN: ${{ secrets.CLASS_TOKEN }}
          PREFIX: ${{ inputs.prefix }}
          DEADLINE: ${{ inputs.deadline }}
        run: |
          [[ $DEADLINE =~ :[0-9]{2}\ ?(Z|UTC|[+-][0-9]{2}:?[0-9]{2})$ ]] || { echo "The deadline needs a time and a time zone, as in 2027-03-01 23:59:59 -0500."; exit 2; }
          deadline=$(date --utc --date "$DEADLINE" +%FT%TZ)
          mkdir handed-in
          gh repo list "$GITHUB_REPOSITORY_OWNER" --limit 5000 --json name,pushedAt --jq '.[] | "\(.name) \(.pushedAt)"' >repositories
          while read -r name pushed; do
            [[ $name == "$PREFIX"* ]] || continue
            repository=$GITHUB_REPOSITORY_OWNER/$name dir=handed-in/${name#"$PREFIX"}
            gh repo clone "$repository" "$dir" -- --depth 1
            [[ $pushed > $deadline ]] || continue
            # Students choose their commits' dates, so we go by GitHub's record of the pushes. It lists the newest first.
            gh api --paginate --method GET "repos/$repository/activity" -f ref="$(git -C "$dir" symbolic-ref HEAD)" --jq '.[] | "\(.timestamp) \(.after)"' >pushes
            commit=$(awk -v deadline="$deadline" '$1 <= deadline && $2 !~ /^0+$/ { print $2; exit }' pushes)
            if [ -n "$commit" ]; then
              git -C "$dir" -c credential.helper='!gh auth git-credential' fetch --depth 1 origin "$commit"
              git -C "$dir" checkout --quiet "$commit"
            else
              # The row then needs a look, and its note names this file.
              rm -rf "$dir" && mkdir "$dir" && echo "$pushed" >"$dir/no-push-before-the-deadline.txt"
            fi
          done <repositories
      - name: Grade one part
        env:
          LAB: ${{ inputs.lab }}
          STAGES: ${{ inputs.stages }}
          SEED_KEY: ${{ secrets.SEED_KEY }}
          PART: ${{ matrix.part }}
        run: |
          [ -n "$SEED_KEY" ] || { echo "Add a repository secret called SEED_KEY, with any string of 8 or more characters."; exit 2; }
          printf %s "$SEED_KEY" >"$RUNNER_TEMP/seed.key"
          unset SEED_KEY
          # Exit code 1 means that a student needs a look. The results table says why.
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
      - run: rustup toolchain install
      - uses: actions/download-artifact@v8
        with:
          pattern: part-*
          # Each artifact has a directory for its part, so the layout is the same for one artifact as for several.
          merge-multiple: true
          path: parts
      - name: Merge the parts
        run: |
          cargo lab course merge parts/* --out results || [ $? -eq 1 ]
      - uses: actions/upload-artifact@v7
        with:
          name: results
          path: results
