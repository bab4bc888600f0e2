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

/**
 * Writes the keys and function libraries of all shard groups to an RDB file. Confined to one run.
 *
 * <p>Small keys are read with pipelined MULTI/DUMP/EXEC, and large collections with DUMP outside a transaction. Large
 * rooms (Synap's streams) and keys whose DUMP is refused are read in pages, with range and scan commands.
 *
 * <p>{@link ImportedKey}, which is shared with the import, holds a key's database, name and expiry time (0 for none or
 * not read yet).
 */
final class RdbExporter {

    /**
     * The approximate total size of the keys in one pipeline. Larger rooms are paged, because DUMP would block their
     * shard for too long.
     */
    private static final long PIPELINE_BYTES = 4 << 20;

    /** Rooms with more events are paged, because MEMORY USAGE does not count events on disk. */
    private static final int DUMP_EVENTS_MAX = 500;

    /** In a transaction, DUMP of a larger collection would block its shard for too long. */
    private static final long TRANSACTION_BYTES_MAX = 256 << 10;

    private static final int ATTEMPTS_MAX = 3;

    /** The reply of PEXPIRETIME for a missing key. */
    private static final long MISSING_KEY = -2;

    /** A key's type and size. Its expiry time is read later, together with the value. */
    private record SizedKey(ImportedKey key, String type, long bytes) {
        /**
         * Whether to dump the key outside a transaction, where DUMP reads a snapshot of the collection incrementally.
         */
        boolean isTooLargeForTransaction() {
            return bytes > TRANSACTION_BYTES_MAX && !type.equals("string") && !type.equals("stream");
        }
    }

    /** Thrown to abort the export of one key. */
    private static final class KeySkippedException extends RuntimeException {
        private static final long serialVersionUID = 1;

        KeySkippedException(String reason) {
            super(reason, null, false, false);
        }
    }

    /**
     * The counters of the export. The class is shared with the import, so its field {@code imported} counts the
     * exported keys here.
     */
    final RedisImportCheckpoint results = new RedisImportCheckpoint();

    private final RdbFileWriter file;
    private final KeyFingerprints seen;
    private final ProgressBar progress;

    /** The number of server-internal streams, which are not exported. */
    private long internalRooms;

    private boolean hasSuspendedExpiry;

    RdbExporter(RdbFileWriter file, KeyFingerprints seen, ProgressBar progress) {
        this.file = file;
        this.seen = seen;
        this.progress = progress;
    }

    long internalRooms() {
        return internalRooms;
    }

    boolean hasSuspendedExpiry() {
        return hasSuspendedExpiry;
    }

