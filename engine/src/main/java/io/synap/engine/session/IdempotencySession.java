package io.synap.engine.session;

import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.SlabAllocator;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.IdempotencyLimits;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import org.jspecify.annotations.Nullable;

/**
 * The results that a shard caches for one client session, so that a retried request is answered without being executed
 * again. The session numbers its requests, and a <em>part</em> is the index of an operation within a request. Confined
 * to its shard's lock.
 */
final class IdempotencySession extends CopyOnWriteUnit {
    /** The logical size of a session without its results. */
    private static final int OVERHEAD_BYTES = 400;

    /** The size of the five longs that precede the results in a snapshot item. */
    private static final int BODY_BYTES = 5 * 8;

    /** The upper and lower half of the 128-bit session id. */
    final long idHigh;

    final long idLow;
    final IdempotentResultList results;
    /** The time and sequence of the session's last operation. */
    long lastMillis;

    long lastSequence;

    /** The results of request numbers up to this one were discarded. */
    long discardedUpTo;
    /** The highest request number and part that was executed. */
    long highestRequestNumber;

    private int highestPart;

    // Links to the other sessions of the shard, ordered by their last use.
    @Nullable
    IdempotencySession older;

    @Nullable
    IdempotencySession newer;

    IdempotencySession(long idHigh, long idLow, SlabAllocator slab, UndoJournal journal) {
        this.idHigh = idHigh;
        this.idLow = idLow;
        this.results = new IdempotentResultList(slab, journal);
    }

    /** Reads a session from an item of an image. */
    static IdempotencySession read(byte[] id, OperationBodyReader body, SlabAllocator slab, UndoJournal journal) {
        IdempotencySessionId session = IdempotencySessionId.of(id);
        IdempotencySession restored = new IdempotencySession(session.high(), session.low(), slab, journal);
        restored.lastMillis = body.getLong();
        restored.lastSequence = body.getLong();
        restored.discardedUpTo = body.getLong();
        restored.highestRequestNumber = body.getLong();
        restored.highestPart = (int) body.getLong();
        while (body.hasMore()) {
            long result = body.position();
            int length = body.getInt();
            if (length < IdempotentResult.HEAD_BYTES
                    || length > IdempotentResult.HEAD_BYTES + IdempotencyLimits.RESULT_BYTES_MAX) {
                throw new IllegalStateException("a session of an image has a result of " + length + " bytes");
            }
            // A result's length includes the 4-byte length field that was just read.
            body.skip(length - 4);
            RawMemory.copy(result, restored.results.append(length), length);
        }
        return restored;
    }

    /** Returns a journal entry that restores the present fields. The result list adds its own entries. */
    UndoJournal.Entry saveFields() {
        long oldMillis = lastMillis;
        long oldSequence = lastSequence;
        long oldDiscardedUpTo = discardedUpTo;
        long oldRequestNumber = highestRequestNumber;
        int oldPart = highestPart;
        return () -> {
            lastMillis = oldMillis;
            lastSequence = oldSequence;
            discardedUpTo = oldDiscardedUpTo;
            highestRequestNumber = oldRequestNumber;
            highestPart = oldPart;
        };
    }

    boolean hasId(long otherHigh, long otherLow) {
        return idHigh == otherHigh && idLow == otherLow;
    }

    /** Whether neither this operation nor a later one was executed. This is the usual case, and it needs no search. */
    boolean isAboveHighest(long requestNumber, int part) {
        return requestNumber > highestRequestNumber || (requestNumber == highestRequestNumber && part > highestPart);
    }

    /** The cached result of an operation; 0 if there is none. */
    long find(long requestNumber, int part) {
        return results.find(
                result -> IdempotentResult.number(result) == requestNumber && IdempotentResult.part(result) == part);
    }

    /**
     * Prepares for an operation: removes results that the client has received, and those more than
     * {@link IdempotencyLimits#WINDOW} requests old.
     *
     * @param answeredBelow the client has received the responses to all lower request numbers
     */
    void advanceWindow(long requestNumber, int part, long answeredBelow) {
        if (isAboveHighest(requestNumber, part)) {
            highestRequestNumber = requestNumber;
            highestPart = part;
        }
        discardedUpTo = Math.max(
                discardedUpTo,
                Math.max(Math.min(answeredBelow, requestNumber) - 1, highestRequestNumber - IdempotencyLimits.WINDOW));
        while (!results.isEmpty() && IdempotentResult.number(results.first()) <= discardedUpTo) {
            results.dropFirst();
        }
    }

    /** Removes results of lower request numbers until this many bytes fit; false if they do not. */
    boolean evictUntilFits(int bytes, long requestNumber) {
        while (results.bytes() + bytes > IdempotencyLimits.SESSION_BYTES_MAX) {
            if (results.isEmpty() || IdempotentResult.number(results.first()) >= requestNumber) {
                return false;
            }
            discardedUpTo = Math.max(discardedUpTo, IdempotentResult.number(results.first()));
            results.dropFirst();
        }
        return true;
    }

    boolean hasCachedValue() {
        return results.find(IdempotentResult::hasValue) != 0;
    }

    void forgetCachedValues() {
        // The predicate never matches, so find visits every result.
        var _ = results.find(result -> {
            if (IdempotentResult.hasValue(result)) {
                IdempotentResult.discardData(result);
            }
            return false;
        });
    }

    long usedBytes() {
        return OVERHEAD_BYTES + (long) results.bytes();
    }

    long digest(long seed) {
        long[] digest = {KeyHash.mix(KeyHash.mix(seed, idHigh), idLow)};
        digest[0] = KeyHash.mix(KeyHash.mix(digest[0], lastMillis), lastSequence);
        digest[0] = KeyHash.mix(KeyHash.mix(KeyHash.mix(digest[0], discardedUpTo), highestRequestNumber), highestPart);
        // The predicate never matches, so find visits every result.
        var _ = results.find(result -> {
            digest[0] = KeyHash.mix(digest[0], KeyHash.hash(result, IdempotentResult.length(result), 0));
            return false;
        });
        return digest[0];
    }

    @Override
    protected long imageBytes() {
        return ShardImageBuffer.itemBytes(0, IdempotencySessionId.BYTES, BODY_BYTES + (long) results.bytes());
    }

    @Override
    protected void writeTo(ShardImageBuffer target) {
        long at = target.begin(
                /* version= */ 0,
                OperationType.SESSION_ITEM,
                /* flags= */ 0,
                IdempotencySessionId.BYTES,
                /* valueLength= */ 0,
                /* deadline= */ 0,
                /* argument= */ 0);
        RawMemory.copy(new IdempotencySessionId(idHigh, idLow).toArray(), 0, at, IdempotencySessionId.BYTES);
        long[] writeAddress = {at + IdempotencySessionId.BYTES};
        for (long field : new long[] {lastMillis, lastSequence, discardedUpTo, highestRequestNumber, highestPart}) {
            RawMemory.putLong(writeAddress[0], field);
            writeAddress[0] += 8;
        }
        var _ = results.find(result -> {
            RawMemory.copy(result, writeAddress[0], IdempotentResult.length(result));
            writeAddress[0] += IdempotentResult.length(result);
            return false;
        });
        target.end(writeAddress[0]);
    }
}
