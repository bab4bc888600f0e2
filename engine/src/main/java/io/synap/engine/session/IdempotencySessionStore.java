package io.synap.engine.session;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.family.SingleWriterCounter;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.IdempotencyHeader;
import io.synap.protocol.operation.IdempotencyLimits;
import io.synap.protocol.operation.IdempotencySessionId;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.state.ShardDigestRange;
import java.util.Arrays;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of a shard. Confined to its shard's lock, except the counts.
 *
 * <p>A session numbers its requests; the operations of a request are its parts. The result of each operation is
 * remembered with number and part. A repeated operation is answered with this result, so it is executed only once. An
 * operation that changed nothing is not logged, so it is remembered only if the caller applies its {@link #noOpRecord}.
 *
 * <p>Only results that may be needed for a repeat are kept. Each request tells below which number all requests were
 * answered; {@link IdempotencyLimits} sets further limits. If nothing is known any more of a repeated request, it is
 * refused and never executed. A session ends when time is advanced past its deadline.
 */
public final class IdempotencySessionStore implements DataTypeStore {
    /** An operation's deduplication status before it runs. */
    public enum RequestStatus {
        /** It was not executed before. */
        NEW,
        /** It was executed before; its result may still be known. */
        DONE,
        /** Its number was used for an operation of another type. */
        ANOTHER,
        /** Its number is too low, so nothing is known of it, or its session is full. */
        PASSED,
        /** Its session is unknown, and the maximum number of sessions is reached. */
        TOO_MANY
    }

    /** The bytes that one batch can add to a full session: at least the header of each result. */
    private static final int BATCH_BYTES_MAX = 0x10000 * IdempotentResult.HEAD_BYTES;

    private final CopyOnWriteUnitRegistry units;
    private final SlabAllocator slab;
    private final IdempotencySessionTable table;
    private final RecordingResultSink returned = new RecordingResultSink();
    private final IdempotentResultWriter writer = new IdempotentResultWriter();
    private final IdempotentResultReader reader = new IdempotentResultReader();
    private final NoOpRecordCodec noOps = new NoOpRecordCodec();
    private final SingleWriterCounter usedBytes = new SingleWriterCounter();
    private final SingleWriterCounter count = new SingleWriterCounter();
    private final SingleWriterCounter repeats = new SingleWriterCounter();

    // Ordered by their last use.
    private @Nullable IdempotencySession earliest;
    private @Nullable IdempotencySession latest;

    // The current operation.
    private @Nullable IdempotencySession current;
    private long found;
    private boolean executed;

    public IdempotencySessionStore(Parts parts) {
        units = parts.units();
        slab = new SlabAllocator(parts.pool());
        table = new IdempotencySessionTable(parts.hashSeed());
    }

    /** The number of remembered sessions. From any thread. */
    public long count() {
        return count.get();
    }

    /** The number of retries deduplicated since the start. From any thread. */
    public long repeats() {
        return repeats.get();
    }

    /** Counts a repeated operation that was answered without {@link #answers}. */
    public void countRepeat() {
        repeats.add(1);
    }

    /** Whether a result of this request is remembered. */
    public boolean remembers(IdempotencySessionId id, long number) {
        IdempotencySession session = table.find(id.high(), id.low());
        return session != null && session.results.find(result -> IdempotentResult.number(result) == number) != 0;
    }

    /** Whether the session of an operation with IN_SESSION is remembered. */
    public boolean hasSessionOf(long operation) {
        return table.find(IdempotencyHeader.high(operation), IdempotencyHeader.low(operation)) != null;
    }

    /** Whether a request with a higher number was executed. */
    public boolean hasExecutedAfter(IdempotencySessionId id, long number) {
        IdempotencySession session = table.find(id.high(), id.low());
        return session != null && !session.isBeyond(number, Integer.MAX_VALUE);
    }

    /** Checks an operation with IN_SESSION before it, or its batch, is executed. */
    public RequestStatus requestStatus(long operation) {
        return requestStatus(operation, IdempotencyLimits.SESSION_BYTES_MAX);
    }

    private RequestStatus requestStatus(long operation, int bytesMax) {
        long high = IdempotencyHeader.high(operation);
        long low = IdempotencyHeader.low(operation);
        IdempotencySession session = latest;
        if (session == null || !session.is(high, low)) {
            session = table.find(high, low);
        }
        current = session;
        if (session == null) {
            return table.size() < IdempotencyLimits.SESSIONS_PER_SHARD_MAX ? RequestStatus.NEW : RequestStatus.TOO_MANY;
        }
        long number = IdempotencyHeader.number(operation);
        int part = IdempotencyHeader.part(operation);
        if (session.isBeyond(number, part)) {
            return RequestStatus.NEW;
        }
        if (number <= session.floor) {
            return RequestStatus.PASSED;
        }
        found = session.find(number, part);
        if (found == 0) {
            // Operations in ascending order remove old results themselves; only other operations could grow without
            // limit.
            return session.results.bytes() <= bytesMax ? RequestStatus.NEW : RequestStatus.PASSED;
        }
        return NoOpRecordCodec.answers(found, EncodedOperation.type(operation))
                ? RequestStatus.DONE
                : RequestStatus.ANOTHER;
    }

    /** Answers or refuses a repeated operation; false if the operation must be executed. It changes nothing. */
    public boolean answers(long operation, OperationOutcome outcome, OperationResultSink sink) {
        // A batch that was accepted is executed completely.
        RequestStatus status = requestStatus(operation, IdempotencyLimits.SESSION_BYTES_MAX + BATCH_BYTES_MAX);
        executed = status == RequestStatus.NEW;
        switch (status) {
            case NEW -> {
                return false;
            }
            case DONE -> {
                countRepeat();
                if (NoOpRecordCodec.isNoOp(found)) {
                    NoOpRecordCodec.replay(found, reader, outcome, sink);
                } else {
                    reader.replay(found, outcome, sink);
                }
            }
            case ANOTHER -> outcome.rejected(ErrorCode.INVALID_ARGUMENT, 0);
            case PASSED -> outcome.rejected(ErrorCode.SESSION_NUMBER_PASSED, 0);
            case TOO_MANY -> outcome.rejected(ErrorCode.TOO_MANY_SESSIONS, 0);
        }
        return true;
    }

    /** Wraps the sink to record what the operation returns, for {@link #remember}. */
    public OperationResultSink recording(long operation, OperationResultSink sink) {
        return returned.begin(EncodedOperation.type(operation), sink);
    }

    /** Remembers the result of an operation that was just executed, directly after {@link #answers}. */
    public void remember(long operation, long sequence, long now, OperationOutcome outcome) {
        long number = IdempotencyHeader.number(operation);
        int part = IdempotencyHeader.part(operation);
        IdempotencySession session = current;
        if (session == null) {
            session = new IdempotencySession(IdempotencyHeader.high(operation), IdempotencyHeader.low(operation), slab);
            add(session);
        } else {
            units.beforeChange(session);
            unlink(session);
        }
        long before = session.usedBytes();
        session.lastMillis = now;
        session.lastSequence = sequence;
        link(session);
        session.executes(number, part, IdempotencyHeader.answeredBelow(operation));
        writer.collect(outcome, returned);
        if (!session.evictUntilFits(writer.length(), number)) {
            writer.forget();
        }
        writer.write(session.results.append(writer.length()), EncodedOperation.type(operation), number, part, outcome);
        usedBytes.add(session.usedBytes() - before);
    }

    /** Whether a no-op is remembered under the number and the part of an operation with IN_SESSION. */
    public boolean remembersNoOp(long operation) {
        RequestStatus status = requestStatus(operation);
        return (status == RequestStatus.DONE || status == RequestStatus.ANOTHER) && NoOpRecordCodec.isNoOp(found);
    }

    /**
     * The operation that remembers the outcome of the last operation, which had IN_SESSION. It is valid until the next record.
     *
     * @return 0 if the last operation changed something, or if its session answered it
     */
    public long noOpRecord(long operation, OperationOutcome outcome) {
        if (!executed || outcome.applied()) {
            return 0;
        }
        writer.collect(outcome, returned);
        return noOps.encode(operation, EncodedOperation.type(operation), outcome, writer);
    }

    /** As {@link #noOpRecord}, for an operation that was not executed. The record answers an operation of any type. */
    public long refusalRecord(long operation, OperationOutcome outcome) {
        writer.collect(outcome, returned.begin(NoOpRecordCodec.ANY_TYPE, OperationResultSink.NONE));
        return noOps.encode(operation, NoOpRecordCodec.ANY_TYPE, outcome, writer);
    }

    private void add(IdempotencySession session) {
        table.add(session);
        units.add(session);
        count.add(1);
        usedBytes.add(session.usedBytes());
    }

    private void link(IdempotencySession session) {
        IdempotencySession last = latest;
        session.earlier = last;
        session.later = null;
        if (last == null) {
            earliest = session;
        } else {
            last.later = session;
        }
        latest = session;
    }

    private void unlink(IdempotencySession session) {
        IdempotencySession before = session.earlier;
        IdempotencySession behind = session.later;
        if (before == null) {
            earliest = behind;
        } else {
            before.later = behind;
        }
        if (behind == null) {
            latest = before;
        } else {
            behind.earlier = before;
        }
    }

    /** The only operation is REMEMBER. It returns itself, so that its reply becomes its result. */
    @Override
    public void execute(long operation, long sequence, long now, OperationOutcome outcome, OperationResultSink sink) {
        outcome.applied(0);
        outcome.number(EncodedOperation.argument(operation));
        sink.value(operation);
    }

    @Override
    public long nextDeadline() {
        IdempotencySession first = earliest;
        return first == null ? Long.MAX_VALUE : first.lastMillis + IdempotencyLimits.IDLE_MILLIS;
    }

    @Override
    public long advance(long most, long sequence, long now) {
        long done = 0;
        while (done < most && nextDeadline() <= now) {
            IdempotencySession first = earliest;
            if (first == null) {
                break;
            }
            units.beforeChange(first);
            units.remove(first);
            unlink(first);
            table.remove(first);
            count.add(-1);
            usedBytes.add(-first.usedBytes());
            first.results.clear();
            done++;
        }
        return done;
    }

    @Override
    public void restore(long item, int length) {
        byte[] id = RawMemory.toArray(EncodedOperation.key(item), EncodedOperation.keyLength(item));
        if (id.length != IdempotencySessionId.BYTES) {
            throw new IllegalStateException("an item of sessions is wrong: an id has " + id.length + " bytes");
        }
        IdempotencySession session = IdempotencySession.read(id, new OperationBodyReader().of(item), slab);
        if (table.find(session.high, session.low) != null) {
            throw new IllegalStateException("an item of sessions is wrong: one occurs twice");
        }
        add(session);
    }

    /** Sorts the sessions, because items arrive in any order. Each operation was the last one of only one session. */
    @Override
    public void restoreEnd() {
        IdempotencySession[] all = table.all();
        Arrays.sort(all, Comparator.comparingLong(session -> session.lastSequence));
        earliest = null;
        latest = null;
        for (IdempotencySession session : all) {
            link(session);
        }
    }

    @Override
    public long usedBytes() {
        return usedBytes.get();
    }

    @Override
    public boolean reclaimMemory() {
        return false;
    }

    @Override
    public long digest(ShardDigestRange sample) {
        long digest = table.size();
        for (IdempotencySession session = earliest; session != null; session = session.later) {
            digest = sample.has(session.low) ? session.digest(digest) : digest;
        }
        return digest;
    }

    @Override
    public void reset() {
        table.clear();
        earliest = null;
        latest = null;
        current = null;
        var _ = slab.takeAll().freePages(Integer.MAX_VALUE);
        usedBytes.reset();
        count.reset();
    }
}
