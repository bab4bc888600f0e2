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

/**
 * Measures commands and logs the slow ones. Confined to one event loop.
 *
 * <p>Reading the clock takes a large part of the time of a GET, so consecutive commands of the fast path are measured
 * together. If such a run is slow, its last command is logged with the number of commands. All other commands are
 * measured one by one.
 */
public final class SlowCommandTimer {
    private final RespSharedState shared;
    private final RespCommandCounters counts;
    /** Parses a command of the fast path for the log. */
    private final RespParser parser;

    private RespDynamicSettings tuning;
    private long limitNanos;
    private long since;
    private boolean allowsRuns;
    private int run;
    private long lastOfRun;

    SlowCommandTimer(RespSharedState shared, RespLimits limits, RespCommandCounters counts) {
        this.counts = counts;
        this.shared = shared;
        this.parser = new RespParser(limits);
        this.tuning = shared.tuning();
    }

    /** Starts a batch at this time. */
    void begin(long nanos) {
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

    /** Adds a command to the run. */
    void fast(long request) {
        lastOfRun = request;
        run++;
    }

    /** Ends the current run, at the end of a batch or before a command that is measured alone. */
    void endRun(RespConnection connection, long nanos, long end) {
        counts.fastNanos += run > 0 ? nanos - since : 0;
        if (run > 0 && isSlow(nanos - since)) {
            logRun(connection, nanos - since, end);
        }
        run = 0;
        since = nanos;
    }

    /** Starts a command that is measured alone. The input of the batch ends before {@code end}. */
    void beginCommand(RespConnection connection, long end) {
        if (run > 0 && limitNanos >= 0) {
            endRun(connection, System.nanoTime(), end);
        }
    }

    void endCommand(RespConnection connection, RespCommandEntry command, RespArguments arguments) {
        if (limitNanos < 0) {
            return;
        }
        long nanos = System.nanoTime();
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

    private void logRun(RespConnection connection, long nanos, long end) {
        parser.reset();
        List<byte[]> arguments = new ArrayList<>();
        try {
            parser.parse(lastOfRun, end);
            arguments.addAll(SlowLog.cut(parser.arguments()));
        } catch (SynapException malformed) {
            throw new IllegalStateException("the fast path executed a request that the parser refuses", malformed);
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
