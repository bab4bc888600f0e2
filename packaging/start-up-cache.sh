# The start-up caches. Part of the launcher synap, which reads this file when it makes them.
# shellcheck shell=bash
# shellcheck disable=SC2154 # home, program, java_home, memory_mib and jvm_flags are the launcher's

# The trial cluster has five JVMs, which take about 1 GB.
cluster_training_mib_min=1536
# After this time, the training of a cache that is not required repeats no failed step.
cluster_retry_seconds_max=300

# A cache is an optimization, so its absence is a warning with the text $1. A release sets SYNAP_AOT=required.
continue_without_caches() {
    [[ ${SYNAP_AOT:-on} != required ]] || fail "SYNAP_AOT=required, but a start-up cache is missing"
    note "${1:-continuing without start-up caches}"
}

# Makes all caches. A server can use its cache while that of cluster members is still being trained, or if that fails.
make_start_up_caches() {
    [[ ${SYNAP_AOT:-on} != off ]] || return 0
    make_server_and_command_caches || return 1
    find_resources
    # Training in the background shares the machine with the command that started it.
    local available_mib=$memory_mib
    if [[ -r /proc/meminfo && $(</proc/meminfo) =~ MemAvailable:\ *([0-9]+) ]]; then
        available_mib=$((BASH_REMATCH[1] >> 10))
    fi
    if ((memory_mib < cluster_training_mib_min || available_mib < cluster_training_mib_min)); then
        continue_without_caches \
            "no cache for cluster members was made, because its training needs $cluster_training_mib_min MB of available memory"
    else
        make_cluster_cache || continue_without_caches "cluster members start without their cache; ${0##*/} aot --cluster tries again"
    fi
}

# Two trial servers on temporary data: the first fills it, the second recovers it, is used a little and stopped;
# the JVM then writes what the second one loaded, linked and learnt about its own hot code. With the cache a start
# takes half the time, and loading data is compiled early. A third serves commands, whose program gets a cache of its own.
make_server_and_command_caches() (
    cache=$program/synap.aot commands=$program/synap-commands.aot status=0
    [[ -w $program ]] || fail "no permission to write the start-up caches into $program"
    choose_jvm_flags
    # A cache's date does not show an upgrade: unpacked jars keep the date of their build, and a JDK can change in place.
    rm -f "$cache" "$commands" "$program/synap-cluster.aot"
    # Removes the leftovers of an interrupted run.
    find "$program" -maxdepth 1 -name '*.aot.[0-9]*' -mmin +30 -delete
    folder=$(mktemp -d) || return 1
    trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$folder" "$cache.$$"* "$commands.$$"*' EXIT
    : >"$folder/began"
    trial "$folder" fill &&
        trial "$folder" exercise_under_load -XX:AOTCacheOutput="$cache.$$" &&
        trial "$folder" exercise_commands || status=1
    [[ -s $cache.$$ && -s $commands.$$ ]] || status=1
    if [[ $server_jar -nt $folder/began ]]; then
        note "no start-up cache was made, because the build has changed meanwhile"
        status=1
    elif ((status != 0)); then
        note "no start-up cache could be made; the trial server said:"
        grep -vE '^(Launching child|Picked up|Reading AOT|AOTCache|Removed temporary)' "$folder/out" | tail -n 5 >&2 || true
    else
        # A program may start at any time, so it must find a whole cache or none.
        name_jdk
        printf '%s\n' "$jdk_name" | tee "$cache.jdk" >"$commands.jdk"
        mv "$cache.$$" "$cache"
        mv "$commands.$$" "$commands"
    fi
    return "$status"
)

# Runs a server that waits for no fsync on folder $1, with further JVM options from $3 on; does $2 with its ports, of
# HTTP and of the Redis protocol; stops it.
trial() {
    local folder=$1 work=$2 pid ready status=0
    shift 2
    : >"$folder/out"
    # One value of each form, so that the training covers the YAML parser.
    printf 'http:\n  port: 0\n  allowed_origins: [loopback] # the default\n' >"$folder/config.yml"
    (
        options=${SYNAP_JAVA_OPTS:-}
        unset "${!SYNAP_@}"
        # shellcheck disable=SC2086
        exec "$java_home/bin/java" "${jvm_flags[@]}" $options "$@" -cp "$server_jar" io.synap.server.SynapMain server \
            --config "$folder/config.yml" --data "$folder/data" --http-port 0 --resp-port 0 --set replication.port=0 \
            --set persistence.fsync=os
    ) >"$folder/out" 2>&1 9>&- &
    pid=$!
    wait_until 180 ready_or_gone "$folder/out" "$pid" || true
    if ready=$(grep '^ready' "$folder/out") && [[ $ready =~ http=[^\ ]*:([0-9]+)\ resp=[^\ ]*:([0-9]+) ]]; then
        "$work" "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}" >/dev/null 2>&1 || status=1
    else
        status=1
    fi
    kill -TERM "$pid" 2>/dev/null || true
    wait_until 180 gone "$pid" || kill -KILL "$pid" 2>/dev/null || true
    wait "$pid" 2>/dev/null || true
    return "$status"
}

