package io.synap.server.transport.resp;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.protocol.resp.RespLimits;
import io.synap.protocol.resp.RespParser;
import io.synap.server.core.tracing.RequestSpan;
import io.synap.server.transport.resp.stats.RespCommandCounters;
import io.synap.server.transport.resp.stats.RespCommandMetrics;
import io.synap.server.transport.resp.stats.SlowLog;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Times commands for INFO and the metrics, and adds the slow ones to the slow log. Confined to one event loop.
 *
 * <p>Reading the clock costs a large part of a short command's time, so consecutive commands are timed together as a
 * <em>run</em>. A run consists of fast path commands, or of small requests for one command that has Redis's
 * {@code fast} flag. If a run is slow, its last command is logged with the number of commands. All other commands are
 * timed individually.
 *
 * <p>A command that yields or blocks is recorded once, when it ends, with the sum of its time slices. The commands of a
 * transaction or script are timed individually, and their time is also a part of the enclosing command's.
 */
final class SlowCommandTimer {
    private static final int RUN_COMMANDS_MAX = 16;
    private static final int RUN_REQUEST_BYTES_MAX = 512;
    private static final int FAST_PATH = -1;

    private final RespSharedState shared;
    private final RespCommandCounters counters;
    private final RespCommandMetrics metrics;
    /** Parses the last command of a run for the log. */
    private final RespParser parser;

    /** The slow log threshold. 0 logs every command, and a negative value disables the slow log. */
    private long thresholdNanos;

    /** The start time of the current run or command, which is also the last clock reading. */
    private long startNanos;

    private boolean allowsRuns;
    private int runLength;
    /** The index of the run's command in the catalogue, or {@link #FAST_PATH}. */
    private int runCommand;

    private long lastRunRequestAddress;
    /** The address of the current request; 0 if it is timed individually. */
    private long requestAddress;

    private long inputEnd;

    /** The time that the current command took in earlier batches. */
    private long earlierSliceNanos;

    /** Null if the batch is not traced. */
    private @Nullable RequestSpan batchSpan;
    /** The number of the batch's commands that were timed individually. */
    private int timedCommands;
    /** The batch's start time, plus the time of the commands and slices that were timed individually. */
    private long shortCommandsStartNanos;

    SlowCommandTimer(
            RespSharedState shared, RespLimits limits, RespCommandCounters counters, RespCommandMetrics metrics) {
        this.counters = counters;
        this.metrics = metrics;
        this.shared = shared;
        this.parser = new RespParser(limits);
    }

    /** Starts timing a batch that begins at {@code nanos} and whose input ends at the address {@code end}. */
    void beginBatch(long nanos, long end, @Nullable RequestSpan span) {
        inputEnd = end;
        requestAddress = 0;
        thresholdNanos = shared.dynamicSettings().slowMicros() * 1000L;
        allowsRuns = thresholdNanos != 0 && shared.monitors().isEmpty();
        startNanos = nanos;
        runLength = 0;
        batchSpan = span;
        timedCommands = 0;
        shortCommandsStartNanos = nanos;
    }

    /** Ends a batch of this many commands. Those that were not timed individually share the rest of its time. */
    void endBatch(RespConnection connection, int commands) {
        long nowNanos = System.nanoTime();
        endRun(connection, nowNanos);
        metrics.recordBatch(commands, commands - timedCommands, nowNanos - shortCommandsStartNanos, batchSpan);
    }

    long lastClockReadNanos() {
        return startNanos;
    }

    /** Sets the time that the current command took in earlier batches. */
    void setEarlierSliceNanos(long nanos) {
        earlierSliceNanos = nanos;
    }

    /** Whether commands can be measured together; not if every command is logged or monitored. */
    boolean allowsRuns() {
        return allowsRuns;
    }

    /** Adds an executed command of the fast path to the run. */
    void recordFastPathCommand(RespConnection connection, long start) {
        if (runLength > 0 && runCommand != FAST_PATH) {
            endRun(connection, System.nanoTime());
        }
        runCommand = FAST_PATH;
        lastRunRequestAddress = start;
        runLength++;
    }

    /**
     * Records the address of the next request if it can be part of a run. An inline request cannot, because it cannot
     * be parsed again.
     */
    void beginRequest(RespParser parsed, long start, long end) {
        requestAddress = allowsRuns && !parsed.isInline() && end - start <= RUN_REQUEST_BYTES_MAX ? start : 0;
    }

    /** Ends the current run, at the end of a batch or before a command that is measured alone. */
    void endRun(RespConnection connection, long nowNanos) {
        if (runLength > 0 && runCommand == FAST_PATH) {
            counters.fastPathNanos += nowNanos - startNanos;
        } else if (runLength > 0) {
            counters.nanos[runCommand] += nowNanos - startNanos;
        }
        if (runLength > 0 && isSlow(nowNanos - startNanos)) {
            logRun(connection, nowNanos - startNanos);
        }
        runLength = 0;
        startNanos = nowNanos;
    }

