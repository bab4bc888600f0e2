package io.synap.server.transport.resp;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.protocol.resp.RespLimits;
import io.synap.protocol.resp.RespParser;
import io.synap.server.transport.resp.limit.RespDynamicSettings;
import io.synap.server.transport.resp.stats.RespCommandCounters;
import io.synap.server.transport.resp.stats.SlowLog;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Measures commands and logs the slow ones. Confined to one event loop.
 *
 * <p>Reading the clock takes a large part of the time of a short command, so consecutive commands are measured together, as a run: those
 * of the fast path, or small requests for one command that Redis calls fast. If a run is slow, its last command is logged with the
 * number of commands. All other commands are measured one by one.
 */
public final class SlowCommandTimer {
    private static final int RUN_COMMANDS_MAX = 16;
    private static final int RUN_REQUEST_BYTES_MAX = 512;
    private static final int FAST_PATH = -1;

    private final RespSharedState shared;
    private final RespCommandCounters counts;
    /** Parses the last command of a run for the log. */
    private final RespParser parser;

    private RespDynamicSettings tuning;
    private long limitNanos;
    private long since;
    private boolean allowsRuns;
    private int run;
    /** The index of the run's command in the catalogue, or {@link #FAST_PATH}. */
    private int runCommand;

    private long lastOfRun;
    /** The current request; 0 if it is measured alone. */
    private long request;

    private long inputEnd;

    SlowCommandTimer(RespSharedState shared, RespLimits limits, RespCommandCounters counts) {
        this.counts = counts;
        this.shared = shared;
        this.parser = new RespParser(limits);
        this.tuning = shared.tuning();
    }

    /** Starts a batch at this time. Its input ends before an address. */
    void begin(long nanos, long end) {
        inputEnd = end;
        request = 0;
        tuning = shared.tuning();
        limitNanos = tuning.slowMicros() * 1000L;
        allowsRuns = limitNanos != 0 && shared.monitors().isEmpty();
        since = nanos;
        run = 0;
    }

    /** The last time that was read; outdated if slow commands are not logged. */
    long lastLook() {
        return since;
    }

    /** Adds the time that the current command took in earlier batches. */
    void tookBefore(long nanos) {
        since -= nanos;
    }

    /** Whether commands can be measured together; not if every command is logged or monitored. */
    boolean allowsRuns() {
        return allowsRuns;
    }

    /** Adds an executed command of the fast path to the run. */
    void fast(RespConnection connection, long start) {
        if (run > 0 && runCommand != FAST_PATH) {
            endRun(connection, System.nanoTime());
        }
        runCommand = FAST_PATH;
        lastOfRun = start;
        run++;
    }

    /** Sets the bytes of the next request. An inline request cannot be parsed again. */
    void next(RespParser parsed, long start, long end) {
        request = allowsRuns && !parsed.isInline() && end - start <= RUN_REQUEST_BYTES_MAX ? start : 0;
    }

    /** Ends the current run, at the end of a batch or before a command that is measured alone. */
    void endRun(RespConnection connection, long nanos) {
        if (run > 0 && runCommand == FAST_PATH) {
            counts.fastNanos += nanos - since;
        } else if (run > 0) {
            counts.nanos[runCommand] += nanos - since;
        }
        if (run > 0 && isSlow(nanos - since)) {
            logRun(connection, nanos - since);
        }
        run = 0;
        since = nanos;
    }

    /** Starts a command of the general path; null for an unknown one. */
    void beginCommand(RespConnection connection, @Nullable RespCommandEntry command) {
        if (command == null || !command.isBrief() || connection.progress() != null) {
            request = 0;
        }
        boolean continues = command != null && request != 0 && command.index() == runCommand && run < RUN_COMMANDS_MAX;
        if (run > 0 && !continues && limitNanos >= 0) {
            endRun(connection, System.nanoTime());
        }
    }

    void endCommand(RespConnection connection, RespCommandEntry command, RespArguments arguments) {
        if (limitNanos < 0) {
            return;
        }
        if (request != 0 && !connection.stops().any()) {
            runCommand = command.index();
            lastOfRun = request;
            request = 0;
            run++;
            return;
        }
        long nanos = System.nanoTime();
        run = 0;
        counts.nanos[command.index()] += nanos - since;
        // Suspended commands have not ended, and call {@link #ended} later.
        if (isSlow(nanos - since)
                && !command.spec().hasSecrets()
                && !connection.stops().has(RespBlockReasons.SUSPENDED)) {
            log(connection, nanos - since, SlowLog.cut(arguments));
        }
        since = nanos;
    }

    /** Reports the total time of a command that was executed in slices. */
    public void ended(RespCaller connection, long nanos, List<byte[]> arguments) {
        tuning = shared.tuning();
        limitNanos = tuning.slowMicros() * 1000L;
        if (isSlow(nanos)) {
            log(connection, nanos, arguments);
        }
    }

    private boolean isSlow(long nanos) {
        return limitNanos >= 0 && nanos >= limitNanos;
    }

    private void logRun(RespConnection connection, long nanos) {
        parser.reset();
        List<byte[]> arguments = new ArrayList<>();
        try {
            parser.parse(lastOfRun, inputEnd);
            arguments.addAll(SlowLog.cut(parser.arguments()));
        } catch (SynapException malformed) {
            throw new IllegalStateException("the parser refuses a request that was executed", malformed);
        }
        if (run > 1) {
            arguments.add(SlowLog.bytes("... (the last of " + run + " commands timed together)"));
        }
        log(connection, nanos, arguments);
    }

    private void log(RespCaller connection, long nanos, List<byte[]> arguments) {
        shared.slowLog()
                .add(
                        shared.node().clock().millis(),
                        nanos,
                        arguments,
                        connection.client().address(),
                        connection.client().name(),
                        tuning.slowEntriesMax());
    }
}