ready_or_gone() { grep -q '^ready' "$1" || gone "$2"; }
gone() { ! kill -0 "$1" 2>/dev/null; }

# Tries a command ten times a second, for at most $1 seconds.
wait_until() {
    local tries=$(($1 * 10))
    shift
    until "$@"; do
        ((tries-- > 0)) || return 1
        sleep 0.1
    done
}

# Stores enough for the next start to have a snapshot and a log to learn loading from. Every command must succeed:
# a cache from an empty start would work, but load slowly.
fill() {
    (
        exec 3<>"/dev/tcp/127.0.0.1/$2"
        { (($(grep -c '^+OK') == 100002)); } <&3 &
        local reader=$! value
        value=$(printf '%064d' 0)
        {
            seq -f "SET key:%012.0f $value" 1 90000
            printf 'SAVE\n'
            seq -f "SET key:%012.0f $value" 90001 100000
            printf 'QUIT\n'
        } >&3
        wait_until 180 gone "$reader" || kill "$reader"
        wait "$reader"
    )
}

# Sends the common requests over RESP and HTTP, events and messages so often that their code is known to be hot;
# failures are ignored.
exercise() {
    local http=$1 resp=$2 round
    exercise_rooms_and_queues "$resp" || true
    (
        exec 3<>"/dev/tcp/127.0.0.1/$resp"
        printf 'HELLO 3\r\n' >&3
        for ((round = 0; round < 200; round++)); do
            printf 'PING\r\nSET key:%d value EX 100\r\nGET key:%d\r\nMGET key:1 key:2\r\nINCR counter\r\nEXISTS key:1\r\n' \
                "$round" "$round"
            printf 'APPEND text x\r\nSTRLEN text\r\nTTL key:1\r\nEXPIRE key:1 50\r\nDEL key:%d\r\nGET none\r\nNOSUCH\r\n' "$round"
        done >&3
        printf '*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\nb\r\n*2\r\n$3\r\nGET\r\n$1\r\na\r\n' >&3
        printf 'SCAN 0\r\nINFO\r\nDBSIZE\r\nQUIT\r\n' >&3
        cat <&3 &
        local reader=$!
        wait_until 5 gone "$reader" || kill "$reader"
    ) || true
    (
        exec 3<>"/dev/tcp/127.0.0.1/$http"
        request() { # method, path, body
            printf '%s %s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s' \
                "$1" "$2" "${#3}" "$3" >&3
        }
        for ((round = 0; round < 50; round++)); do
            request POST /api/v1/command '{"command":"kv.set","request_id":"1","payload":{"key":"k","value":"v"}}'
            request POST /api/v1/command '{"command":"kv.get","request_id":"2","payload":{"key":"k"}}'
            request PUT /api/v1/kv/k '{"value":"v"}'
            request GET /api/v1/kv/k ''
        done
        request GET /health ''
        request GET /metrics ''
        printf 'GET /info HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n' >&3
        cat <&3 &
        local reader=$!
        wait_until 5 gone "$reader" || kill "$reader"
    ) || true
}

# Without the profiles from this load, a server answers requests at a fraction of its speed for its first seconds.
exercise_under_load() {
    exercise "$@"
    generate_load "$@" 10000 ||
        : # As in a container without memory for a second JVM. A cache without these profiles still shortens the start.
}

# Sends the HTTP port $1 and the RESP port $2 the common requests, $3 on each of 20 connections.
generate_load() {
    "$java_home/bin/java" -XX:TieredStopAtLevel=1 -Xmx64m -cp "$server_jar" io.synap.server.cli.TrainingLoadMain "$@"
}

# Runs one program with commands to the server and an analysis of logs, whose cache is for all commands but the server itself.
# The cache includes a copy of picocli in a class file format that the JVM can cache.
exercise_commands() (
    picocli=$program/synap-commands.aot.jar
    rm -f "$picocli" # a command that is running keeps its copy
    "$java_home/bin/java" -XX:TieredStopAtLevel=1 -Xmx64m -cp "$server_jar" io.synap.server.cli.CacheablePicocliMain "$picocli" &&
        cd "$folder" && write_sample_logs || return 1
    # shellcheck disable=SC2086
    SYNAP_SERVER=127.0.0.1:$1 SYNAP_RESP=127.0.0.1:$2 SYNAP_TTY='' "$java_home/bin/java" "${jvm_flags[@]}" \
        ${SYNAP_JAVA_OPTS:-} -XX:AOTCacheOutput="$program/synap-commands.aot.$$" -cp "$picocli:$server_jar" \
        io.synap.server.TrainingCommandsMain <<'COMMANDS' || true
kv set trial value --ttl 60s
kv get trial
kv get trial -o json
kv mget trial none
kv mset a=1 b=2
kv keys tr*
kv incr counter
kv ttl trial
kv nosuch
kv get --nosuch
kv del trial counter a b
kv get trial
watch none --for 50ms
pubsub publish trial message
info memory
health
clients
metrics synap_kv
config get maxmemory
help
help kv get
shell
logs analyze service.log
logs analyze build.log
logs analyze service.log --baseline build.log
COMMANDS
)

