package io.synap.server.transport.resp.stats;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.commandstats.CommandMetricLabels;
import io.synap.server.core.commandstats.CommandMetrics;
import io.synap.server.core.commandstats.KvCounters;
import io.synap.server.core.commandstats.KvLatencyTimer;
import io.synap.server.core.commandstats.KvOperationLabel;
import io.synap.server.core.commandstats.KvStatusLabel;
import io.synap.server.core.commandstats.PerResourceCounters;
import io.synap.server.core.commandstats.ResourceBatchCounters;
import io.synap.server.core.commandstats.ResourceMetricFamily;
import io.synap.server.core.commandstats.ResourceStatusLabel;
import io.synap.server.core.commandstats.StreamEventCounters;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.metrics.EventLoopCounters;
import io.synap.server.core.metrics.RequestMetricSource;
import io.synap.server.core.tracing.RequestSpan;
import io.synap.server.core.tracing.RequestTracer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the commands of one event loop of the Redis protocol. Confined to that loop.
 *
 * <p>Short commands are not timed individually. They are added to plain numbers, which {@link #recordBatch} moves to
 * the counters that a scrape reads. Any other command is counted at once by {@link #countTimed}, and gets its own time
 * from {@link #recordDuration}.
 */
public final class RespCommandMetrics {
    private final RequestTracer tracer;
    private final KvCounters counters;
    private final KvLatencyTimer timer;
    private final EventLoopCounters<RespCounterType> respCounters;
    private final ResourceBatchCounters queues;
    private final ResourceBatchCounters rooms;
    private final StreamEventCounters events;
    private final LongConsumer processingTimer;
    private final int[] calls = new int[CommandCatalogue.ALL.size()];
    private final int[] misses = new int[CommandCatalogue.ALL.size()];
    private final int[] failures = new int[CommandCatalogue.ALL.size()];
    /** The distinct catalogue indexes of the commands in this batch. */
    private final int[] batchCommandIndexes = new int[CommandCatalogue.ALL.size()];

    private int touchedCount;
    /** The native address of the queue or room name of the next counted command; 0 for none. */
    private long nameAddress;

    private int nameLength;

    public RespCommandMetrics(RespMetrics transport, CommandMetrics commands, RequestTracer tracer) {
        this.tracer = tracer;
        this.counters = commands.newKvCounters();
        this.timer = commands.newKvTimer();
        this.respCounters = transport.newCounters();
        this.queues = new ResourceBatchCounters(commands.newResourceCounters(ResourceMetricFamily.QUEUE));
        this.rooms = new ResourceBatchCounters(commands.newResourceCounters(ResourceMetricFamily.STREAM));
        this.events = commands.newEventCounters();
        this.processingTimer = commands.newProcessingTimer();
    }

    /** Returns the tracer for batches. */
    public RequestTracer tracer() {
        return tracer;
    }

    /**
     * Sets the name of the queue or room (stream) for the next counted command. The native memory must stay valid until
     * that command is counted.
     */
    public void setResourceName(long address, int length) {
        nameAddress = address;
        nameLength = length;
    }

    /** Counts the events of an encoded ROOM_APPEND that was applied. The memory is only valid during the call. */
    public void recordAppend(long operationAddress) {
        events.countAppended(operationAddress);
    }

    /** Records the time from the delivery of an event of a room to its acknowledgement. */
    public void recordProcessingTime(long millis) {
        processingTimer.accept(millis);
    }

    /** Counts a successful command, by its index in the catalogue. */
    public void recordSuccess(int commandIndex) {
        if (!recordIfQueueOrRoom(commandIndex, ResourceStatusLabel.SUCCESS)) {
            countCall(commandIndex);
        }
    }

    /** Counts a command that read a key that does not exist. */
    public void recordMiss(int commandIndex) {
        if (!recordIfQueueOrRoom(commandIndex, ResourceStatusLabel.EMPTY)) {
            countCall(commandIndex);
            misses[commandIndex]++;
        }
    }

    /** Counts a command that was answered with an error. */
    public void recordFailure(int commandIndex) {
        if (!recordIfQueueOrRoom(commandIndex, ResourceStatusLabel.ERROR)) {
            countCall(commandIndex);
            failures[commandIndex]++;
        }
    }

    /** Counts a command on a queue or a room by its name; false for other commands. */
    private boolean recordIfQueueOrRoom(int commandIndex, ResourceStatusLabel outcome) {
        CommandMetricLabels labels = CommandMetricLabels.of(commandIndex);
        ResourceMetricFamily family = labels.family();
        if (family == null) {
            return false;
        }
        ResourceBatchCounters batch = batchOf(family);
        batch.count(takeResourceIndex(batch.counters(), labels, outcome), outcome);
        return true;
    }

    private ResourceBatchCounters batchOf(ResourceMetricFamily family) {
        return family == ResourceMetricFamily.QUEUE ? queues : rooms;
    }

    /** Returns the counter index for the name from {@link #setResourceName}, and clears that name. */
    private int takeResourceIndex(
            PerResourceCounters resourceCounters, CommandMetricLabels labels, ResourceStatusLabel outcome) {
        long name = nameAddress;
        nameAddress = 0;
        boolean exists = outcome == ResourceStatusLabel.SUCCESS;
        return name == 0
                ? resourceCounters.counterIndex(labels.operation())
                : resourceCounters.counterIndex(name, nameLength, labels.operation(), exists);
    }

    /** Counts a command that is timed individually, and returns the resource index for {@link #recordDuration}. */
    public int countTimed(int commandIndex, ResourceStatusLabel outcome) {
        CommandMetricLabels labels = CommandMetricLabels.of(commandIndex);
        ResourceMetricFamily family = labels.family();
        if (family == null) {
            KvStatusLabel status = switch (outcome) {
                case SUCCESS -> KvStatusLabel.SUCCESS;
                case EMPTY -> KvStatusLabel.MISS;
                case ERROR -> KvStatusLabel.ERROR;
            };
            counters.count(labels.kv(), status, 1);
            return 0;
        }
        PerResourceCounters resourceCounters = batchOf(family).counters();
        int resourceIndex = takeResourceIndex(resourceCounters, labels, outcome);
        resourceCounters.count(resourceIndex, outcome, 1);
        return resourceIndex;
    }

    /**
     * Records the execution time of one command.
     *
     * @param resourceIndex the result of {@link #countTimed}
     * @param span null if the command is not traced
     */
    public void recordDuration(int commandIndex, int resourceIndex, long nanos, @Nullable RequestSpan span) {
        CommandMetricLabels labels = CommandMetricLabels.of(commandIndex);
        ResourceMetricFamily family = labels.family();
        if (family == null) {
            timer.record(labels.kv(), 1, nanos, span);
        } else {
            batchOf(family).counters().record(resourceIndex, 1, nanos, span);
        }
    }

    private void countCall(int commandIndex) {
        if (calls[commandIndex]++ == 0) {
            batchCommandIndexes[touchedCount++] = commandIndex;
        }
    }

    /**
     * Counts a batch: the commands of one read of a socket.
     *
     * @param shortCommands the number of those commands that were not timed individually
     * @param nanos the total time of the short commands
     * @param span null if the batch is not traced
     */
    public void recordBatch(int commands, int shortCommands, long nanos, @Nullable RequestSpan span) {
        respCounters.add(RespCounterType.COMMANDS, commands);
        if (shortCommands == 0) {
            return;
        }
        long errors = queues.endBatch(shortCommands, nanos, span) + rooms.endBatch(shortCommands, nanos, span);
        for (int i = 0; i < touchedCount; i++) {
            int index = batchCommandIndexes[i];
            KvOperationLabel label = CommandMetricLabels.of(index).kv();
            int callCount = calls[index];
            int missCount = misses[index];
            int failureCount = failures[index];
            counters.count(label, KvStatusLabel.SUCCESS, callCount - missCount - failureCount);
            counters.count(label, KvStatusLabel.MISS, missCount);
            counters.count(label, KvStatusLabel.ERROR, failureCount);
            timer.record(label, callCount, nanos * callCount / shortCommands, span);
            errors += failureCount;
            calls[index] = 0;
            misses[index] = 0;
            failures[index] = 0;
        }
        touchedCount = 0;
        respCounters.add(RespCounterType.ERRORS, errors);
    }

    /** Counts the error reply to an invalid request, an unknown command, or a command that is timed individually. */
    public void recordErrorReply() {
        respCounters.add(RespCounterType.ERRORS, 1);
    }

    public void recordBytesReceived(long bytes) {
        respCounters.add(RespCounterType.BYTES_RECEIVED, bytes);
    }

    public void recordBytesSent(long bytes) {
        respCounters.add(RespCounterType.BYTES_SENT, bytes);
    }

    public void connectionOpened() {
        respCounters.add(RespCounterType.CONNECTIONS_OPENED, 1);
    }

    public void connectionClosed() {
        respCounters.add(RespCounterType.CONNECTIONS_CLOSED, 1);
    }

    /** Counts a connection that was refused because there were too many. */
    public void connectionRejected() {
        respCounters.add(RespCounterType.CONNECTIONS_REJECTED, 1);
        LimitHitCounter.RESP_CONNECTIONS.recordHit();
    }

    /** Counts a connection that was closed because its requests or unread replies exceeded a limit. */
    public void bufferLimitExceeded() {
        respCounters.add(RespCounterType.BUFFER_LIMITS_EXCEEDED, 1);
        LimitHitCounter.RESP_BUFFERS.recordHit();
    }

    /** Counts an error reply if its code means that the server is unavailable. */
    public void recordErrorCode(ErrorCode code) {
        if (RequestMetricSource.isUnavailable(code)) {
            respCounters.add(RespCounterType.UNAVAILABLE, 1);
        }
    }

    /** Counts a connection that was closed because it sent HTTP or TLS. */
    public void wrongProtocol() {
        respCounters.add(RespCounterType.WRONG_PROTOCOLS, 1);
    }
}
