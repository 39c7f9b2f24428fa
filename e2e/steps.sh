# Runs the steps of a script in parallel. The script sources this file, defines its steps with `step` and then calls
# `finish_steps`. The first step that fails stops the others; its name and its output are shown.

steps_log=target/steps
rm -rf "$steps_log"
mkdir -p "$steps_log"
declare -a step_names=()
declare -A step_of_pid=()
# Each step is a separate process group, so that it can be stopped with all its processes.
set -m
trap stop_steps EXIT

# step NAME "NEEDED..." COMMAND...: starts the command when all needed steps have passed.
step() {
    step_names+=("$1")
    run_step "$@" </dev/null &
    step_of_pid[$!]=$1
}

run_step() {
    local log=$steps_log/$1 name=$1 needed=$2 status user system
    shift 2
    for needed in $needed; do
        until [ -e "$steps_log/$needed.passed" ]; do sleep 1; done
    done
    echo "$name: started after $SECONDS s"
    local started=$SECONDS
    set +e
    (set -e; "$@") >"$log.log" 2>&1
    status=$?
    # The second line has the times of the child processes.
    times >"$log.times"
    { read -r; read -r user system; } <"$log.times"
    echo "$((SECONDS - started)) $user $system" >"$log.times"
    [ $status = 0 ] && touch "$log.passed"
    return $status
}

finish_steps() {
    local pid status name
    while [ ${#step_of_pid[@]} -gt 0 ]; do
        status=0
        wait -n -p pid "${!step_of_pid[@]}" || status=$?
        name=${step_of_pid[$pid]}
        unset "step_of_pid[$pid]"
        if [ $status != 0 ]; then
            printf '\n=== %s failed:\n' "$name"
            cat "$steps_log/$name.log"
            stop_steps
            show_times
            printf '\n%s failed; its output is above and in %s\n' "$name" "$steps_log/$name.log"
            exit 1
        fi
        echo "$name: passed after $SECONDS s"
        grep -h '^SKIPPED' "$steps_log/$name.log" || true
    done
    show_times
}

stop_steps() {
    local pid
    for pid in "${!step_of_pid[@]}"; do kill -TERM -- "-$pid" 2>/dev/null || true; done
    for pid in "${!step_of_pid[@]}"; do wait "$pid" 2>/dev/null || true; done
    step_of_pid=()
}

# Shows the duration and the processor time of each step.
show_times() {
    local name
    printf '\n%-14s %8s %12s\n' step seconds 'processor s'
    for name in "${step_names[@]}"; do
        [ -e "$steps_log/$name.times" ] || continue
        sed 's/[ms]/ /g' "$steps_log/$name.times" |
            awk -v name="$name" '{ printf "%-14s %8d %12d\n", name, $1, 60 * $2 + $3 + 60 * $4 + $5 }'
    done
    printf '%-14s %8d\n' all "$SECONDS"
}
