package io.synap.cli.redis;

import io.synap.cli.output.ProgressBar;
import io.synap.cli.redis.RedisNodeConnections.Node;
import io.synap.cli.resp.CliRespConnection;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.rdb.RdbDumpPayload;
import io.synap.protocol.rdb.RdbFileWriter;
import io.synap.protocol.rdb.RdbValueElement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Writes the keys and libraries of all shard groups to an RDB file. Confined to one run. */
final class RdbExporter {

    /** Keys of about this size are requested in one pipeline. DUMP of a larger room would block its shard for too long. */
    private static final long GROUP_BYTES = 4 << 20;

    /** MEMORY USAGE does not count the events of a room that are on disk. */
    private static final int DUMP_EVENTS_MAX = 500;

    private static final int ATTEMPTS_MAX = 3;

    private record Key(ImportedKey key, String type, long bytes) {}

    /** Ends the reading of a key. */
    private static final class Abandoned extends RuntimeException {
        private static final long serialVersionUID = 1;

        Abandoned(String reason) {
            super(reason, null, false, false);
        }
    }

    /** The number of exported keys is in {@code imported}. */
    final RedisImportCheckpoint results = new RedisImportCheckpoint();

    private final RdbFileWriter file;
    private final KeyFingerprints seen;
    private final ProgressBar progress;
    private long internalRooms;

    RdbExporter(RdbFileWriter file, KeyFingerprints seen, ProgressBar progress) {
        this.file = file;
        this.seen = seen;
        this.progress = progress;
    }

    long internalRooms() {
        return internalRooms;
    }

    void export(RedisNodeConnections nodes) {
        byte[] payload = LiveRedisImportSource.bytes(nodes.first().connection.call("FUNCTION", "DUMP"));
        for (byte[] code : RdbDumpPayload.libraries(payload, RedisImportSource.STRING_BYTES_MAX)) {
            file.library(code);
            results.libraries++;
        }
        for (Node node : nodes.all()) {
            node.scan((names, database) -> exportPage(node, database, names));
        }
    }

    private void exportPage(Node node, long database, List<byte[]> page) {
        List<byte[]> names = new ArrayList<>();
        List<byte[]> repeated = new ArrayList<>();
        for (byte[] name : page) {
            if (node.isInternalRoom(name)) {
                internalRooms++;
            } else {
                // SCAN can repeat a key, and Redis refuses a file that does.
                (seen.add(database, name) ? names : repeated).add(name);
            }
        }
        List<Key> group = new ArrayList<>();
        long bytes = 0;
        for (Key each : describe(node.connection, database, names)) {
            if (bytes + each.bytes > GROUP_BYTES) {
                dump(node.connection, group);
                bytes = 0;
            }
            if (each.type.equals("stream") && (each.bytes > GROUP_BYTES || isLong(node, each.key))) {
                exportInPages(node.connection, each);
            } else {
                group.add(each);
                bytes += each.bytes;
            }
        }
        dump(node.connection, group);
        for (byte[] name : repeated) {
            if (!node.isRoom(name) && node.ask("XINFO", "GROUPS", name).isPresent()) {
                results.skip("it is a room with the name of a key", new ImportedKey(database, name, 0));
            }
        }
        progress.advance(names.size());
    }

    private static boolean isLong(Node node, ImportedKey room) {
        return node.ask("XLEN", room.name()).map(Value::integer).orElse(0L) > DUMP_EVENTS_MAX;
    }

    private List<Key> describe(CliRespConnection synap, long database, List<byte[]> names) {
        for (byte[] name : names) {
            synap.send(List.of("TYPE", name));
            synap.send(List.of("PEXPIRETIME", name));
            synap.send(List.of("MEMORY", "USAGE", name));
        }
        List<Key> keys = new ArrayList<>();
        for (byte[] name : names) {
            Optional<Value> type = RedisNodeConnections.unlessRefused(synap::receive);
            Optional<Value> deadline = RedisNodeConnections.unlessRefused(synap::receive);
            long bytes = RedisNodeConnections.unlessRefused(synap::receive)
                    .filter(size -> !size.isNull())
                    .map(Value::integer)
                    .orElse(GROUP_BYTES + 1);
            if (type.isEmpty() || deadline.isEmpty()) {
                results.skip("the user may not read it", new ImportedKey(database, name, 0));
            } else if (deadline.get().integer() != -2) {
                ImportedKey key = new ImportedKey(
                        database, name, Math.max(0, deadline.get().integer()));
                keys.add(new Key(key, type.get().text(), bytes));
            }
        }
        return keys;
    }

    /** Exports the keys, and empties the list. */
    private void dump(CliRespConnection synap, List<Key> keys) {
        keys.forEach(each -> synap.send(List.of("DUMP", each.key.name())));
        List<Key> refused = new ArrayList<>();
        for (Key each : keys) {
            ImportedKey key = each.key;
            try {
                if (synap.receive((in, length) -> file.key(key.database(), key.name(), key.deadline(), in, length))) {
                    results.imported++;
                }
            } catch (SynapClientException failure) {
                if (!RedisNodeConnections.isRefusal(failure) && !failure.code().equals("BUSY")) {
                    throw failure;
                }
                refused.add(each);
            }
        }
        keys.clear();
        refused.forEach(each -> exportInPages(synap, each));
    }

    /** Pages of a collection that changes can repeat or omit elements, so WATCH guards them. Events have a fixed order. */
    private void exportInPages(CliRespConnection synap, Key key) {
        RdbFileWriter.Mark start = file.mark();
        boolean isGuarded = !key.type.equals("stream");
        String obstacle = "it is too large for DUMP, and changes while it is read";
        try {
            for (int i = 0; i < ATTEMPTS_MAX; i++) {
                var _ = isGuarded ? synap.call("WATCH", key.key.name()) : null;
                if (!write(synap, key, false)) {
                    file.rollBack(start);
                    var _ = write(synap, key, true);
                }
                if (!isGuarded || isUnchanged(synap)) {
                    results.imported += file.size() > start.position() ? 1 : 0;
                    return;
                }
                file.rollBack(start);
            }
        } catch (Abandoned unsupported) {
            obstacle = String.valueOf(unsupported.getMessage());
        } catch (SynapClientException failure) {
            obstacle = RedisImportTarget.refusal(failure);
            var _ = synap.call("UNWATCH");
        }
        file.rollBack(start);
        results.skip(obstacle, key.key);
    }

    private static boolean isUnchanged(CliRespConnection synap) {
        var _ = synap.call("MULTI");
        return !synap.call("EXEC").isNull();
    }

    /** Returns false if the key needs the format with deadlines of fields. */
    private boolean write(CliRespConnection synap, Key each, boolean withDeadlines) {
        ImportedKey key = each.key;
        boolean[] fits = {true};
        file.key(
                key.database(),
                key.name(),
                key.deadline(),
                withDeadlines,
                items -> new PagedKeyReader(synap, key.name(), item -> {
                            if (item instanceof RdbValueElement.Unsupported(String reason)) {
                                throw new Abandoned(reason);
                            }
                            fits[0] &= withDeadlines
                                    || !(item instanceof RdbValueElement.Field field && field.deadline() != 0);
                            items.accept(item);
                        })
                        .read(each.type));
        return fits[0];
    }
}
