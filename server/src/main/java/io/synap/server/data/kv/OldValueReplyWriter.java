package io.synap.server.data.kv;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import org.jspecify.annotations.Nullable;

/**
 * Writes the value that an operation returns to the reply. Confined to one event loop.
 *
 * <p>The operation calls this sink in the middle of a change, where nothing may fail. The sink therefore reserves
 * memory beforehand. A large value is only retained during the call, and is written by {@link #finish}.
 */
final class OldValueReplyWriter implements OperationResultSink {
    private final RespReplyEncoder reply;
    private @Nullable Shard shard;
    private @Nullable LargeValueHandle largeValue;
    private boolean hasValue;

    OldValueReplyWriter(RespReplyEncoder reply) {
        this.reply = reply;
    }

    /** Prepares for one operation on a key of that shard. */
    OldValueReplyWriter prepare(Shard keyShard) {
        shard = keyShard;
        largeValue = null;
        hasValue = false;
        reply.reserveSmallValue();
        return this;
    }

    @Override
    public void value(long entry) {
        hasValue = true;
        Shard locked = shard;
        if (KeyValueEntry.isLarge(entry) && locked != null) {
            largeValue = locked.retainLarge(entry);
        } else {
            reply.smallValue(entry);
        }
    }

    /** Completes the reply with the value, or null if there was none. */
    void finish() {
        LargeValueHandle value = largeValue;
        largeValue = null;
        shard = null;
        if (value != null) {
            reply.largeValue(value, 0, value.length());
        } else if (!hasValue) {
            reply.nullBulk();
        }
    }

    /** Releases the value if the reply is an error. */
    void discard() {
        LargeValueHandle value = largeValue;
        largeValue = null;
        shard = null;
        if (value != null) {
            value.close();
        }
    }
}
