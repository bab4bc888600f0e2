# Installs the programs that tests need. The scripts of this folder read it, in the root of the checkout.
# shellcheck shell=bash

tools=$PWD/target/tools
export PATH=$tools/bin:$PATH:/usr/sbin

# Only on a CI runner does it ask for more rights than it has.
as_root() {
    if [[ $(id -u) == 0 ]]; then
        "$@"
    elif [[ -n ${CI:-} ]]; then
        sudo --non-interactive "$@"
    else
        echo "run this as root, then start again: $*" >&2
        return 1
    fi
}

# Installs packages of Debian. An argument is PACKAGE, or PACKAGE:PROGRAM where the names differ.
from_debian() {
    local each missing=()
    for each in "$@"; do
        command -v "${each#*:}" >/dev/null || dpkg-query --status "${each%:*}" 2>/dev/null | grep 'ok installed' >/dev/null ||
            missing+=("${each%:*}")
    done
    ((${#missing[@]} > 0)) || return 0
    as_root sh -c "apt-get update -qq; DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends ${missing[*]}" >/dev/null
    # Debian may start these at once, but the tests start their own.
    for each in "${missing[@]}"; do
        case $each in
            redis-server | prometheus | memcached | nats-server | nginx | haproxy | postgresql | supervisor)
                as_root service "$each" stop >/dev/null 2>&1 || true
                ;;
        esac
    done
}

# Installs packages of conda-forge, from $2 on, into the folder that environment is set to. Only the programs in the list $1
# come onto the PATH, because the others would hide those of the machine.
from_conda() {
    local programs=$1 each
    shift
    environment=$tools/${1%%=*}
    if [[ $(cat "$environment/packages" 2>/dev/null) != "$*" ]]; then
        command -v micromamba >/dev/null || {
            echo "install micromamba, which this script needs for: $*" >&2
            return 1
        }
        micromamba create -q -y -p "$environment" -c conda-forge "$@" >/dev/null
        echo "$*" >"$environment/packages"
    fi
    mkdir -p "$tools/bin"
    for each in $programs; do
        ln -sf "$environment/bin/$each" "$tools/bin"
    done
    hash -r
}

# Installs the packages of npm for folder $1.
from_npm() {
    [[ $1/node_modules/.package-lock.json -nt $1/package-lock.json ]] ||
        npm ci --prefix "$1" --prefer-offline --no-audit --no-fund >/dev/null
}

# The oldest Python that the client supports, with the tools that check it and build its wheel, and the libraries of its
# example and its benchmark. Debian's are too old.
install_python() {
    from_conda 'python3 mypy ruff' python=3.10 mypy=1.20.0 ruff=0.16.9 setuptools wheel pip fastapi uvicorn redis-py
}

# The oldest JDK that the Java client supports.
install_jdk17() {
    if [[ -n ${JAVA17_HOME:-} ]] || compgen -G '/usr/lib/jvm/*-17-*/bin/javac' >/dev/null; then return; fi
    from_conda '' openjdk=17
    export JAVA17_HOME=$environment/lib/jvm
}

# Prints the folder of a JDK 25 in JAVA_HOME or /usr/lib/jvm, and fails if there is none.
find_jdk() {
    local jdk
    for jdk in "${JAVA_HOME:-/nowhere}" /usr/lib/jvm/*; do
        if [[ -x $jdk/bin/javac ]] && grep -qs '^JAVA_VERSION="25[."]' "$jdk/release"; then
            echo "$jdk"
            return
        fi
    done
    return 1
}

# Debian and conda-forge have no Maven 3.10, so an older Maven fetches it from Maven Central.
install_maven() {
    local version=3.10.3
    from_debian maven:mvn
    if mvn --version | grep -E 'Apache Maven 3\.[0-9]\.' >/dev/null; then
        mkdir -p "$tools/bin"
        (cd / && mvn --quiet dependency:unpack "-Dartifact=org.apache.maven:apache-maven:$version:tar.gz:bin" \
            "-DoutputDirectory=$tools" "-DmarkersDirectory=$tools")
        ln -sf "$tools/apache-maven-$version/bin/mvn" "$tools/bin"
        hash -r
    fi
}

# Runs Maven with the options for compiling all modules in its JVM.
maven_with_javac() { MAVEN_OPTS="$maven_javac_options ${MAVEN_OPTS:-}" mvn "$@"; }
maven_javac_options='--sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED -XX:+UseSerialGC -Xms768m -XX:MetaspaceSize=256m'

# What the tests with the tag ci compare with, or use as a client.
install_peers() {
    local browsers=(chromium)
    # The console's tests prefer it. Ubuntu has no such package.
    if grep -qsx ID=debian /etc/os-release; then browsers+=(chromium-headless-shell); fi
    install_maven
    from_debian redis-server redis-tools:redis-cli memcached nats-server "${browsers[@]}" prometheus:promtool \
        python3-redis python3-celery python3-rq procps:ps gcc:cc libc6-dev libarchive-tools:bsdtar
    install_python
    from_npm tests/oidc
    install_jdk17
    from_conda mailpit mailpit=1.30.1
    # For the commands that Redis 7.0 lacks.
    from_conda valkey-server valkey-server=9.1.0
    # A source of the import. It has another name, because the comparisons need Redis 7.0.
    from_conda '' redis-server=8.8.0
    ln -sf "$environment/bin/redis-server" "$tools/bin/redis-server-8"
}
