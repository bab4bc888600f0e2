package io.synap.server.core.node;

import io.synap.engine.session.IdempotencySessionStore.RequestStatus;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.IdempotencyHeader;
import io.synap.protocol.operation.IdempotencyLimits;
import io.synap.protocol.operation.OperationCodec;
import io.synap.protocol.operation.ShardControlOperation;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes a request as one transaction, and within a session only once: its reply is logged in the same record as its
 * changes. This suits requests whose operations depend on what they read. Confined to the thread of its accessor.
 */
public final class IdempotentRequestExecutor {
    /** The space that the log needs for a reply. */
    public static final int LOG_BYTES = IdempotencyLimits.RESULT_BYTES_MAX + 128;

    private final ShardAccessor access;
    private final NativeBuffer buffer = new NativeBuffer(512);

    public IdempotentRequestExecutor(ShardAccessor access) {
        this.access = access;
    }

    /**
     * Returns the reply of the work, or that of its earlier execution. The first of the shards remembers it if something has changed,
     * or if another attempt can still arrive.
     *
     * @param request null if it belongs to no session
     * @param shards those that the request names, so that a repeat has the same; bit i is shard i
     * @param expands whether the work can use other shards too
     * @throws SynapException what the work throws, RESULT_FORGOTTEN for the repeat of that, or why the session refuses the request
     */
    public byte[] once(
            @Nullable IdempotencySequencer request,
            String command,
            long shards,
            boolean expands,
            Supplier<byte[]> work) {
        return once(request, command, shards, expands, _ -> true, work);
    }

    /** @param isDefinite false for a reply after which the request is executed again, such as that of a poll that keeps waiting */
    public byte[] once(
            @Nullable IdempotencySequencer request,
            String command,
            long shards,
            boolean expands,
            Predicate<byte[]> isDefinite,
            Supplier<byte[]> work) {
        long held = shards == 0 && request != null ? 1 : shards;
        int index = Long.numberOfTrailingZeros(held);
        access.within(null);
        access.begin(held, expands);
        ShardTransaction own = access.transaction();
        try {
            if (request == null) {
                return work.get();
            }
            long probe = operation(request, command, new byte[0]);
            // A cluster that cannot log the reply yet refuses the request before its changes.
            access.stamp(probe);
            RequestStatus standing = IdempotentWriteStamper.lockedStatus(access.shard(index), probe);
            if (standing != RequestStatus.NEW) {
                request.markDecided();
                return recall(index, probe, standing, command);
            }
            request.addUsedShards(1L << index);
            boolean remembersNoOp = false;
            byte[] reply = new byte[0];
            try {
                reply = work.get();
                if (own.wasPaused) {
                    request.markDecided();
                    own.completion = later -> completeSuspended(index, request, command, later);
                } else if (!own.hasWritten()
                        && access.lateAttempts().remembersNoOps(request)
                        && isDefinite.test(reply)) {
                    access.ensureServing();
                    remembersNoOp = true;
                }
                return reply;
            } finally {
                if (remembersNoOp || (own.hasWritten() && !own.wasPaused)) {
                    request.markDecided();
                    var _ = access.writeTo(index, operation(request, command, reply), ShardAccessor.noSink());
                }
            }
        } finally {
            if (!own.wasPaused) {
                access.commit();
            }
        }
    }

    private void completeSuspended(int index, IdempotencySequencer request, String command, byte[] reply) {
        try {
            var _ = access.writeTo(index, operation(request, command, reply), ShardAccessor.noSink());
        } finally {
            access.commit();
        }
    }

    private byte[] recall(int index, long probe, RequestStatus standing, String command) {
        if (standing != RequestStatus.DONE) {
            throw IdempotentWriteStamper.refusal(standing, probe);
        }
        byte[][] reply = new byte[1][];
        var outcome = access.writeTo(
                index, probe, kept -> reply[0] = RawMemory.toArray(kept + Integer.BYTES, RawMemory.getInt(kept)));
        ErrorCode rejection = outcome.rejection();
        if (rejection != null) {
            throw new SynapException(rejection);
        }
        if (outcome.number() != command.hashCode()) {
            throw IdempotentWriteStamper.refusal(RequestStatus.ANOTHER, probe);
        }
        return reply[0];
    }

    private long operation(IdempotencySequencer request, String command, byte[] reply) {
        Bytes kept = reply.length > IdempotencyLimits.RESULT_BYTES_MAX ? Bytes.EMPTY : Bytes.of(reply);
        var operation = new ShardControlOperation.Remember(command.hashCode(), kept);
        long target = buffer.ensure(OperationCodec.encodedLengthMax(operation), 0);
        var _ = OperationCodec.encode(operation, target + IdempotencyHeader.BYTES);
        request.stampWhole(target + IdempotencyHeader.BYTES, target);
        return target;
    }
}
