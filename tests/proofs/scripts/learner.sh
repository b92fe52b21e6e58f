# shellcheck shell=bash
# Sourced by the scripts that start the workbook as a new learner would.

# A line with a stage's test results, in the output of `cargo lab --plain`.
# shellcheck disable=SC2034 # the sourcing scripts use it
results_line='^  [a-z0-9-]+ [0-9]+ .* tests?: '

# Runs `cargo lab ARGUMENT…` until it prints a line that matches PATTERN, and then stops it. Fails if it ends before that.
lab_until() { # PATTERN [ARGUMENT…]
  local output session line status=1
  # `timeout` passes our signal on to every process in its group.
  exec {output}< <(exec timeout --kill-after 60 1500 cargo lab "${@:2}" --plain --no-open --port 0 </dev/null 2>&1)
  session=$!
  # The loop ends once all of those processes have closed the pipe.
  while IFS= read -r -u "$output" line; do
    echo "$line"
    if [ $status -ne 0 ] && [[ $line =~ $1 ]]; then
      status=0
      kill "$session"
    fi
  done
  exec {output}<&-
  return $status
}

# Passes its input on, and fails if that has a warning, or tests that didn't compile. A download that cargo retried isn't our fault.
no_warnings() {
  awk '{ print; fflush() } /^warning|compiler warning| tests?: .*not built/ && !/spurious network error/ { found = 1 }
    END { if (found) print "error: the output above has a warning, or tests that were not built"; exit found }'
}