    /** Starts timing a command of the general path; {@code command} is null if it is unknown. */
    void beginCommand(RespConnection connection, @Nullable RespCommandEntry command) {
        earlierSliceNanos = 0;
        if (command == null || !command.isFast() || connection.progress() != null) {
            requestAddress = 0;
        }
        boolean extendsRun =
                command != null && requestAddress != 0 && command.index() == runCommand && runLength < RUN_COMMANDS_MAX;
        if (runLength > 0 && !extendsRun) {
            endRun(connection, System.nanoTime());
        }
    }

    /** Adds an executed command of the general path to the run, and returns false if it does not qualify. */
    boolean tryAddToRun(RespConnection connection, RespCommandEntry command) {
        if (requestAddress == 0 || connection.blockReasons().isBlocked()) {
            return false;
        }
        runCommand = command.index();
        lastRunRequestAddress = requestAddress;
        requestAddress = 0;
        runLength++;
        return true;
    }

    /** Ends a time slice of a command that will be dispatched again. */
    void endSlice(RespConnection connection) {
        long nanos = takeSliceNanos(connection);
        SlicedCommandProgress progress = connection.progress();
        if (progress != null) {
            progress.addElapsedNanos(nanos);
        }
    }

    /**
     * Records a command that is timed individually. A suspended command is recorded when its suspension ends.
     *
     * @param resourceIndex the result of {@link RespCommandMetrics#countTimed}
     */
    void endCommand(RespConnection connection, RespCommandEntry command, RespArguments arguments, int resourceIndex) {
        long nanos = earlierSliceNanos + takeSliceNanos(connection);
        timedCommands++;
        SuspendedCommand suspension = connection.suspension();
        if (suspension != null) {
            recordAtEnd(suspension, connection, command, arguments, resourceIndex, nanos);
            return;
        }
        recordDuration(command, resourceIndex, nanos, batchSpan);
        if (isSlow(nanos) && !command.spec().hasSecrets()) {
            log(connection, nanos, SlowLog.truncateArguments(arguments));
        }
    }

    private void recordAtEnd(
            SuspendedCommand suspension,
            RespConnection connection,
            RespCommandEntry command,
            RespArguments arguments,
            int resourceIndex,
            long nanosSoFar) {
        List<byte[]> logged = command.spec().hasSecrets() ? null : SlowLog.truncateArguments(arguments);
        RequestSpan span = batchSpan;
        suspension.setTimeRecorder(suspendedNanos -> {
            long nanos = nanosSoFar + suspendedNanos;
            recordDuration(command, resourceIndex, nanos, span);
            if (logged != null) {
                log(connection, nanos, logged);
            }
        });
    }

    /** Records a command of a transaction or script. The slow log gets only the enclosing command. */
    void recordNestedCommand(RespCommandEntry command, int resourceIndex, long nanos) {
        recordDuration(command, resourceIndex, nanos, /* span= */ null);
    }

    private void recordDuration(RespCommandEntry command, int resourceIndex, long nanos, @Nullable RequestSpan span) {
        counters.nanos[command.index()] += nanos;
        metrics.recordDuration(command.index(), resourceIndex, nanos, span);
    }

    /** Returns the current command's time in this batch, and removes it from the time of the short commands. */
    private long takeSliceNanos(RespConnection connection) {
        long nowNanos = System.nanoTime();
        // If the command was expected to extend a run, no clock reading separates them, and the run gets the time.
        long nanos = runLength > 0 ? 0 : nowNanos - startNanos;
        endRun(connection, nowNanos);
        shortCommandsStartNanos += nanos;
        return nanos;
    }

    private boolean isSlow(long nanos) {
        return thresholdNanos >= 0 && nanos >= thresholdNanos;
    }

    private void logRun(RespConnection connection, long elapsedNanos) {
        parser.reset();
        List<byte[]> arguments = new ArrayList<>();
        try {
            parser.parse(lastRunRequestAddress, inputEnd);
            arguments.addAll(SlowLog.truncateArguments(parser.arguments()));
        } catch (SynapException e) {
            throw new IllegalStateException("the parser refuses a request that was executed", e);
        }
        if (runLength > 1) {
            arguments.add(SlowLog.bytes("... (the last of " + runLength + " commands timed together)"));
        }
        log(connection, elapsedNanos, arguments);
    }

    private void log(RespConnection connection, long nanos, List<byte[]> arguments) {
        RespClientState client = connection.client();
        shared.logIfSlow(nanos, arguments, client.address(), client.name());
    }
}
