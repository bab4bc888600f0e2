package io.synap.server.node;

import io.synap.engine.session.SessionSpace.Standing;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.OperationCodec;
import io.synap.protocol.operation.SessionLimits;
import io.synap.protocol.operation.SessionPrefix;
import io.synap.protocol.operation.SystemOperation;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes a request as one transaction, and within a session only once: its reply is logged in the same record as its
 * changes. This suits requests whose operations depend on what they read. Confined to the thread of its accessor.
 */
public final class SessionReplies {
    /** The space that the log needs for a reply. */
    public static final int LOG_BYTES = SessionLimits.RESULT_BYTES_MAX + 128;

    private final Access access;
    private final NativeBuffer buffer = new NativeBuffer(512);

    public SessionReplies(Access access) {
        this.access = access;
    }

    /**
     * Returns the reply of the work, or that of its earlier execution. The first of the shards remembers it, if something has changed.
     *
     * @param request null if it belongs to no session
     * @param shards those that the request names, so that a repeat has the same; bit i is shard i
     * @param expands whether the work can use other shards too
     * @throws SynapException what the work throws, RESULT_FORGOTTEN for the repeat of that, or why the session refuses the request
     */
    public byte[] once(
            @Nullable SessionRequest request, String command, long shards, boolean expands, Supplier<byte[]> work) {
        long held = shards == 0 && request != null ? 1 : shards;
        int index = Long.numberOfTrailingZeros(held);
        access.within(null);
        access.begin(held, expands);
        try {
            if (request == null) {
                return work.get();
            }
            long probe = operation(request, command, new byte[0]);
            // A cluster that cannot log the reply yet refuses the request before its changes.
            access.stamp(probe);
            Standing standing = access.shard(index).sessions().standing(probe);
            if (standing != Standing.NEW) {
                return recall(index, probe, standing, command);
            }
            byte[] reply = new byte[0];
            try {
                reply = work.get();
                return reply;
            } finally {
                if (access.hasUnitWritten()) {
                    var _ = access.writeTo(index, operation(request, command, reply), Access.noSink());
                }
            }
        } finally {
            access.commit();
        }
    }

    private byte[] recall(int index, long probe, Standing standing, String command) {
        if (standing != Standing.DONE) {
            throw SessionWrites.refusal(standing, probe);
        }
        byte[][] reply = new byte[1][];
        var outcome = access.writeTo(
                index, probe, kept -> reply[0] = Memory.toArray(kept + Integer.BYTES, Memory.getInt(kept)));
        ErrorCode rejection = outcome.rejection();
        if (rejection != null) {
            throw new SynapException(rejection);
        }
        if (outcome.number() != command.hashCode()) {
            throw SessionWrites.refusal(Standing.ANOTHER, probe);
        }
        return reply[0];
    }

    private long operation(SessionRequest request, String command, byte[] reply) {
        Bytes kept = reply.length > SessionLimits.RESULT_BYTES_MAX ? Bytes.EMPTY : Bytes.of(reply);
        var operation = new SystemOperation.Remember(command.hashCode(), kept);
        long target = buffer.ensure(OperationCodec.encodedLengthMax(operation), 0);
        var _ = OperationCodec.encode(operation, target + SessionPrefix.BYTES);
        request.stampWhole(target + SessionPrefix.BYTES, target);
        return target;
    }
}
