# Builds a checkout with Maven. Part of the launcher synap, which reads this file when it builds.
# shellcheck shell=bash
# shellcheck disable=SC2154 # home, program, java_home and jvm_flags are the launcher's

run_build() {
    local modules=server
    ! is_bench_built || modules+=,bench
    build again "$modules"
}

run_test() {
    load single-test
    test_one "$@"
}

run_mutate() {
    load single-test
    load mutate
    mutate "$@"
}

run_bench() {
    # With a stale build, the regression guard would pass a change that it has not measured.
    if [[ ${1:-} == guard ]] && is_built && [[ -n $(newer_source) ]]; then
        run_build
    fi
    is_built || build missing server
    is_bench_built || build missing bench
    choose_jvm_flags
    jvm_flags+=(-Xmx512m) # a load generator keeps its histograms and replies on the heap
    jvm_flags+=(-XX:MaxDirectMemorySize=512m) # an open loop keeps up to 256 MB of requests that a server has not read
    run "$bench_jar" io.synap.bench.BenchMain "$@"
}

run_package() {
    if ! is_built || [[ -n $(newer_source) ]]; then
        build again server standalone # the Debian package trains its own cache for cluster members
    fi
    load package
    make_packages "$@"
}

# Builds modules $2; with $1 missing only what is not built yet. If the server is among them, it makes the start-up caches:
# at once, with $3 later in the background, with $3 standalone all but that of cluster members, with $3 never not at all.
# A lock serializes concurrent builds.
build() {
    [[ -w $home && (! -e $home/target || -w $home/target) ]] ||
        fail "no permission to build in $home; build as its owner, or in a copy."
    mkdir -p "$home/target"
    (
        if command -v flock >/dev/null; then
            flock 9
        elif command -v perl >/dev/null; then # macOS has no flock
            perl -MFcntl=:flock -e 'flock(STDOUT, LOCK_EX) or die "the build cannot be locked: $!\n"' >&9
        fi
        if [[ $1 == missing ]]; then
            case $2 in
                server) ! is_built || return 0 ;;
                bench) ! is_bench_built || return 0 ;;
            esac
        fi
        run_maven "$2"
        [[ $2 == server* && ${SYNAP_AOT:-on} != off && ${3:-} != never ]] || return 0
        load start-up-cache
        # The trial servers get SYNAP_JAVA_OPTS too, which may name a port or a file.
        if [[ ${3:-} == later && -z ${SYNAP_JAVA_OPTS:-} ]]; then
            note "the start-up caches for later starts are made in the background"
            # It inherits the lock, so the next build waits for it. In a process group of its own it outlives Ctrl-C.
            set -m
            nice bash "$home/synap" aot </dev/null >"$home/target/start-up-caches.log" 2>&1 &
        elif [[ -n ${3:-} ]]; then
            note "making the start-up caches; ./synap aot --cluster adds the one for cluster members …"
            make_server_and_command_caches || continue_without_caches
        else
            note "making the start-up caches …"
            make_start_up_caches || continue_without_caches
        fi
    ) 9>"$home/target/build.lock"
}

run_maven() {
    note "building with Maven; the first time it downloads libraries and takes a minute or more …"
    # This build compiles no tests, and after it ./synap test cannot tell what has changed.
    load single-test
    delete_stale_classes
    maven -pl "$1" -am -Dmaven.test.skip -Dmaven.source.skip -Dmaven.javadoc.skip package 2>&1 | show_progress ||
        fail "the build failed; its errors are above."
    is_built || fail "Maven succeeded, but $server_jar is missing."
    # The launcher takes this jar's time for that of the build, but Maven keeps the jar if only other modules have changed.
    [[ $1 != server* || -z $(newer_source) ]] || touch "$server_jar"
}

maven() (
    command -v mvn >/dev/null || fail "Maven is required to build Synap." \
        "Install Maven 3.10 or later: brew install maven, sdk install maven, or see https://maven.apache.org/install.html."
    # Maven must run on this JDK, and not on the stub of macOS. The build refuses a JDK of another version.
    if [[ -x $java_home/bin/javac ]]; then
        export JAVA_HOME=$java_home
        export MAVEN_OPTS="--sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED ${MAVEN_OPTS:-}"
    fi
    cd "$home" && mvn -P'!ci,!micro' "$@"
)

# Filters Maven's output down to module names and problems.
show_progress() {
    local line name
    while IFS= read -r line; do
        line=${line//$'\e[0m'/}
        name=${line#'[INFO] Building '}
        case $line in
            '[INFO] Building '*' ['*/*']') note "  [${name##*[} ${name%%  *}" ;;
            '[INFO]'* | '[WARNING]'* | '') ;;
            *) printf '%s\n' "$line" >&2 ;;
        esac
    done
}
