package io.synap.server.data.collection;

import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.node.BlockedClientRegistry;
import io.synap.server.transport.resp.RespCommandContext;

/** Commands that pop from the first of several lists or sorted sets, and can wait for one. Stateless. */
public final class MultiKeyPop {
    /** The timeout of a command that does not wait. */
    public static final long NO_WAIT = -1;

    /** Pops from a collection that has items, and writes the reply. It runs in the shard transaction. */
    @FunctionalInterface
    public interface Pop {
        /** @param key the argument with the key */
        void from(int key, CollectionCursor items);
    }

    /**
     * The arguments of LMPOP and ZMPOP.
     *
     * @param isFirst whether it pops from the end with the lowest ranks
     */
    public record Several(int firstKey, int lastKey, boolean isFirst, long count) {
        /** Reads {@code numkeys key… first|last [COUNT count]} from an argument on. */
        public static Several parse(RespCommandContext request, int at, String first, String last) {
            long keys = CollectionArgumentParser.numberOfKeys(request, at);
            if (keys >= request.count() - at - 1) {
                throw CollectionArgumentParser.syntax();
            }
            int end = at + (int) keys + 1;
            boolean isFirst = CollectionArgumentParser.isFirstOf(request, end, first, last);
            boolean counted = end + 2 < request.count() && request.is(end + 1, "COUNT");
            long count = counted
                    ? CollectionArgumentParser.atLeast(request, end + 2, 1, "count should be greater than 0")
                    : 1;
            if (request.count() > end + (counted ? 3 : 1)) {
                throw CollectionArgumentParser.syntax();
            }
            return new Several(at + 1, end - 1, isFirst, count);
        }
    }

    private MultiKeyPop() {}

    /**
     * Pops from the first key between two arguments that has items. If none has any, the command waits and its handler is called again,
     * or the reply is a null array.
     *
     * @param timeoutMillis 0 for none, or {@link #NO_WAIT}
     */
    public static void execute(
            CollectionAccessor keys,
            RespCommandContext request,
            ValueType type,
            int first,
            int last,
            long timeoutMillis,
            Pop pop) {
        request.access().begin(request.shardsOf(first, last));
        try {
            for (int key = first; key <= last; key++) {
                long entry = find(request, type, first, key);
                if (entry != 0) {
                    pop.from(key, keys.open(request, key, entry));
                    return;
                }
            }
        } finally {
            request.access().commit();
        }
        if (timeoutMillis == NO_WAIT) {
            request.reply().nullArray();
        } else {
            request.block(type, first, last, timeoutMillis);
        }
    }

    /** Begins an array whose first element is the key in an argument. */
    public static void beginReply(RespCommandContext request, int elements, int key) {
        request.reply().array(elements);
        request.reply().bulk(request.address(key), request.length(key));
    }

    /** The entry of a key to pop from, or 0. A command that waits ignores other types, and keys for which others have waited longer. */
    static long find(RespCommandContext request, ValueType type, int firstKey, int key) {
        BlockedClientRegistry.Waiter waiter = request.waiter();
        if (waiter == null) {
            return request.access().findLocked(request.key(key), request.length(key), type);
        }
        long entry = request.access().findLocked(request.key(key), request.length(key));
        return entry != 0 && KeyValueEntry.type(entry) == type && waiter.isFirst(key - firstKey) ? entry : 0;
    }
}
