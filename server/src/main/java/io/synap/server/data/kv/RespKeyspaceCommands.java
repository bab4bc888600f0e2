package io.synap.server.data.kv;

import io.synap.engine.kv.KeyScanVisitor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.resp.Glob;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.collection.RespCollectionScanCommand;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Commands on all keys. Confined to one event loop. */
final class RespKeyspaceCommands {
    private static final int DEFAULT_SCAN_COUNT = 10;
    /** Maximum number of keys that one SCAN visits. */
    private static final int SCAN_COUNT_MAX = 10_000;

    private final RandomGenerator random;

    RespKeyspaceCommands(RandomGenerator random) {
        this.random = random;
    }

    void register(RespCommandTable table) {
        table.add(KeyDescriptors.SCAN, RespKeyspaceCommands::scan);
        table.add(KeyDescriptors.KEYS, RespKeysCommand::execute);
        table.add(KeyDescriptors.KEY_RANDOMKEY, this::randomKey);
    }

    private static void scan(RespCommandContext call) {
        long cursor = RespCollectionScanCommand.parseCursor(call.text(1));
        int count = DEFAULT_SCAN_COUNT;
        @Nullable Glob pattern = null;
        @Nullable String type = null;
        for (int i = 2; i < call.count(); i += 2) {
            if (i + 1 == call.count()) {
                throw RespCommandContext.syntaxError();
            }
            if (call.is(i, "COUNT")) {
                long requested = call.integer(i + 1);
                if (requested < 1) {
                    throw RespCommandContext.syntaxError();
                }
                count = (int) Math.min(SCAN_COUNT_MAX, requested);
            } else if (call.is(i, "MATCH")) {
                pattern = Glob.withComplexityLimit(call.arguments().bytes(i + 1));
            } else if (call.is(i, "TYPE")) {
                type = call.text(i + 1);
            } else {
                throw RespCommandContext.syntaxError();
            }
        }
        RespReplyEncoder keys = call.loop().newReply(call.reply().isResp3());
        try {
            KeyCollector collector = new KeyCollector(keys, call.accessFilter(), pattern, type);
            do {
                cursor = call.access().keys().scan(cursor, count - collector.visited, collector, collector::room);
            } while (cursor != 0 && collector.visited < count);
            call.reply().array(2);
            call.reply().bulk(Long.toUnsignedString(cursor));
            call.reply().array(collector.matchCount);
            call.reply().append(keys);
        } catch (Throwable e) {
            keys.discard();
            throw e;
        }
    }

    private void randomKey(RespCommandContext call) {
        RespReplyEncoder reply = call.reply();
        KeyCollector collector = new KeyCollector(reply, ResourceAccessFilter.ALL, null, null);
        call.access().keys().randomEntry(random.nextLong(), collector, collector::room);
        if (collector.matchCount == 0) {
            reply.nullBulk();
        }
    }

    /** Writes the visited keys that match. */
    static final class KeyCollector implements KeyScanVisitor {
        private final RespReplyEncoder out;
        private final ResourceAccessFilter allowed;
        private final @Nullable Glob pattern;
        /** Null for every type. */
        private final @Nullable String type;

        private @Nullable NativeByteString roomName;
        private int visited;
        private int matchCount;

        KeyCollector(
                RespReplyEncoder out, ResourceAccessFilter allowed, @Nullable Glob pattern, @Nullable String type) {
            this.allowed = allowed;
            this.out = out;
            this.pattern = pattern;
            this.type = type;
        }

        @Override
        public void entry(long entry) {
            visit(
                    KeyValueEntry.key(entry),
                    KeyValueEntry.keyLength(entry),
                    KeyValueEntry.type(entry).text());
        }

        void room(StreamRoom room) {
            NativeByteString name = roomName == null ? new NativeByteString() : roomName;
            roomName = name.set(room.name());
            visit(name.address(), name.length(), "stream");
        }

        private void visit(long key, int length, String keyType) {
            visited++;
            if ((type == null || type.equalsIgnoreCase(keyType))
                    && (pattern == null || pattern.matches(key, length))
                    && allowed.contains(key, length)) {
                matchCount++;
                out.bulk(key, length);
            }
        }

        int matchCount() {
            return matchCount;
        }
    }
}
