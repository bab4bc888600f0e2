# Runs one test class. Part of the launcher synap, which reads this file when it tests or builds.
# shellcheck shell=bash
# shellcheck disable=SC2154 # home is the launcher's

# $1 is NAME, package/NAME or NAME#method, of any tier, or several with commas; the other arguments are Maven's.
test_one() {
    [[ ${1:-} == [A-Za-z]* ]] || fail "usage: ./synap test NAME[#METHOD] [MAVEN OPTIONS], such as: ./synap test HashSlotsTest"
    local names=$1 name class found modules='' phase=test surefire=none failsafe=none status=0
    shift
    cd "$home" || exit
    for name in ${names//,/ }; do
        class=${name%%#*}
        class=${class//.//}
        found=$(sources | sed -n "s,/src/test/java/\(.*/\)\{0\,1\}$class\.java\$,,p" | paste -sd, -)
        [[ -n $found ]] || fail "there is no test class $class"
        modules+=,$found
        case $class in
            *IT) phase=verify failsafe+=,$name ;;
            *) surefire+=,$name ;;
        esac
    done

    delete_stale_classes
    rm -rf {.,docs,extensions,integrations,tests}/*/target/*-reports
    maven --quiet -Pmodel,containers,integrations -pl "${modules#,}" -am -Dmaven.compiler.useIncrementalCompilation=false \
        -Dtest="$surefire" -Dit.test="$failsafe" -DexcludedGroups= -Dsurefire.failIfNoSpecifiedTests=false \
        -Dsynap.test_logs= -Dsurefire.printSummary -Dfailsafe.printSummary \
        -DforkCount=1 -Dmaven.javadoc.skip "$phase" "$@" || status=$?
    forget_compiled_files
    ((status == 0)) || exit "$status"
    summarize_tests
}

# Without this record, the next full build compiles every file again.
forget_compiled_files() { rm -f {.,docs,extensions,integrations,tests}/*/target/maven-status/*/*/*/inputFiles.lst; }

# Maven succeeds even if all tests are skipped, or if no method has the name.
summarize_tests() {
    local report count=0
    for report in {.,docs,extensions,integrations,tests}/*/target/*-reports/TEST-*.xml; do
        [[ -f $report ]] || continue
        count=$((count + $(grep -c '<testcase ' "$report" || true) - $(grep -c '<skipped' "$report" || true)))
        sed -n 's/.*<skipped.*Exception: /skipped: /p' "$report"
    done
    ((count > 0)) || fail "no test has run"
    note "$count passed"
}

sources() {
    find . \( -name target -o -name node_modules -o -name .git \) -prune -o -path '*/src/*/java/*.java' -print | cut -c 3-
}

# Maven compiles either whole modules, or only sources whose class is older or missing. The latter is not enough after a
# change of a constant or a signature, so the classes that name a changed class are compiled too.
delete_stale_classes() (
    cd "$home" && mkdir -p target || exit
    changed=()
    # The list of the last call contains the sources that were deleted since.
    sources >>target/sources.txt
    while IFS= read -r source; do
        find_compiled "$source"
        if [[ -f $compiled && ($source -nt $compiled || ! -f $source) ]]; then
            rm -f "$compiled" "${compiled%.class}"\$*.class
            source=${source##*/}
            changed+=(-e "${source%.java}")
        fi
    done < <(sort -u target/sources.txt)
    sources >target/sources.txt
    ((${#changed[@]} > 0)) || exit 0
    while IFS= read -r source; do
        find_compiled "$source"
        printf '%s\n' "$compiled"
    done < <(xargs grep -lwF "${changed[@]}" <target/sources.txt) | xargs rm -f
)

# Sets compiled to the class file of source $1.
find_compiled() {
    local folder=classes
    [[ $1 != */src/test/java/* ]] || folder=test-classes
    compiled=${1%%/src/*}/target/$folder/${1#*/src/*/java/}
    compiled=${compiled%.java}.class
}
