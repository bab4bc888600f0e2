package io.synap.logs.analysis.verdict;

import java.util.List;

/**
 * What a line can say about a failure. {@link LineSigns} finds the phrases, in any case; {@code #} is a number other than 0.
 * The sum of the weights estimates how much a line explains. Reports that something has failed, without a reason, weigh less
 * than nothing, but mark where to look.
 */
enum FailureSign {
    /** The program says that it cannot go on. The level FATAL counts too. */
    FATAL(
            3,
            "fatal, panic, panicked, segmentation fault, segfault, core dumped, sigsegv, sigabrt, assertion failed,"
                    + " exception in thread, unhandled exception, uncaught, terminate called, oomkilled, oom-killer,"
                    + " aborting, double free, stack smashing, free invalid, malloc corrupted"),
    /** The level ERROR counts too. */
    ERROR(2, "error, errors, err, severe, exception, critical"),
    /** The name of an exception class, before its message. */
    EXCEPTION(4, ""),
    /** Makes the exception before it a wrapper. */
    CAUSED_BY(1, "caused by"),
    /** Python's link between two exceptions, which makes the next one a wrapper. */
    CHAINED(-9, "the above exception"),
    /** FAIL in capitals, a cross, a numbered item such as {@code 1)}, or the marker {@code E} of pytest. */
    FAILED_TEST(3, "not ok"),
    /** A file and a line number at the start, or the label "error:", as in the diagnostics of compilers and linters. */
    DIAGNOSTIC(1.5, ""),
    FAILURE(
            1.5,
            "fail, fails, failed, failing, failure, failures, cannot, can't, can not, could not, couldn't, unable to,"
                    + " invalid, illegal, bad, wrong, missing, requires, required, unexpected, expected, assert,"
                    + " assertion, unknown, unsupported, unrecognized, must be, should be, broken, aborted, rejected,"
                    + " crashed, problem"),
    /** A kind of failure, in the words of operating systems, compilers and package managers. */
    CAUSE(
            3,
            "no such, not found, cannot find, can't find, could not find, couldn't find, unable to find, unable to"
                    + " locate, does not exist, doesn't exist, not installed, not available, not defined, not set, not a"
                    + " directory, undefined reference, undefined symbol, undefined method, undeclared, unresolved, could"
                    + " not resolve, not be resolved, nothing provides, no match, no matching, no rule to, unmet,"
                    + " conflicts with, incompatible, syntax error, denied, not permitted, unauthorized, forbidden,"
                    + " read-only file system, refused, unreachable, connection reset, already in use, no space, disk"
                    + " full, quota exceeded, out of memory, cannot allocate, too many open, timed out, deadline exceeded,"
                    + " has exceeded, exceeded the maximum, deadlock, corrupt, corrupted, mismatch, has expired, killed,"
                    + " error 401, error 403, error 404"),
    HARMLESS(
            -3,
            "warn, warning, warnings, deprecated, deprecation, ignored, ignoring, skipped, skipping, retrying,"
                    + " checking, passed, 0 error, 0 errors, 0 failed, 0 failures, no error, no errors, no failures,"
                    + " without errors, error 0, errors 0, failed 0, failures 0, error nil, error null, error none, err"
                    + " nil, err null, non-fatal, xfail"),
    /** What a tool adds to every failure. */
    ADVICE(
            -4,
            "for more, more information, more details, for details, see above, output above, help, re-run, rerun,"
                    + " run with, try running, stack trace, full trace, complete log, please report, bug report, crash"
                    + " report, leaving directory, total time"),
    /** A count or a heading of failures, which names none. */
    SUMMARY(
            -1.5,
            "test failed, tests failed, test failure, failed test, failed tests, failed #, # failed, recipe for"
                    + " target, # errors, errors encountered, compilation failed, tests unsuccessful,"
                    + " found # error, # fixable, test run failed"),
    /** A process has ended with a failure. */
    EXIT(
            -3,
            "exit code #, exit status #, exit value #, exitcode #, exited #, exited with #, exited with code #, exited"
                    + " with status #, failed with code #, # exit status, bad exit status, non-zero exit, non-zero code,"
                    + " return code #, return code was #, exited code #, main process exited, command failed, killed by"
                    + " signal, terminated by signal"),
    /** The whole run has failed. */
    RUN_FAILED(
            -4,
            "build failed, build failure, build exited with #, build has been stopped, build has been terminated, job"
                    + " failed, job has been terminated, pipeline failed, finished failure, finished aborted, as failure"),
    BUILD_SUCCEEDED(-4, "build success, build successful, build succeeded, build exited with 0"),
    /** The result of a CI job, or of one of the many jobs of a server. */
    JOB_SUCCEEDED(-4, "job succeeded, finished success"),
    STARTING(0, "is starting, starting up, starting server, starting version, booting"),
    /** A server has started, so it has outlived earlier failures. */
    READY(
            0,
            "listening on, listening at, ready to accept, ready for connections, is ready, startup complete, serving"
                    + " on"),
    /** A server was asked to stop, so the errors that follow do not stop it. */
    STOP_REQUESTED(
            0,
            "sigterm, sigint, sigquit, shutdown request, shutdown requested, requested shutdown, graceful, gracefully");

    /** The phases in the life of a server. */
    static final List<FailureSign> PHASES = List.of(STARTING, READY, STOP_REQUESTED);

    final double weight;

    @SuppressWarnings("EnumOrdinal") // The bits exist only during an analysis.
    final int bit = 1 << ordinal();

    private final String phrases;

    FailureSign(double weight, String phrases) {
        this.weight = weight;
        this.phrases = phrases;
    }

    List<String> phrases() {
        return phrases.isEmpty() ? List.of() : List.of(phrases.split(", ", -1));
    }
}
