package io.synap.server.data.job.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.queue.QueueMessageExtensionSection;
import io.synap.engine.queue.QueueMessageState;
import io.synap.extension.text.Sha256;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.Header;
import io.synap.protocol.oplog.QueueOutcomeStatus;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.job.JobOrigin;
import io.synap.server.data.job.JobProgress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Converts the runs of one job type to operations on its queue. It changes nothing. Confined to the shard's lock. */
final class LegacyJobQueue {
    private static final String ID_HEADER = "job_id";

    private final Queue queue;
    private final Bytes name;
    private final boolean hasWorkers;
    private final LegacyQueueCounters counters;
    private final ShardAccessor access;
    private final NativeByteString buffer;

    /** The messages of the runs that lack their message id, by job id. */
    private final Map<String, Long> foundMessageIds = new HashMap<>();

    /** @param hasWorkers false if the server executes the jobs itself */
    LegacyJobQueue(
            Queue queue,
            boolean hasWorkers,
            LegacyQueueCounters counters,
            ShardAccessor access,
            NativeByteString buffer) {
        this.queue = queue;
        this.name = Bytes.of(queue.name());
        this.hasWorkers = hasWorkers;
        this.counters = counters;
        this.access = access;
        this.buffer = buffer;
    }

    /** Scans the queue once for the messages of those unfinished runs that lack their message id. */
    void findMissingMessageIds(List<LegacyJobRun> runs) {
        Map<String, LegacyJobRun> wanted = runs.stream()
                .filter(run -> run.isUnfinished() && run.state().messageId() == 0)
                .collect(Collectors.toMap(LegacyJobRun::id, run -> run));
        if (wanted.isEmpty()) {
            return;
        }
        OperationResultSink sink = message -> {
            LegacyJobRun run = wanted.get(jobIdOf(message));
            // A client can have published another message with the same header.
            if (run != null && hasDigestOf(run, message)) {
                foundMessageIds.merge(run.id(), QueueMessageBlock.id(message), Math::min);
            }
        };
        var _ = queue.scanMessages(null, 0, Integer.MAX_VALUE, sink);
        var _ = queue.scanDeadLetters(0, Integer.MAX_VALUE, sink);
    }

    /** @param result the JSON text of the run's result; empty if it has none */
    List<QueueOperation> convert(LegacyJobRun run, byte[] result) {
        long messageId = foundMessageIds.getOrDefault(run.id(), run.state().messageId());
        long message = queue.find(messageId);
        // A queue that was deleted and created again uses the same ids for other messages.
        boolean isMessageOfRun = message != 0
                && !QueueMessageExtensionSection.hasKey(message)
                && (run.isExternal() || jobIdOf(message).equals(run.id()));
        if (!isMessageOfRun) {
            return List.of(outcome(run, counters.finalState(run, queue, hasWorkers, nowMillis()), result));
        }
        boolean isTrusted = !hasWorkers && hasDigestOf(run, message);
        if (isTrusted && run.is(LegacyJobRun.COMPLETED)) {
            // The server has stopped between the job's completion and its acknowledgement, and must not repeat it.
            return List.of(
                    new QueueOperation.Remove(name, /* onlyDead= */ false, List.of(messageId)),
                    outcome(run, run.state(), result));
        }
        return adoption(run, message, isTrusted, result);
    }

    private List<QueueOperation> adoption(LegacyJobRun run, long message, boolean isTrusted, byte[] result) {
        long id = QueueMessageBlock.id(message);
        QueueMessageState messageState = QueueMessageBlock.state(message);
        LegacyJobRun.State state = run.state().afterDeliveries(QueueMessageBlock.deliveriesTotal(message), nowMillis());
        long deliveredMillis = toNodeTime(state.startedMs());
        if (messageState == QueueMessageState.DEAD) {
            // The start is the time of a poll, which can have followed the end.
            deliveredMillis = Math.min(deliveredMillis, QueueMessageBlock.lastDeadLetteredMillis(message));
        }
        Bytes origin = origin(run, /* hasFinalError= */ false);
        QueueOperation adopt = new QueueOperation.Adopt(
                name, id, Bytes.utf8(run.id()), isTrusted, origin, annotation(state), deliveredMillis);
        boolean hasResultOfCurrentAttempt = result.length > 0
                && messageState == QueueMessageState.LEASED
                && state.attempts() == run.state().attempts();
        if (!hasResultOfCurrentAttempt) {
            return List.of(adopt);
        }
        QueueOperation.Receipt receipt = new QueueOperation.Receipt(id, QueueMessageBlock.deliveryNumber(message));
        return List.of(adopt, new QueueOperation.Annotate(name, receipt, annotation(state), Bytes.of(result)));
    }

    private QueueOperation outcome(LegacyJobRun run, LegacyJobRun.State state, byte[] result) {
        List<Header> headers = Stream.of(
                        header(ID_HEADER, run.id()),
                        header("correlation_id", run.correlationId()),
                        header("causation_id", run.causationId()))
                .filter(header -> header.value().length() > 0)
                .toList();
        return new QueueOperation.StoreOutcome(
                name,
                Bytes.utf8(run.id()),
                QueueOutcomeStatus.valueOf(state.status().toUpperCase(Locale.ROOT)),
                state.messageId(),
                state.attempts(),
                toNodeTime(run.createdMs()),
                toNodeTime(state.startedMs()),
                toNodeTime(state.endedMs()),
                Bytes.utf8(state.error()),
                headers,
                origin(run, /* hasFinalError= */ true),
                annotation(state),
                state.attempts() == run.state().attempts() ? Bytes.of(result) : Bytes.EMPTY);
    }

    private static Header header(String name, String value) {
        return new Header(Bytes.utf8(name), Bytes.utf8(value));
    }

    private static Bytes origin(LegacyJobRun run, boolean hasFinalError) {
        return Bytes.of(
                new JobOrigin(run.createdMs(), run.recipient(), run.schedule(), run.tickMs(), hasFinalError).encode());
    }

    private static Bytes annotation(LegacyJobRun.State state) {
        return Bytes.of(new JobProgress(state.progress(), state.note()).encode());
    }

    private long nowMillis() {
        return access.toWall(access.now());
    }

    private long toNodeTime(long wallMillis) {
        return wallMillis == 0 ? 0 : access.ofWall(wallMillis);
    }

    private boolean hasDigestOf(LegacyJobRun run, long message) {
        int length = QueueMessageBlock.payloadLength(message);
        QueueMessageBlock.copyPayload(message, 0, length, buffer.reserve(length));
        return Sha256.hex(buffer.toArray()).equals(run.digest());
    }

    /** Returns an empty string if the message lacks the header. */
    private static String jobIdOf(long message) {
        List<String> ids = new ArrayList<>();
        QueueMessageBlock.visitHeaders(message, (name, nameLength, value, valueLength) -> {
            if (text(name, nameLength).equals(ID_HEADER)) {
                ids.add(text(value, valueLength));
            }
        });
        return ids.isEmpty() ? "" : ids.getFirst();
    }

    private static String text(long address, int length) {
        return new String(RawMemory.toArray(address, length), UTF_8);
    }
}
