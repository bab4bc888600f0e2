package io.synap.server.resp;

import io.synap.engine.kv.Entry;
import io.synap.engine.kv.EntryVisitor;
import io.synap.engine.stream.Room;
import io.synap.protocol.resp.Glob;
import io.synap.server.collection.ItemScan;
import io.synap.server.command.AllowedNames;
import io.synap.server.value.NativeText;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Commands on all keys. Confined to one event loop. */
final class KeyspaceCommands {
    private static final int SCAN_COUNT = 10;
    /** Maximum number of keys that one SCAN visits. */
    private static final int SCAN_COUNT_MAX = 10_000;

    private final RandomGenerator random;

    KeyspaceCommands(RandomGenerator random) {
        this.random = random;
    }

    void register(CommandTable table) {
        table.add("SCAN", KeyspaceCommands::scan);
        table.add("KEYS", KeysCommand::execute);
        table.add("RANDOMKEY", this::randomKey);
    }

    private static void scan(Call call) {
        long cursor = ItemScan.cursor(call.text(1));
        int count = SCAN_COUNT;
        @Nullable Glob match = null;
        @Nullable String type = null;
        for (int i = 2; i < call.count(); i += 2) {
            if (i + 1 == call.count()) {
                throw Call.syntax();
            }
            if (call.is(i, "COUNT")) {
                long wanted = call.integer(i + 1);
                if (wanted < 1) {
                    throw Call.syntax();
                }
                count = (int) Math.min(SCAN_COUNT_MAX, wanted);
            } else if (call.is(i, "MATCH")) {
                match = new Glob(call.arguments().bytes(i + 1));
            } else if (call.is(i, "TYPE")) {
                type = call.text(i + 1);
            } else {
                throw Call.syntax();
            }
        }
        Reply keys = call.loop().newReply(call.reply().isResp3());
        try {
            KeyCollector collector = new KeyCollector(keys, call.allowed(), match, type);
            do {
                cursor = call.access().scan(cursor, count - collector.visited, collector, collector::room);
            } while (cursor != 0 && collector.visited < count);
            call.reply().array(2);
            call.reply().bulk(Long.toUnsignedString(cursor));
            call.reply().array(collector.taken);
            call.reply().append(keys);
        } catch (Throwable failed) {
            keys.discard();
            throw failed;
        }
    }

    private void randomKey(Call call) {
        Reply reply = call.reply();
        KeyCollector one = new KeyCollector(reply, AllowedNames.ALL, null, null);
        call.access().randomEntry(random.nextLong(), one, one::room);
        if (one.taken == 0) {
            reply.nullBulk();
        }
    }

    /** Writes the visited keys that match. */
    static final class KeyCollector implements EntryVisitor {
        private final Reply into;
        private final AllowedNames allowed;
        private final @Nullable Glob match;
        /** Null for every type. */
        private final @Nullable String type;

        private @Nullable NativeText roomName;
        private int visited;
        private int taken;

        KeyCollector(Reply into, AllowedNames allowed, @Nullable Glob match, @Nullable String type) {
            this.allowed = allowed;
            this.into = into;
            this.match = match;
            this.type = type;
        }

        @Override
        public void entry(long entry) {
            visit(Entry.key(entry), Entry.keyLength(entry), Entry.type(entry).text());
        }

        void room(Room room) {
            NativeText name = roomName == null ? new NativeText() : roomName;
            roomName = name.set(room.name());
            visit(name.address(), name.length(), "stream");
        }

        private void visit(long key, int length, String itsType) {
            visited++;
            if ((type == null || type.equalsIgnoreCase(itsType))
                    && (match == null || match.matches(key, length))
                    && allowed.contains(key, length)) {
                taken++;
                into.bulk(key, length);
            }
        }

        int visited() {
            return visited;
        }

        int taken() {
            return taken;
        }
    }
}
