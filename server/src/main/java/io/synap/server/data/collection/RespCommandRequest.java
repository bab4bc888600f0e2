package io.synap.server.data.collection;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.node.BlockedClientRegistry;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.notify.KeyspaceEventType;
import org.jspecify.annotations.Nullable;

/**
 * A command with its arguments; argument 0 is its name. Confined to one thread, which reuses it: a handler must not keep it or its
 * arguments after it returns.
 */
public interface RespCommandRequest {

    ShardAccessor access();

    RespReplyWriter reply();

    /** The command's name in error messages. */
    String name();

    int count();

    long address(int index);

    int length(int index);

    /**
     * The address of an argument that is a key.
     *
     * @throws SynapException KEY_TOO_LARGE, or NO_PERMISSION if the client may not use it in this command
     */
    long key(int index);

    /** @throws SynapException NO_PERMISSION if the client may not read this key, which need not be an argument */
    void requireReadable(NativeRange key);

    /** An argument as a range; valid until the next call. */
    NativeRange argument(int index);

    /** Whether an argument is this word, in any case. */
    boolean is(int index, String upper);

    /** Whether two arguments have the same bytes. */
    boolean same(int left, int right);

    /** An argument with one character for each byte. */
    String text(int index);

    /** @throws SynapException NOT_INTEGER */
    long integer(int index);

    long integerOr(int index, long otherwise);

    /** Whether the log has space for this size. If not, the handler must return, and is called again. */
    boolean hasLogSpace(long bytes);

    /** Counts steps of about a microsecond. If it returns true, the handler must return, and is called again. */
    boolean isSliceOver(int steps);

    /** Counts the command as a read of a key that does not exist. */
    void missed();

    /** Replies with the error if an operation was rejected, and returns whether it was. */
    boolean rejected(OperationOutcome outcome);

    /** The error for a wrong number of arguments. */
    SynapException arity();

    /** Whether the command is a part of a transaction or script. Then it must not wait or continue later. */
    boolean isAtomic();

    /** Whether keys that the arguments do not name must have the slot of those that they name. */
    boolean needsOneSlot();

    /** The error for a deadline that is out of range. */
    SynapException invalidExpire();

    /** Executes the rest of the command in steps, and closes them. Other clients are served in between, unless it is atomic. */
    void run(ResumableCommand steps);

    /** Ends the reply with elements, and closes them. A connection gets them as fast as its client reads. */
    void stream(StreamedReplyElements elements);

    /**
     * Called when the reply is complete, before the write that removes what it returns.
     *
     * @throws SynapException if the transport cannot deliver it
     */
    void reserveReply();

    /**
     * Waits until one of the keys between two arguments has this type, and then calls the handler again. The reply is a null array at the
     * timeout, and at once if the command cannot wait.
     *
     * @param timeoutMillis 0 for none
     */
    void block(ValueType type, int firstKey, int lastKey, long timeoutMillis);

    /** The place of the command among those that {@link #block}; null when its handler is called for the first time. */
    BlockedClientRegistry.@Nullable Waiter waiter();

    /** Names the event of the next write, for notifications and the change feed. */
    default void event(KeyspaceEventType event) {
        access().event(event);
    }
}