# Writes the log of a service that fails after 20 minutes, and that of a failed build.
write_sample_logs() {
    local minute second
    for minute in {10..29}; do
        for second in 10 20 30 40 50; do
            printf '2026-03-01 10:%d:%d,000 INFO [main] shop.Orders - order %d of user=u%d paid in %d ms\n' \
                "$minute" "$second" "$minute$second" "$second" "$minute"
            printf '{"time":"2026-03-01T10:%d:%dZ","level":"info","msg":"GET /cart/%d 200"}\n' "$minute" "$second" "$minute"
            ((minute < 28)) || printf '2026-03-01 10:%d:%d,500 ERROR [main] shop.Orders - cannot save\n%s\n\tat %s\n' \
                "$minute" "$second" 'java.io.IOException: No space left on device' 'shop.Ledger.add(Ledger.java:7)'
        done
    done >service.log
    printf '%s\n' 'compiling '{cart,orders,users}.c 'warning: unused variable' 'Traceback (most recent call last):' \
        '  File "build.py", line 7, in main' "KeyError: 'net'" 'make: *** [all] Error 1' >build.log
}

# Prints a request as client libraries send it.
request_of() {
    local word
    printf '*%d\r\n' $#
    for word in "$@"; do
        printf '$%d\r\n%s\r\n' "${#word}" "$word"
    done
}

# Publishes 20,000 events and as many messages, and reads all of them.
exercise_rooms_and_queues() (
    body=$(printf '%0100d' 0)
    publish=$(for ((round = 0; round < 100; round++)); do
        request_of XADD trial '*' data "$body"
        request_of QPUBLISH trial "$body"
    done)
    publish+=$'\n'
    read_some=$(request_of XRANGE trial - + COUNT 100; request_of QRECEIVE trial trial COUNT 100)
    read_some+=$'\n'
    exec 3<>"/dev/tcp/127.0.0.1/$1"
    cat <&3 >/dev/null &
    reader=$!
    {
        request_of QCREATE trial
        for ((round = 0; round < 200; round++)); do
            printf '%s' "$publish"
        done
        for ((first = 1; first <= 20000; first += 100)); do
            printf '%s' "$read_some"
            # shellcheck disable=SC2046
            request_of QACK trial $(seq -f '%.0f-1' "$first" $((first + 99)))
        done
        request_of QUIT
    } >&3
    wait_until 10 gone "$reader" || kill "$reader"
)

# --- the cache of cluster members ------------------------------------------------------------------------

# Most code of a member runs once per Raft entry, so the JVM needs minutes to find it hot. Member n1 of a local cluster is
# restarted to record its profile: it recovers its data, follows, and then leads.
make_cluster_cache() (
    [[ ${SYNAP_AOT:-on} != off ]] || return 0
    [[ -w $program ]] || fail "no permission to write the start-up caches into $program"
    note "training the cache for cluster members on a local cluster, which takes a minute or two …"
    choose_jvm_flags
    exec 9>&- # the trial members must not inherit the build lock
    folder=$(mktemp -d) || return 1
    cache=$program/synap-cluster.aot cluster='' member=''
    trap 'kill $cluster $member 2>/dev/null || true; wait; rm -rf "$folder" "$cache.$$"*' EXIT
    touch "$folder"/{began,out,cluster}
    # shellcheck disable=SC2206 # options are words
    java=("$java_home/bin/java" "${jvm_flags[@]}" ${SYNAP_JAVA_OPTS:-} -cp "$server_jar")
    retry_until=$((SECONDS + cluster_retry_seconds_max))
    [[ ${SYNAP_AOT:-on} != required ]] || retry_until=''
    unset "${!SYNAP_@}"
    if ! train_member; then
        tail -qn 5 "$folder"/{cluster,out} >&2
        fail "no cache for cluster members could be made; the last output of the trial cluster is above"
    fi
    [[ ! $server_jar -nt $folder/began ]] || fail "no start-up cache was made, because the build has changed meanwhile"
    name_jdk
    printf '%s\n' "$jdk_name" >"$cache.jdk"
    mv "$cache.$$" "$cache"
)

