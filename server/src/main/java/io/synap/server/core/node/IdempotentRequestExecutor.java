package io.synap.server.core.node;

import io.synap.engine.session.IdempotencySessionStore.RequestStatus;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.IdempotencyHeader;
import io.synap.protocol.oplog.IdempotencyLimits;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes a request as one transaction, and at most once within an idempotency session: its reply is logged in the
 * same record as its changes. This suits requests whose operations depend on what they read. Confined to the thread of
 * its accessor.
 */
public final class IdempotentRequestExecutor {
    /** The log space needed to store a reply: the largest result, plus an allowance for the operation's headers. */
    public static final int LOG_BYTES = IdempotencyLimits.RESULT_BYTES_MAX + 128;

    private final ShardAccessor access;
    private final NativeBuffer buffer = new NativeBuffer(512);

    public IdempotentRequestExecutor(ShardAccessor access) {
        this.access = access;
    }

    /**
     * Runs the work and returns its reply, or returns the stored reply of an earlier execution. The lowest shard stores
     * the reply if the work changed something, or if another attempt can still arrive. Work that has called {@link
     * ShardAccessor#openJournal} is rolled back if it throws.
     *
     * @param session null if the request belongs to no session
     * @param shards the shards that the request names, which are the same for a retry; bit i is shard i
     * @param mayExpand whether the work can use other shards too
     * @throws SynapException the work's error, RESULT_FORGOTTEN for the retry of such a failure, or the session's
     *     refusal
     */
    public byte[] executeOnce(
            @Nullable IdempotencySequencer session,
            String command,
            long shards,
            boolean mayExpand,
            Supplier<byte[]> work) {
        return executeOnce(session, command, shards, mayExpand, _ -> true, work);
    }

    /**
     * @param isFinal false for a reply after which the request is executed again, such as that of a poll that keeps
     *     waiting
     */
    public byte[] executeOnce(
            @Nullable IdempotencySequencer session,
            String command,
            long shards,
            boolean mayExpand,
            Predicate<byte[]> isFinal,
            Supplier<byte[]> work) {
        // A request that names no shard stores its reply in shard 0 (bit mask 1).
        long lockedShards = shards == 0 && session != null ? 1 : shards;
        int replyShard = Long.numberOfTrailingZeros(lockedShards);
        // The request is deduplicated as a whole, so its individual operations must not get idempotency headers.
        access.bindSession(null);
        access.begin(lockedShards, mayExpand);
        ShardTransaction transaction = access.transaction();
        try {
            if (session == null) {
                return runWork(work);
            }
            // The probe is a REMEMBER operation without a reply; it only serves to look up the request in the session.
            long probe = encodeRememberOperation(session, command, new byte[0]);
            RequestStatus status = IdempotentWriteStamper.statusInLockedShard(access.shard(replyShard), probe);
            if (status != RequestStatus.NEW) {
                session.markOutcomeRecorded();
                return storedReply(replyShard, probe, status, command);
            }
            session.ensureInOrder();
            session.addUsedShards(1L << replyShard);
            boolean remembersNoOp = false;
            byte[] reply = new byte[0];
            try {
                reply = runWork(work);
                // A long script was suspended with its transaction still open, so store its reply and commit when it
                // ends. Otherwise, record a request that wrote nothing if a delayed duplicate must not execute.
                if (transaction.wasPaused) {
                    session.markOutcomeRecorded();
                    transaction.onSuspendedScriptEnd =
                            scriptReply -> completeSuspended(replyShard, session, command, scriptReply);
                } else if (!transaction.hasWritten()
                        && access.lateAttempts().remembersNoOps(session)
                        && isFinal.test(reply)) {
                    access.requireCanLogWrite();
                    remembersNoOp = true;
                }
                return reply;
            } finally {
                // This also runs if the work threw after a write. The empty reply then prevents a retry from writing
                // again.
                if (remembersNoOp || (transaction.hasWritten() && !transaction.wasPaused)) {
                    session.markOutcomeRecorded();
                    var _ = access.writeWithoutAdmission(
                            replyShard, encodeRememberOperation(session, command, reply), ShardAccessor.noSink());
                }
            }
        } finally {
            if (!transaction.wasPaused) {
                access.commit();
            }
        }
    }

    /** Ends the work's journal, because the stored reply that follows must not be undone. */
    private byte[] runWork(Supplier<byte[]> work) {
        if (access.transaction().isReversible()) {
            // The request is a command of another transaction, which decides about the rollback.
            return work.get();
        }
        try {
            byte[] reply = work.get();
            access.commitJournal();
            return reply;
        } finally {
            access.rollBack();
        }
    }

    /**
     * Returns the reply that a shard has stored for the request, or null if the request was not executed there.
     *
     * @throws SynapException the stored error, or SESSION_NUMBER_PASSED if the shard can no longer tell
     */
    public byte @Nullable [] findStoredReply(IdempotencySequencer session, String command, int shard) {
        access.begin(1L << shard);
        try {
            long probe = encodeRememberOperation(session, command, new byte[0]);
            RequestStatus status = access.shard(shard).sessions().lookUpRequestStatus(probe);
            if (status == RequestStatus.NEW || status == RequestStatus.TOO_MANY_SESSIONS) {
                return null;
            }
            session.markOutcomeRecorded();
            return storedReply(shard, probe, status, command);
        } finally {
            access.commit();
        }
    }

    private void completeSuspended(int replyShard, IdempotencySequencer session, String command, byte[] reply) {
        try {
            var _ = access.writeWithoutAdmission(
                    replyShard, encodeRememberOperation(session, command, reply), ShardAccessor.noSink());
        } finally {
            access.commit();
        }
    }

    private byte[] storedReply(int replyShard, long probe, RequestStatus status, String command) {
        if (status != RequestStatus.DONE) {
            throw IdempotentWriteStamper.refusal(status, probe);
        }
        byte[][] reply = new byte[1][];
        // Applying a duplicate changes nothing, and passes the address of the stored, length-prefixed reply to the
        // sink.
        var outcome = access.writeWithoutAdmission(
                replyShard,
                probe,
                stored -> reply[0] = RawMemory.toArray(stored + Integer.BYTES, RawMemory.getInt(stored)));
        ErrorCode rejection = outcome.rejection();
        if (rejection != null) {
            throw new SynapException(rejection);
        }
        if (outcome.number() != command.hashCode()) {
            throw IdempotentWriteStamper.refusal(RequestStatus.TYPE_MISMATCH, probe);
        }
        return reply[0];
    }

    /**
     * Encodes the REMEMBER operation that stores a reply in the session, and returns its native address. An oversized
     * reply is stored as empty. The hash of the command name detects a request number that is reused for another
     * command.
     */
    private long encodeRememberOperation(IdempotencySequencer session, String command, byte[] reply) {
        Bytes stored = reply.length > IdempotencyLimits.RESULT_BYTES_MAX ? Bytes.EMPTY : Bytes.of(reply);
        var operation = new ShardControlOperation.CacheReply(command.hashCode(), stored);
        long target = buffer.ensureCapacity(OperationCodec.encodedLengthMax(operation), 0);
        // Leave space in front of the operation for the idempotency header.
        var _ = OperationCodec.encode(operation, target + IdempotencyHeader.BYTES);
        session.stampWhole(target + IdempotencyHeader.BYTES, target);
        return target;
    }
}
