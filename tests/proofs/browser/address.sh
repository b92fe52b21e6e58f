# Sourced by run.sh and explore.sh.

# address LOG PID: where a started `lab-book serve` can be visited. It says so when the book is built, which takes as long as
# the machine is slow; so what ends the waiting is that it speaks, or that it has ended.
address() {
    until grep -q '^book ' "$1"; do
        kill -0 "$2" 2>/dev/null || { echo "the book's server has ended, and never said where it is" >&2; return 1; }
        sleep 0.1
    done
    sed -n 's/^book //p' "$1"
}