# Sets cluster and member to the ids of its running processes.
train_member() {
    local first http resp settings=(--http-port 0 --resp-port 0 --set memory.max=64mb)
    "${java[@]}" -XX:TieredStopAtLevel=1 io.synap.server.SynapMain cluster local --data "$folder" --restart-after 1h \
        "${settings[@]}" >"$folder/cluster" 2>&1 &
    cluster=$!
    wait_until 180 ready_or_gone "$folder/cluster" "$cluster" &&
        [[ $(<"$folder/cluster") =~ n1\ http=[^\ ]*\ resp=[^\ ]*:([0-9]+)\ pid=([0-9]+) ]] || return 1
    first=${BASH_REMATCH[2]}
    retry fill '' "${BASH_REMATCH[1]}" && kill "$first" && wait_until 60 gone "$first" || return 1

    # Only compiled methods get a profile. Lower thresholds save most of the entries that this would take.
    "${java[@]}" -XX:AOTCacheOutput="$cache.$$" -XX:CompileCommand=CompileThresholdScaling,{org.apache.ratis,io.synap.replication}.'*::*',0.1 \
        io.synap.server.SynapMain server --config "$folder/cluster.yml" --data "$folder/n1" "${settings[@]}" \
        --set cluster.node=n1 --set replication.secret_file="$folder/replication.secret" >"$folder/out" 2>&1 &
    member=$!
    wait_until 180 ready_or_gone "$folder/out" "$member" &&
        [[ $(grep '^ready' "$folder/out") =~ http=[^\ ]*:([0-9]+)\ resp=[^\ ]*:([0-9]+) ]] || return 1
    http=${BASH_REMATCH[1]} resp=${BASH_REMATCH[2]}
    retry train_follower "$http" "$resp" && retry train_leader "$http" "$resp" || return 1
    kill "$member" "$cluster"
    wait_until 300 gone "$member" || { kill -KILL "$member" && return 1; }
    cluster='' member=''
    [[ -s $cache.$$ ]]
}

# On a busy machine an election can interrupt any step of the training, so each has five attempts.
retry() {
    local attempt
    for attempt in 1 2 3 4 5; do
        "$@" && return 0
        note "attempt $attempt of the step $1 has failed"
        [[ -z $retry_until ]] || ((SECONDS < retry_until)) || return 1
        sleep 2
    done
    return 1
}

# $1 and $2 are the member's ports, of HTTP and of the Redis protocol. Each attempt has its own queue, whose ids begin at 1.
train_follower() {
    wait_until 60 http_succeeds "$1" GET /health/ready '' && write_entries "$2" "following-$attempt"
}

train_leader() {
    wait_until 10 http_succeeds "$1" POST /api/v1/cluster/drain '{"to":"n1"}' &&
        wait_until 60 http_succeeds "$1" PUT /api/v1/kv/k '{"value":"v"}' &&
        exercise "$1" "$2" >/dev/null &&
        generate_load "$1" "$2" 1000 &&
        write_entries "$2" "leading-$attempt"
}

# Whether port $1 answers method $2 on path $3 with body $4 with a success.
http_succeeds() (
    exec 3<>"/dev/tcp/127.0.0.1/$1" || return 1
    printf '%s %s HTTP/1.0\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s' "$2" "$3" "${#4}" "$4" >&3
    read -rt 30 _ status _ <&3 && [[ $status == 2* ]]
)

# Sends port $1 some large entries, and 1,500 small ones that each wait for the one before. $2 names a queue.
write_entries() (
    exec 3<>"/dev/tcp/127.0.0.1/$1" || return 1
    value=$(printf '%064d' 0)
    seq -f $'*3\r\n$3\r\nSET\r\n$8\r\nkey:%04.0f\r\n$64\r\n'"$value"$'\r' 1 9999 >&3 && skip_replies 9999 || return 1
    printf 'QCREATE %s\r\n' "$2" >&3 && skip_replies 1 || return 1
    for ((round = 1; round <= 300; round++)); do
        for command in "SET key:$round $value" "QPUBLISH $2 $value" "QRECEIVE $2 trial" "QACK $2 $round-1" "XADD events * data $value"; do
            printf '%s\r\n' "$command" >&3 && skip_replies 1 || return 1
        done
    done
)

# Reads $1 replies, whose values have no line breaks. Fails at an error.
skip_replies() {
    local left line
    for ((left = $1; left > 0; left--)); do
        IFS=$'\r' read -rt 60 line _ <&3 || return 1
        case $line in
            -*) note "the trial cluster answered $line" && return 1 ;;
            '$'[0-9]*) read -rt 60 _ <&3 || return 1 ;;
            '*'[0-9]*) left=$((left + ${line#?})) ;;
        esac
    done
}
