# shellcheck shell=bash
# A part of .ci/run: runs steps, and counts and reports their results.

passed=0 failed=0 skipped=0 broken=() times=() failed_outputs=() skipped_classes=()

# Adds up what surefire reported below $1, and takes the reports away so that no run counts another's.
count_tests() {
    local report tests failures ignored class
    print_slowest "$1"
    while IFS= read -r -d '' report; do
        grep -aq '</testsuite>\|<testsuite .*/>' "$report" || { echo "unreadable report $report" >&2; return 1; }
        # The totals in a report's head leave out the tests of a parameterized class.
        read -r tests failures ignored < <(awk '
            /^  <testcase / { tests++ }
            /^    <(failure|error)[ >\/]/ && last != tests { failures++; last = tests }
            /^    <skipped[ >\/]/ { ignored++ }
            END { print tests + 0, failures + 0, ignored + 0 }' "$report")
        passed=$((passed + tests - failures - ignored))
        failed=$((failed + failures))
        skipped=$((skipped + ignored))
        if ((failures > 0)); then
            mapfile -t -O "${#broken[@]}" broken < <(failed_tests "$report")
        fi
        if ((ignored > 0)); then
            class=${report##*/TEST-}
            skipped_classes+=("${class%.xml}: $ignored of $tests")
        fi
        rm "$report"
    done < <(find "$1" -path '*/target/surefire-reports/TEST-*.xml' -print0)
    # What has not run, and planted bugs that were not where known-finds.txt says.
    find "$1" -path '*/target/surefire-reports/*-output.txt' \
        -exec grep -ahE '^([A-Za-z ]+:? )?(skipped|SKIPPED)[:,] |finds.write would remember' {} + | sort -u || true
    find "$1" -path '*/target/surefire-reports/*-output.txt' -delete
}

print_slowest() {
    find "$1" -path '*/target/surefire-reports/TEST-*.xml' -exec grep -ah -m 1 '^<testsuite ' {} + |
        sed -E 's/.* name="([^"]*)" time="([0-9,]*).*/\2 s: \1/' | tr -d , | sort -rn | sed -n '1,20s/^/slowest: /p'
}

# The seconds for which the machine's processors have worked, apart from jobs of a low priority. 0 without Linux.
processor_seconds() {
    awk -v ticks="$(getconf CLK_TCK)" '{ print int(($2 + $4 + $7 + $8) / ticks); exit }' /proc/stat 2>/dev/null || echo 0
}

# The names and messages of a report's tests that failed, or could not run.
failed_tests() {
    awk -F '"' '
        /<testcase / {
            for (i = 1; i < NF; i++) {
                if ($i ~ / name=$/) name = $(i + 1)
                if ($i ~ / classname=$/) class = $(i + 1)
            }
        }
        /<(failure|error)[ >\/]/ { print class "." name ": " substr($2, 1, 600) }' "$1" | sort -u
}

# Runs "${@:4}" under the title $1 with a budget of $2 seconds, and copies its output to the file $3. The header begins on a new line,
# since Maven may leave colour codes without one. A failure is remembered, and does not keep later steps from running.
step() {
    local title=$1 budget=$2 output=$3 start=$SECONDS status=0 pipe copier processor
    shift 3
    processor=$(processor_seconds)
    printf '\n== %s\n' "$title" | tee "$output"
    exec {pipe}> >(tee -a "$output")
    copier=$!
    "$@" >&"$pipe" 2>&1 || status=$?
    exec {pipe}>&-
    # A process that the step has left behind may keep the pipe open.
    timeout 5 tail --pid="$copier" -s 0.05 -f /dev/null || true
    times+=("$((SECONDS - start)) s, processors $(($(processor_seconds) - processor)) s: $title")
    ((SECONDS - start <= budget)) || times[-1]+="; WARNING: its budget is $budget s"
    if [[ $status != 0 ]]; then
        broken+=("$title")
        failed_outputs+=("$output")
        printf '\n== %s: FAILED with status %d after %d s\n' "$title" "$status" $((SECONDS - start))
    else
        printf '\n== %s: done in %d s\n' "$title" $((SECONDS - start))
    fi
}

# Repeats the title, the complaints and the end of a failed step. A service may keep only the end of a run's output, and
# a run of torture cannot be repeated.
repeat_failure() {
    head -n 2 "$1"
    { grep -a -m 2 -A 15 'ended by itself, status' "$1"; grep -a -m 10 'FAILED' "$1"; tail -n 25 "$1"; } | cut -c 1-600 || true
}

# Prints the times, the failures and the sum, and fails if anything has.
summarize() {
    local output
    if ((${#skipped_classes[@]} > 0)); then
        printf '== skipped: %s\n' "${skipped_classes[@]}"
    fi
    printf '== %s\n' "${times[@]}" "$SECONDS s in all"
    for output in "${failed_outputs[@]}"; do
        repeat_failure "$output"
    done
    if ((${#broken[@]} > 0)); then
        printf '== failed: %s\n' "${broken[@]}"
    fi
    # What broke without a failed test, such as a build, still has to show in the sum.
    if ((failed == 0)); then
        failed=${#broken[@]}
    fi
    echo "$passed passed, $failed failed, $skipped skipped"
    ((failed == 0))
}