    void export(RedisNodeConnections nodes) {
        nodes.missingSlots().ifPresent(results::skipSlots);
        byte[] payload = LiveRedisImportSource.bytes(nodes.first().connection.call("FUNCTION", "DUMP"));
        for (byte[] code : RdbDumpPayload.readLibraries(payload, RedisImportSource.STRING_BYTES_MAX)) {
            file.writeLibrary(code);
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
                // SCAN can return a key twice, and Redis refuses to load an RDB file with duplicate keys.
                (seen.add(database, name) ? names : repeated).add(name);
            }
        }
        List<ImportedKey> pipeline = new ArrayList<>();
        long bytes = 0;
        for (SizedKey each : readTypesAndSizes(node.connection, database, names)) {
            if (bytes + each.bytes > PIPELINE_BYTES) {
                dumpInTransactions(node.connection, pipeline);
                bytes = 0;
            }
            boolean isRoom = each.type.equals("stream");
            long memoryBytes = isRoom ? RoomMemoryBytes.read(node, each.key.name()) : 0;
            if (memoryBytes != 0) {
                exportWithMemoryBytes(node.connection, each.key, memoryBytes);
            } else if (isRoom && (each.bytes > PIPELINE_BYTES || exceedsDumpEventLimit(node, each.key))) {
                exportInPages(node.connection, each.key);
            } else if (each.isTooLargeForTransaction()) {
                dumpWithoutTransaction(node.connection, each.key);
            } else {
                pipeline.add(each.key);
                bytes += each.bytes;
            }
        }
        dumpInTransactions(node.connection, pipeline);
        // A name also repeats if a room and a key share it. An RDB file can hold only one of them, so the room is
        // reported as skipped.
        for (byte[] name : repeated) {
            if (!node.isRoom(name) && node.tryCall("XINFO", "GROUPS", name).isPresent()) {
                results.skip("it is a room with the name of a key", new ImportedKey(database, name, 0));
            }
        }
        progress.advance(names.size());
    }

    /** Exports a room with history in pages, because most of its events can be on disk. */
    private void exportWithMemoryBytes(CliRespConnection synap, ImportedKey room, long memoryBytes) {
        RdbFileWriter.Mark start = file.mark();
        long exportedBefore = results.imported;
        file.writeMemoryBytes(memoryBytes);
        exportInPages(synap, room);
        // Without its room, the setting would apply to the next key.
        if (results.imported == exportedBefore) {
            file.rollBack(start);
        }
    }

    private static boolean exceedsDumpEventLimit(Node node, ImportedKey room) {
        return node.tryCall("XLEN", room.name()).map(Value::integer).orElse(0L) > DUMP_EVENTS_MAX;
    }

    private List<SizedKey> readTypesAndSizes(CliRespConnection synap, long database, List<byte[]> names) {
        for (byte[] name : names) {
            synap.send(List.of("TYPE", name));
            synap.send(List.of("MEMORY", "USAGE", name));
        }
        List<SizedKey> keys = new ArrayList<>();
        for (byte[] name : names) {
            Optional<Value> type = RedisNodeConnections.unlessRefused(synap::receive);
            // A key of unknown size is treated as large.
            long bytes = RedisNodeConnections.unlessRefused(synap::receive)
                    .filter(size -> !size.isNull())
                    .map(Value::integer)
                    .orElse(PIPELINE_BYTES + 1);
            ImportedKey key = new ImportedKey(database, name, 0);
            if (type.isEmpty()) {
                results.skip("the user may not read it", key);
            } else if (!type.get().text().equals("none")) {
                keys.add(new SizedKey(key, type.get().text(), bytes));
            }
        }
        return keys;
    }

    /** Exports each key in a transaction, so that its value and TTL are read atomically. Clears the list. */
    private void dumpInTransactions(CliRespConnection synap, List<ImportedKey> keys) {
        for (ImportedKey key : keys) {
            synap.send(List.of("MULTI"));
            synap.send(List.of("PEXPIRETIME", key.name()));
            synap.send(List.of("DUMP", key.name()));
            synap.send(List.of("EXEC"));
        }
        List<ImportedKey> refused = new ArrayList<>();
        for (ImportedKey key : keys) {
            // Skips OK and the two QUEUED replies. If a command was refused, EXEC fails too.
            for (int i = 0; i < 3; i++) {
                var _ = RedisNodeConnections.unlessRefused(synap::receive);
            }
            // The EXEC reply has two elements: the expiry time and the DUMP payload.
            if (!receiveExecHeader(synap)
                    || !receiveDump(synap, key, synap.receive().integer())) {
                refused.add(key);
            }
        }
        keys.clear();
        refused.forEach(key -> exportInPages(synap, key));
    }

    /** Reads the array header of the EXEC reply. Returns false if the transaction was aborted. */
    private static boolean receiveExecHeader(CliRespConnection synap) {
        try {
            var _ = synap.receiveLine();
            return true;
        } catch (SynapClientException e) {
            if (!e.code().equals("EXECABORT")) {
                throw e;
            }
            return false;
        }
    }

    /**
     * Dumps a key without a transaction. Falls back to a transaction if the expiry times before and after DUMP differ.
     */
    private void dumpWithoutTransaction(CliRespConnection synap, ImportedKey key) {
        RdbFileWriter.Mark start = file.mark();
        long exportedBefore = results.imported;
        Optional<Long> expiresAtMillis = readExpiry(synap, key);
        synap.send(List.of("DUMP", key.name()));
        // The DUMP reply must be consumed even if the expiry time was refused; nothing is written in that case.
        if (!receiveDump(synap, key, expiresAtMillis.orElse(MISSING_KEY)) || expiresAtMillis.isEmpty()) {
            exportInPages(synap, key);
        } else if (!expiresAtMillis.equals(readExpiry(synap, key))) {
            file.rollBack(start);
            results.imported = exportedBefore;
            dumpInTransactions(synap, new ArrayList<>(List.of(key)));
        }
    }

    /** Returns the result of PEXPIRETIME; empty if the user may not read the key. */
    private static Optional<Long> readExpiry(CliRespConnection synap, ImportedKey key) {
        return RedisNodeConnections.unlessRefused(() -> synap.call("PEXPIRETIME", key.name()))
                .map(Value::integer);
    }

    /**
     * Receives the reply of DUMP, and writes and counts the key unless it no longer exists. Returns false if the server
     * refused DUMP. The expiry time is the reply of PEXPIRETIME.
     */
    private boolean receiveDump(CliRespConnection synap, ImportedKey key, long expiresAtMillis) {
        try {
            var _ = synap.receiveBulk((payload, length) -> {
                if (expiresAtMillis != MISSING_KEY) {
                    file.writeKey(
                            key.database(),
                            key.name(),
                            unshiftExpiry(expiresAtMillis),
                            payload,
                            length,
                            this::unshiftFieldExpiry);
                    results.imported++;
                }
            });
            return true;
        } catch (SynapClientException e) {
            if (!RedisNodeConnections.isRefusal(e) && !e.code().equals("BUSY")) {
                throw e;
            }
            return false;
        }
    }

    /**
     * Returns the expiry time to export; 0 for none. A running {@code import redis --follow} stores expiry times
     * shifted into the far future ({@link SuspendedExpiry}). This removes such a shift, and then sets
     * {@link #hasSuspendedExpiry}.
     */
    private long unshiftExpiry(long stored) {
        long expiresAtMillis = SuspendedExpiry.original(stored);
        hasSuspendedExpiry |= expiresAtMillis != stored;
        return Math.max(0, expiresAtMillis);
    }

    private RdbValueElement unshiftFieldExpiry(RdbValueElement item) {
        return item instanceof RdbValueElement.Field(byte[] name, byte[] value, long expiresAtMillis)
                ? new RdbValueElement.Field(name, value, unshiftExpiry(expiresAtMillis))
                : item;
    }

    /**
     * Exports a key in pages. Concurrent writes could duplicate or omit elements, so WATCH detects them and the key is
     * retried. Streams are exempt, because their order is stable.
     */
    private void exportInPages(CliRespConnection synap, ImportedKey scannedKey) {
        RdbFileWriter.Mark start = file.mark();
        String skipReason = "it is too large for DUMP, and changes while it is read";
        try {
            for (int i = 0; i < ATTEMPTS_MAX; i++) {
                var _ = synap.call("WATCH", scannedKey.name());
                String type = synap.call("TYPE", scannedKey.name()).text();
                long expiresAtMillis =
                        synap.call("PEXPIRETIME", scannedKey.name()).integer();
                ImportedKey key =
                        new ImportedKey(scannedKey.database(), scannedKey.name(), unshiftExpiry(expiresAtMillis));
                boolean isWritten = writeUnlessTypeChanged(synap, key, type);
                if ((isUnchanged(synap) || type.equals("stream")) && isWritten) {
                    // Nothing was written if the key has been deleted since the scan.
                    results.imported += file.size() > start.position() ? 1 : 0;
                    return;
                }
                file.rollBack(start);
            }
        } catch (KeySkippedException e) {
            skipReason = String.valueOf(e.getMessage());
        } catch (SynapClientException e) {
            skipReason = RedisImportTarget.refusalReason(e);
        }
        var _ = synap.call("UNWATCH");
        file.rollBack(start);
        results.skip(skipReason, scannedKey);
    }

    /** Writes a key. Returns false if its type has changed in the meantime. */
    private boolean writeUnlessTypeChanged(CliRespConnection synap, ImportedKey key, String type) {
        RdbFileWriter.Mark start = file.mark();
        try {
            if (!writePages(synap, key, type, /* withFieldTtls= */ false)) {
                file.rollBack(start);
                var _ = writePages(synap, key, type, /* withFieldTtls= */ true);
            }
            return true;
        } catch (SynapClientException e) {
            if (!e.code().equals("WRONGTYPE")) {
                throw e;
            }
            return false;
        }
    }

    /** Whether the watched key is unmodified: otherwise the server aborts this empty transaction. */
    private static boolean isUnchanged(CliRespConnection synap) {
        var _ = synap.call("MULTI");
        return !synap.call("EXEC").isNull();
    }

    /** Writes a key. Returns false if it must be rewritten in the RDB format with hash field TTLs. */
    private boolean writePages(CliRespConnection synap, ImportedKey key, String type, boolean withFieldTtls) {
        boolean[] fitsFormat = {true};
        file.writeKey(
                key.database(),
                key.name(),
                key.deadline(),
                withFieldTtls,
                items -> new PagedKeyReader(synap, key.name(), item -> {
                            if (item instanceof RdbValueElement.Unsupported(String reason)) {
                                throw new KeySkippedException(reason);
                            }
                            fitsFormat[0] &= withFieldTtls
                                    || !(item instanceof RdbValueElement.Field field && field.deadline() != 0);
                            items.accept(unshiftFieldExpiry(item));
                        })
                        .read(type));
        return fitsFormat[0];
    }
}
