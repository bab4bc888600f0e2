package io.synap.server.transport.resp.stats;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.commandstats.CommandMetricLabels;
import io.synap.server.core.commandstats.CommandMetrics;
import io.synap.server.core.commandstats.KvCounters;
import io.synap.server.core.commandstats.KvLatencyTimer;
import io.synap.server.core.commandstats.KvOperationLabel;
import io.synap.server.core.commandstats.KvStatusLabel;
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
 * Counts the commands of one event loop of the Redis protocol. Confined to that loop. Within a batch it adds to plain
 * numbers; the counters that a scrape reads are updated once per batch.
 */
public final class RespCommandMetrics {
    private final RequestTracer tracing;
    private final KvCounters counters;
    private final KvLatencyTimer timer;
    private final EventLoopCounters<RespCounterType> resp;
    private final ResourceBatchCounters queues;
    private final ResourceBatchCounters rooms;
    private final StreamEventCounters events;
    private final LongConsumer processing;
    private final int[] done = new int[CommandCatalogue.ALL.size()];
    private final int[] missed = new int[CommandCatalogue.ALL.size()];
    private final int[] failed = new int[CommandCatalogue.ALL.size()];
    /** The commands of this batch, each once. */
    private final int[] touched = new int[CommandCatalogue.ALL.size()];

    private int touchedCount;
    /** The address of the name that the next command uses; 0 for none. */
    private long name;

    private int nameLength;

    public RespCommandMetrics(RespMetrics transport, CommandMetrics commands, RequestTracer tracing) {
        this.tracing = tracing;
        this.counters = commands.newKvCounters();
        this.timer = commands.newKvTimer();
        this.resp = transport.newCounters();
        this.queues = new ResourceBatchCounters(commands.newNamedCounters(ResourceMetricFamily.QUEUE));
        this.rooms = new ResourceBatchCounters(commands.newNamedCounters(ResourceMetricFamily.STREAM));
        this.events = commands.newEventCounters();
        this.processing = commands.newProcessingTimer();
    }

    /** Traces batches. */
    public RequestTracer tracing() {
        return tracing;
    }

    /** Sets the queue or room that the next counted command is about. The memory is only valid during the call. */
    public void about(long address, int length) {
        name = address;
        nameLength = length;
    }

    /** Counts the events of an encoded ROOM_APPEND that was applied. The memory is only valid during the call. */
    public void appended(long operation) {
        events.appended(operation);
    }

    /** Records the time from the delivery of an event of a room to its acknowledgement. */
    public void processed(long millis) {
        processing.accept(millis);
    }

    /** Counts a successful command, by its index in the catalogue. */
    public void done(int commandIndex) {
        if (!isNamed(commandIndex, ResourceStatusLabel.SUCCESS)) {
            touch(commandIndex);
        }
    }

    /** Counts a command that read a key that does not exist. */
    public void missed(int commandIndex) {
        if (!isNamed(commandIndex, ResourceStatusLabel.EMPTY)) {
            touch(commandIndex);
            missed[commandIndex]++;
        }
    }

    /** Counts a command that was answered with an error. */
    public void failed(int commandIndex) {
        if (!isNamed(commandIndex, ResourceStatusLabel.ERROR)) {
            touch(commandIndex);
            failed[commandIndex]++;
        }
    }

    /** Counts a command on a queue or a room by its name; false for other commands. */
    private boolean isNamed(int commandIndex, ResourceStatusLabel outcome) {
        CommandMetricLabels labels = CommandMetricLabels.of(commandIndex);
        ResourceMetricFamily family = labels.family();
        if (family == null) {
            return false;
        }
        ResourceBatchCounters tally = family == ResourceMetricFamily.QUEUE ? queues : rooms;
        tally.count(labels.operation(), outcome, name, nameLength, outcome == ResourceStatusLabel.SUCCESS);
        name = 0;
        return true;
    }

    private void touch(int commandIndex) {
        if (done[commandIndex]++ == 0) {
            touched[touchedCount++] = commandIndex;
        }
    }

    /**
     * Counts a batch: the commands of one read of a socket.
     *
     * @param span null if the batch is not traced
     */
    public void batch(int commands, long nanos, @Nullable RequestSpan span) {
        if (commands == 0) {
            return;
        }
        long errors = queues.batch(commands, nanos, span) + rooms.batch(commands, nanos, span);
        for (int i = 0; i < touchedCount; i++) {
            int index = touched[i];
            KvOperationLabel command = CommandMetricLabels.of(index).kv();
            int all = done[index];
            int absent = missed[index];
            int wrong = failed[index];
            counters.count(command, KvStatusLabel.SUCCESS, all - absent - wrong);
            counters.count(command, KvStatusLabel.MISS, absent);
            counters.count(command, KvStatusLabel.ERROR, wrong);
            timer.record(command, all, nanos * all / commands, span);
            errors += wrong;
            done[index] = 0;
            missed[index] = 0;
            failed[index] = 0;
        }
        touchedCount = 0;
        resp.add(RespCounterType.COMMANDS, commands);
        resp.add(RespCounterType.ERRORS, errors);
    }

    /** Counts an invalid request or an unknown command. */
    public void invalid() {
        resp.add(RespCounterType.ERRORS, 1);
    }

    public void received(long bytes) {
        resp.add(RespCounterType.BYTES_RECEIVED, bytes);
    }

    public void sent(long bytes) {
        resp.add(RespCounterType.BYTES_SENT, bytes);
    }

    public void connectionOpened() {
        resp.add(RespCounterType.CONNECTIONS_OPENED, 1);
    }

    public void connectionClosed() {
        resp.add(RespCounterType.CONNECTIONS_CLOSED, 1);
    }

    /** Counts a connection that was refused because there were too many. */
    public void connectionRejected() {
        resp.add(RespCounterType.CONNECTIONS_REJECTED, 1);
        LimitHitCounter.RESP_CONNECTIONS.reached();
    }

    /** Counts a connection that was closed because its requests or unread replies exceeded a limit. */
    public void bufferLimitExceeded() {
        resp.add(RespCounterType.BUFFER_LIMITS_EXCEEDED, 1);
        LimitHitCounter.RESP_BUFFERS.reached();
    }

    /** Counts an error reply by its code. */
    public void refused(ErrorCode code) {
        if (RequestMetricSource.isUnavailable(code)) {
            resp.add(RespCounterType.UNAVAILABLE, 1);
        }
    }

    /** Counts a connection that was closed because it sent HTTP or TLS. */
    public void wrongProtocol() {
        resp.add(RespCounterType.WRONG_PROTOCOLS, 1);
    }
}
