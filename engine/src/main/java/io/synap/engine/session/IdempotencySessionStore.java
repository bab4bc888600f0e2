package io.synap.engine.session;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.family.SingleWriterCounter;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.IdempotencyHeader;
import io.synap.protocol.oplog.IdempotencyLimits;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.state.ShardDigestRange;
import java.util.Arrays;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates retried requests, by caching the results of each client session in a shard. Confined to its shard's
 * lock, except the counters.
 *
 * <p>A session numbers its requests, and the operations of a request are its parts. For an operation in a session, the
 * shard calls:
 *
 * <ol>
 *   <li>{@link #replayOrReject}, which completes a retry from the cache, so that it is not executed twice;
 *   <li>{@link #startRecording}, which captures the returned data while the operation executes;
 *   <li>{@link #cacheResult}, which stores the result under the request number and part.
 * </ol>
 *
 * <p>An operation that changed nothing is not logged, so its result is cached only if the caller applies its
 * {@link #encodeNoOpRecord}.
 *
 * <p>Each request carries the number below which the client has received all responses, and those results are
 * discarded. {@link IdempotencyLimits} sets further limits. A retry whose result was discarded is refused, never
 * executed. An idle session expires when time is advanced past its deadline.
 */
public final class IdempotencySessionStore implements DataTypeStore {
    /** An operation's deduplication status before it runs. */
    public enum RequestStatus {
        /** The operation was not executed before. */
        NEW,
        /** The operation was executed before, and its result may still be cached. */
        DONE,
        /** The request number was used for an operation of another type. */
        TYPE_MISMATCH,
        /** The request number is below the session's window, or the session is full. */
        OUT_OF_WINDOW,
        /** The session is unknown, and the shard has the maximum number of sessions. */
        TOO_MANY_SESSIONS
    }

    /** The bytes that one batch can add to a full session: a result header for each of up to 65,536 operations. */
    private static final int BATCH_BYTES_MAX = 0x10000 * IdempotentResult.HEAD_BYTES;

    private final CopyOnWriteUnitRegistry units;
    private final UndoJournal journal;
    private final SlabAllocator slab;
    private final IdempotencySessionTable table;
    private final RecordingResultSink recorder = new RecordingResultSink();
    private final IdempotentResultWriter writer = new IdempotentResultWriter();
    private final IdempotentResultReader reader = new IdempotentResultReader();
    private final NoOpRecordCodec noOps = new NoOpRecordCodec();
    private final SingleWriterCounter usedBytes = new SingleWriterCounter();
    private final SingleWriterCounter count = new SingleWriterCounter();
    private final SingleWriterCounter retries = new SingleWriterCounter();

    // The ends of the list of sessions, ordered by last use.
    private @Nullable IdempotencySession leastRecentlyUsed;
    private @Nullable IdempotencySession mostRecentlyUsed;

    // The session that the last status check found; null if it does not exist yet.
    private @Nullable IdempotencySession currentSession;

    /** The address of the result that the last status check found; valid only for DONE and TYPE_MISMATCH. */
    private long cachedResult;

    /** Set by {@link #replayOrReject}: true if the operation was neither replayed nor rejected. */
    private boolean wasLastOperationExecuted;

    public IdempotencySessionStore(ShardResources resources) {
        units = resources.units();
        journal = resources.journal();
        slab = new SlabAllocator(resources.pool());
        table = new IdempotencySessionTable(resources.hashSeed());
    }

    /** Returns the number of sessions. Thread-safe. */
    public long count() {
        return count.get();
    }

    /** The number of retries deduplicated since the start. From any thread. */
    public long retries() {
        return retries.get();
    }

    /** Counts a retry that was deduplicated without {@link #replayOrReject}. */
    public void countRetry() {
        retries.add(1);
    }

    /** Whether a result of this request is cached. */
    public boolean hasResult(IdempotencySessionId id, long requestNumber) {
        IdempotencySession session = table.find(id.high(), id.low());
        return session != null && session.results.find(result -> IdempotentResult.number(result) == requestNumber) != 0;
    }

    /** Whether the session of an operation with IN_SESSION exists. */
    public boolean hasSessionOf(long operation) {
        return table.find(IdempotencyHeader.sessionIdHigh(operation), IdempotencyHeader.sessionIdLow(operation))
                != null;
    }

    /** The highest request number that the session has executed in this shard; 0 if there is none. */
    public long highestRequestNumber(IdempotencySessionId id) {
        IdempotencySession session = table.find(id.high(), id.low());
        return session == null ? 0 : session.highestRequestNumber;
    }

    /** Whether a request with a higher number was executed. */
    public boolean hasExecutedAfter(IdempotencySessionId id, long requestNumber) {
        IdempotencySession session = table.find(id.high(), id.low());
        return session != null && !session.isAboveHighest(requestNumber, Integer.MAX_VALUE);
    }

    /**
     * Checks an operation that belongs to a session (flag IN_SESSION) before it, or its batch, is executed. It also
     * sets {@code currentSession} and {@code cachedResult}.
     */
    public RequestStatus lookUpRequestStatus(long operation) {
        return lookUpRequest(operation, IdempotencyLimits.SESSION_BYTES_MAX);
    }

    private RequestStatus lookUpRequest(long operation, int bytesMax) {
        long high = IdempotencyHeader.sessionIdHigh(operation);
        long low = IdempotencyHeader.sessionIdLow(operation);
        IdempotencySession session = mostRecentlyUsed;
        if (session == null || !session.hasId(high, low)) {
            session = table.find(high, low);
        }
        currentSession = session;
        if (session == null) {
            return table.size() < IdempotencyLimits.SESSIONS_PER_SHARD_MAX
                    ? RequestStatus.NEW
                    : RequestStatus.TOO_MANY_SESSIONS;
        }
        long requestNumber = IdempotencyHeader.requestNumber(operation);
        int part = IdempotencyHeader.part(operation);
        if (session.isAboveHighest(requestNumber, part)) {
            return RequestStatus.NEW;
        }
        if (requestNumber <= session.discardedUpTo) {
            return RequestStatus.OUT_OF_WINDOW;
        }
        cachedResult = session.find(requestNumber, part);
        if (cachedResult == 0) {
            // The operation arrived out of order. Caching a result evicts only results of lower request numbers, so
            // such operations could grow the session without limit. They are refused once it is full.
            return session.results.bytes() <= bytesMax ? RequestStatus.NEW : RequestStatus.OUT_OF_WINDOW;
        }
        return NoOpRecordCodec.matchesType(cachedResult, EncodedOperation.type(operation))
                ? RequestStatus.DONE
                : RequestStatus.TYPE_MISMATCH;
    }

    /**
     * Replays the cached result of a retry, or rejects the operation. Returns false if the operation must be executed.
     * Does not change the state.
     */
    public boolean replayOrReject(long operation, OperationOutcome outcome, OperationResultSink sink) {
        // The size limit was checked before the batch began. Use a higher limit here, so that an accepted batch is not
        // refused halfway.
        RequestStatus status = lookUpRequest(operation, IdempotencyLimits.SESSION_BYTES_MAX + BATCH_BYTES_MAX);
        wasLastOperationExecuted = status == RequestStatus.NEW;
        switch (status) {
            case NEW -> {
                return false;
            }
            case DONE -> {
                countRetry();
                if (NoOpRecordCodec.isNoOp(cachedResult)) {
                    NoOpRecordCodec.replay(cachedResult, reader, outcome, sink);
                } else {
                    reader.replay(cachedResult, outcome, sink);
                }
            }
            case TYPE_MISMATCH -> outcome.markRejected(ErrorCode.INVALID_ARGUMENT, 0);
            case OUT_OF_WINDOW -> outcome.markRejected(ErrorCode.SESSION_NUMBER_PASSED, 0);
            case TOO_MANY_SESSIONS -> outcome.markRejected(ErrorCode.TOO_MANY_SESSIONS, 0);
        }
        return true;
    }

    /** Wraps the sink to record the data that the operation returns, for {@link #cacheResult}. */
    public OperationResultSink startRecording(long operation, OperationResultSink sink) {
        return recorder.begin(EncodedOperation.type(operation), sink);
    }

    /** Caches the result of an operation that was executed directly after {@link #replayOrReject}. */
    public void cacheResult(long operation, long sequence, long now, OperationOutcome outcome) {
        long requestNumber = IdempotencyHeader.requestNumber(operation);
        int part = IdempotencyHeader.part(operation);
        IdempotencySession session = currentSession;
        if (session == null) {
            session = new IdempotencySession(
                    IdempotencyHeader.sessionIdHigh(operation),
                    IdempotencyHeader.sessionIdLow(operation),
                    slab,
                    journal);
            if (journal.isOpen()) {
                saveAbsenceOf(session);
            }
            add(session);
        } else {
            units.beforeChange(session);
            if (journal.isOpen()) {
                save(session);
            }
            unlink(session);
        }
        long bytesBefore = session.usedBytes();
        session.lastMillis = now;
        session.lastSequence = sequence;
        linkAsMostRecent(session);
        session.advanceWindow(requestNumber, part, IdempotencyHeader.answeredBelow(operation));
        writer.collect(outcome, recorder);
        if (!session.evictUntilFits(writer.length(), requestNumber)) {
            // The result does not fit, so only a header is cached, which still prevents a second execution.
            writer.discard();
        }
        writer.write(
                session.results.append(writer.length()),
                EncodedOperation.type(operation),
                requestNumber,
                part,
                outcome);
        usedBytes.add(session.usedBytes() - bytesBefore);
    }

    /** Whether a no-op result is cached under the request number and part of an operation with IN_SESSION. */
    public boolean hasNoOpResult(long operation) {
        RequestStatus status = lookUpRequestStatus(operation);
        return (status == RequestStatus.DONE || status == RequestStatus.TYPE_MISMATCH)
                && NoOpRecordCodec.isNoOp(cachedResult);
    }

    /**
     * Encodes a REMEMBER operation that caches the outcome of the last operation, which had IN_SESSION. It is valid
     * until the next record is encoded.
     *
     * @return 0 if the last operation changed the state, or if {@link #replayOrReject} handled it
     */
    public long encodeNoOpRecord(long operation, OperationOutcome outcome) {
        if (!wasLastOperationExecuted || outcome.applied()) {
            return 0;
        }
        writer.collect(outcome, recorder);
        return noOps.encode(operation, EncodedOperation.type(operation), outcome, writer);
    }

    /**
     * Like {@link #encodeNoOpRecord}, but for an operation that was refused before execution. The record matches a retry of
     * any operation type.
     */
    public long encodeRefusalRecord(long operation, OperationOutcome outcome) {
        writer.collect(outcome, recorder.begin(NoOpRecordCodec.ANY_TYPE, OperationResultSink.NONE));
        return noOps.encode(operation, NoOpRecordCodec.ANY_TYPE, outcome, writer);
    }

    private void add(IdempotencySession session) {
        table.add(session);
        units.add(session);
        count.add(1);
        usedBytes.add(session.usedBytes());
    }

    /** Removes a session, but does not free its results. */
    private void remove(IdempotencySession session) {
        units.beforeChange(session);
        units.remove(session);
        unlink(session);
        table.remove(session);
        count.add(-1);
        usedBytes.add(-session.usedBytes());
    }

    private void saveAbsenceOf(IdempotencySession session) {
        long oldUsedBytes = usedBytes.get();
        journal.add(() -> {
            remove(session);
            usedBytes.add(oldUsedBytes - usedBytes.get());
        });
    }

    private void save(IdempotencySession session) {
        long oldUsedBytes = usedBytes.get();
        IdempotencySession older = session.older;
        journal.add(session.saveFields());
        journal.add(() -> {
            unlink(session);
            linkAfter(older, session);
            usedBytes.add(oldUsedBytes - usedBytes.get());
        });
    }

    private void linkAsMostRecent(IdempotencySession session) {
        linkAfter(mostRecentlyUsed, session);
    }

    /** Links a session after another one, or first if that is null. */
    private void linkAfter(@Nullable IdempotencySession previous, IdempotencySession session) {
        IdempotencySession next = previous == null ? leastRecentlyUsed : previous.newer;
        session.older = previous;
        session.newer = next;
        if (previous == null) {
            leastRecentlyUsed = session;
        } else {
            previous.newer = session;
        }
        if (next == null) {
            mostRecentlyUsed = session;
        } else {
            next.older = session;
        }
    }

    private void unlink(IdempotencySession session) {
        IdempotencySession previous = session.older;
        IdempotencySession next = session.newer;
        if (previous == null) {
            leastRecentlyUsed = next;
        } else {
            previous.newer = next;
        }
        if (next == null) {
            mostRecentlyUsed = previous;
        } else {
            next.older = previous;
        }
    }

    /**
     * Executes REMEMBER, the only session operation. It passes itself to the sink, so that the reply it carries is
     * cached as its result. With the flag EXTENDED, it overwrites the cached values of all sessions instead.
     */
    @Override
    public void execute(long operation, long sequence, long now, OperationOutcome outcome, OperationResultSink sink) {
        if (EncodedOperation.hasFlag(operation, OperationFlags.EXTENDED)) {
            forgetCachedValues(outcome);
            return;
        }
        outcome.markApplied(0);
        outcome.setNumber(EncodedOperation.argument(operation));
        sink.value(operation);
    }

    private void forgetCachedValues(OperationOutcome outcome) {
        if (journal.isOpen()) {
            throw new IllegalStateException("the erasure of cached values cannot be rolled back");
        }
        for (IdempotencySession session = leastRecentlyUsed; session != null; session = session.newer) {
            if (session.hasCachedValue()) {
                units.beforeChange(session);
                session.forgetCachedValues();
                outcome.markApplied(0);
            }
        }
    }

    @Override
    public long nextDeadline() {
        IdempotencySession first = leastRecentlyUsed;
        return first == null ? Long.MAX_VALUE : first.lastMillis + IdempotencyLimits.IDLE_MILLIS;
    }

    @Override
    public long fireDueTimers(long limit, long sequence, long now) {
        long expired = 0;
        while (expired < limit && nextDeadline() <= now) {
            IdempotencySession first = leastRecentlyUsed;
            if (first == null) {
                break;
            }
            remove(first);
            if (journal.isOpen()) {
                journal.add(new ExpiredSession(first));
            } else {
                first.results.clear();
            }
            expired++;
        }
        return expired;
    }

    /** A session that has expired in a transaction. It keeps its results until the commit. */
    private final class ExpiredSession implements UndoJournal.Entry {
        private final IdempotencySession session;

        ExpiredSession(IdempotencySession session) {
            this.session = session;
        }

        @Override
        public void rollBack() {
            add(session);
            linkAfter(null, session);
        }

        @Override
        public void commit() {
            session.results.clear();
        }
    }

    @Override
    public void restore(long item, int length) {
        byte[] id = RawMemory.toArray(EncodedOperation.keyAddress(item), EncodedOperation.keyLength(item));
        if (id.length != IdempotencySessionId.BYTES) {
            throw new IllegalStateException("a session id in a shard image has " + id.length + " bytes");
        }
        IdempotencySession session = IdempotencySession.read(id, new OperationBodyReader().wrap(item), slab, journal);
        if (table.find(session.idHigh, session.idLow) != null) {
            throw new IllegalStateException("a session occurs twice in a shard image");
        }
        add(session);
    }

    /**
     * Rebuilds the order of last use, because items arrive in any order. No two sessions have the same last sequence.
     */
    @Override
    public void restoreEnd() {
        IdempotencySession[] all = table.all();
        Arrays.sort(all, Comparator.comparingLong(session -> session.lastSequence));
        leastRecentlyUsed = null;
        mostRecentlyUsed = null;
        for (IdempotencySession session : all) {
            linkAsMostRecent(session);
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
    public long digest(ShardDigestRange range) {
        long digest = table.size();
        for (IdempotencySession session = leastRecentlyUsed; session != null; session = session.newer) {
            digest = range.containsItem(session.idLow) ? session.digest(digest) : digest;
        }
        return digest;
    }

    @Override
    public void reset() {
        table.clear();
        leastRecentlyUsed = null;
        mostRecentlyUsed = null;
        currentSession = null;
        var _ = slab.detachAll().freePages(Integer.MAX_VALUE);
        usedBytes.reset();
        count.reset();
    }
}
