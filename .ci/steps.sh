# The functions with which .ci/run times its steps, and runs some of them in the background.

tools=$(mktemp -d) # Also holds programs that install.sh unpacks.
declare -A background # The name of each job, by its process group.
clean_up() {
  for job in "${!background[@]}"; do
    kill -- "-$job" 2> /dev/null || true
    cat "target/${background[$job]}.log"
  done
  printf '\n%8s %8s  %s\n' start duration step
  sort -n "$tools/times"
  echo "In all: $SECONDS s"
  rm -r "$tools"
}
touch "$tools/times"
trap clean_up EXIT

# Usage: record NAME START. The times are printed at the end, also after a failure.
record() { printf '%6d s %6d s  %s\n' "$2" $((SECONDS - $2)) "$1" | tee -a "$tools/times"; }

# Usage: step NAME PROGRAM [ARGUMENT...]
step() {
  local start=$SECONDS
  "${@:2}" || { record "$1: FAILED" "$start" && return 1; }
  record "$1" "$start"
}

# Usage: in_background NAME PROGRAM [ARGUMENT...]. The output goes to target/NAME.log, and is printed at the end.
# The tests with real nodes often wait, and a build uses one core, but those tests time out beside other load.
# So only work without timeouts runs meanwhile, and at the lowest priority.
in_background() {
  set -m # for a process group, which the trap ends
  {
    renice -n 19 -p "$BASHPID" > /dev/null # Of the shell, so that its later commands also inherit the raise at the end.
    step "$1 (background)" "${@:2}"
  } < /dev/null > "target/$1.log" 2>&1 &
  background[$!]=$1
  set +m
}

wait_for_background() {
  # Beside other load, the lowest priority gets almost no processor time. Only root may raise it again.
  renice -n 0 -g "${!background[@]}" > /dev/null 2>&1 || true
  for job in "${!background[@]}"; do
    wait "$job"
    cat "target/${background[$job]}.log"
    unset "background[$job]"
  done
}

# Builds that download the same file at once must not share its partial copy.
export MAVEN_OPTS="${MAVEN_OPTS-} -Daether.connector.resumeDownloads=false"
