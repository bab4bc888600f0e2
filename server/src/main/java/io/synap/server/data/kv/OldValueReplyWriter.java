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
 * <p>The operation calls it in the middle of a change, where nothing may fail. So it reserves memory before, and only
 * retains a large value, which it writes later.
 */
final class OldValueReplyWriter implements OperationResultSink {
    private final RespReplyEncoder reply;
    private @Nullable Shard shard;
    private @Nullable LargeValueHandle large;
    private boolean any;

    OldValueReplyWriter(RespReplyEncoder reply) {
        this.reply = reply;
    }

    /** Prepares for one operation on a key of that shard. */
    OldValueReplyWriter in(Shard keyShard) {
        shard = keyShard;
        large = null;
        any = false;
        reply.reserveSmall();
        return this;
    }

    @Override
    public void value(long entry) {
        any = true;
        Shard locked = shard;
        if (KeyValueEntry.isLarge(entry) && locked != null) {
            large = locked.retainLarge(entry);
        } else {
            reply.small(entry);
        }
    }

    /** Completes the reply with the value, or null if there was none. */
    void finish() {
        LargeValueHandle value = large;
        large = null;
        shard = null;
        if (value != null) {
            reply.large(value, 0, value.length());
        } else if (!any) {
            reply.nullBulk();
        }
    }

    /** Releases the value if the reply is an error. */
    void drop() {
        LargeValueHandle value = large;
        large = null;
        shard = null;
        if (value != null) {
            value.close();
        }
    }
}
