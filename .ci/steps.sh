# shellcheck shell=bash
# The functions that .ci/run and scripts/release-check share. A step is a function named step_NAME. The scripts source
# this file in the root of the repository.

script=${script:?set it to the path of the calling script}
bin=$(go env GOPATH)/bin
export PATH="$PATH:$bin"
# A release that is missing from the clone then fails its tests, which would otherwise be skipped.
export CI=true
export PX_SYSTEM=1
work=$(mktemp -d)
lanes=()
trap 'stop_lanes; rm -rf "$work"' EXIT
touch "$work/summary" "$work/tests"

# SQLite is translated C that keeps its data outside Go's heap, where the detector finds nothing. Instrumenting it would
# only slow the tests.
# shellcheck disable=SC2034 # used by the calling scripts
race_flags=(-race -gcflags=all=-dwarf=false '-gcflags=modernc.org/sqlite/lib=-race=false -dwarf=false')

# require_steps NAME... exits with the script's opening comment as usage unless every name is a step.
require_steps() {
  local name
  for name; do
    if ! declare -F "step_$name" >/dev/null; then
      echo "unknown step: $name" >&2
      sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "$script" >&2
      exit 2
    fi
  done
}

# run_steps NAME... runs the steps in turn, also after a failure, and records their results.
run_steps() {
  local name began result
  for name; do
    echo "== $name (at $((SECONDS / 60)) min)"
    began=$SECONDS
    # In a condition, or before ||, the shell would ignore set -e inside the step.
    set +e
    (
      set -e
      "step_$name"
    )
    case $? in
    0) result=ok ;;
    *) result=FAILED ;;
    esac
    set -e
    if [ $result = ok ] && [ -e "$work/skipped-$name" ]; then
      result="skipped: $(cat "$work/skipped-$name")"
    fi
    printf '%-12s %3d:%02d  %s\n' "$name" $(((SECONDS - began) / 60)) $(((SECONDS - began) % 60)) "$result" >>"$work/summary"
  done
}

# skip_step REASON ends the current step, which the summary reports as skipped.
skip_step() {
  echo "$1" | tee "$work/skipped-$name"
  exit 0
}

# start_lane NICENESS NAME... runs the steps in the background. wait_for_lanes prints their output.
start_lane() {
  local niceness=$1
  shift
  # Job control gives the lane a process group for stop_lanes, and keeps SIGINT from being ignored in its tests.
  set -m
  {
    sh -c 'renice "$0" "$PPID"' "$niceness" >/dev/null || true
    run_steps "$@"
  } </dev/null >"$work/lane-${#lanes[@]}" 2>&1 &
  set +m
  lanes+=($!)
}

wait_for_lanes() {
  local i
  for i in "${!lanes[@]}"; do
    wait "${lanes[i]}" || echo "a background lane FAILED" >>"$work/summary"
    cat "$work/lane-$i"
  done
  lanes=()
}

stop_lanes() {
  local i
  for i in "${!lanes[@]}"; do
    kill -- "-${lanes[i]}" 2>/dev/null || true
  done
}

# summarize FLAG... prints the skipped and the failed tests and the result of each step, and exits with status 1 if a step
# failed. The flags are those of testreport.
summarize() {
  if [ -s "$work/tests" ]; then
    go run ./cmd/test/testreport -skipped "$work/tests" "$@" || echo "the check of skipped tests FAILED" >>"$work/summary"
    go run ./cmd/test/testreport -failed "$work/tests"
  fi
  echo "== summary (after $((SECONDS / 60)) min)"
  cat "$work/summary"
  ! grep -q FAILED "$work/summary"
}

# go_test ARGUMENT... is go test, and records which tests were skipped. The variable verbose enables -v.
# The lint step runs go vet.
go_test() {
  go test -vet=off -json "$@" | go run ./cmd/test/testreport -record "$work/tests" ${verbose:+-v}
}

# packages_with PATTERN prints the packages whose tests have a line that matches.
packages_with() {
  git grep --untracked -lE "$1" -- '*_test.go' | sed 's|^|./|; s|/[^/]*$||' | sort -u
}

# go_test_named PREFIX ARGUMENT... runs the tests whose names start with the prefix. It selects the packages that have
# such a test, because ./... would link a test binary for every package. The variable except names a package to omit.
go_test_named() {
  local prefix=$1 packages
  shift
  packages=$(packages_with "^func $prefix" | grep -vxF "${except-}")
  # shellcheck disable=SC2086 # one argument for each package
  go_test -run "^$prefix" "$@" $packages
}

# extended_patterns GROUPS prints the patterns of .ci/extended.txt, one per line. GROUPS are separated by |.
extended_patterns() {
  sed -nE "s/^($1) +//p" .ci/extended.txt
}

# extended_tests GROUPS prints those patterns as one regular expression, to be matched at the start of a test's name.
extended_tests() {
  printf '(%s)\\b' "$(extended_patterns "$1" | paste -sd'|' -)"
}

# extended_packages prints the import paths of the group "package".
extended_packages() {
  go list ./... | grep -xE "$(go list -m)/$(extended_tests package)"
}

# install_tool PACKAGE VERSION installs a Go program, unless that version is installed.
install_tool() {
  if ! go version -m "$bin/${1##*/}" 2>/dev/null | grep -F "$2" >/dev/null; then
    GOBIN=$bin go install "$1@$2"
  fi
}
