package io.synap.cli.redis;

import io.synap.cli.output.CliOutput;
import io.synap.cli.redis.RedisNodeConnections.Node;
import io.synap.client.error.SynapClientException;
import io.synap.protocol.rdb.DumpPayloadWriter;
import io.synap.protocol.rdb.RdbValueElement;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes imported keys to Synap in pipelined batches, counts the results, and saves checkpoints from which an
 * interrupted import resumes. An empty {@code skipReason} means that the key is not skipped. Confined to one run.
 */
final class RedisImporter {

    /** The first batch is small, so that the first checkpoint is early. Batches then grow, because each waits for an fsync. */
    private static final int FIRST_BATCH_KEYS = 1000;

    private static final int BATCH_KEYS_MAX = 8000;
    private static final long BATCH_BYTES = 2 << 20;
    private static final long CHECKPOINT_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * A key that was sent in one command, whose reply is outstanding.
     *
     * @param replacesRoom whether a request for the {@code memory_bytes} of the replaced room precedes the command
     */
    private record PendingWrite(ImportedKey key, Node node, List<RdbValueElement> items, boolean replacesRoom) {}

    private final RedisImportTarget target;
    private final RedisImportCheckpoint checkpoint;
    private final Path checkpointFile;
    private final CliOutput output;
    private final Runnable afterKey;
    private final List<PendingWrite> batch = new ArrayList<>();
    private long batchBytes;

    /** The time of the next save. The first one follows the first batch. */
    private long nextSaveNanos = System.nanoTime();

    private long importedAtLastCheckpoint;
    private long unchangedCount;
    private boolean hasLostMemoryBytes;

    RedisImporter(
            RedisImportTarget target,
            RedisImportCheckpoint checkpoint,
            Path checkpointFile,
            CliOutput output,
            Runnable afterKey) {
        this.target = target;
        this.checkpoint = checkpoint;
        this.checkpointFile = checkpointFile;
        this.output = output;
        this.afterKey = afterKey;
        importedAtLastCheckpoint = checkpoint.imported;
    }

    /** The number of imported keys that already existed with the same content. */
    long unchangedCount() {
        return unchangedCount;
    }

    void note(String text) {
        output.note(text);
    }

    /**
     * Saves a checkpoint if one is due and the writes are durable. All keys before the position, and none after it,
     * must have been passed to {@link #importKey}.
     */
    void checkpointIfDue(Supplier<String> position) {
        if (checkpoint.imported > importedAtLastCheckpoint && System.nanoTime() - nextSaveNanos >= 0) {
            if (flushAndSync()) {
                checkpoint.position = position.get();
                checkpoint.countEvictions(target);
                checkpoint.save(checkpointFile);
            }
            importedAtLastCheckpoint = checkpoint.imported;
            nextSaveNanos = System.nanoTime() + CHECKPOINT_INTERVAL_NANOS;
        }
    }

    /** Waits until the server has acknowledged all writes. Returns whether they are durable. */
    boolean flushAndSync() {
        flush();
        return target.sync();
    }

    void importLibrary(byte[] code) {
        flush();
        String skipReason = target.sizeLimitError(List.of(code));
        try {
            if (skipReason.isEmpty()) {
                target.loadLibrary(code);
                checkpoint.libraries++;
                return;
            }
        } catch (SynapClientException e) {
            skipReason = RedisImportTarget.refusalReason(e);
        }
        checkpoint.skip(
                skipReason,
                new String(code, StandardCharsets.UTF_8).lines().findFirst().orElse(""));
    }

    /**
     * Imports one key.
     *
     * @param value emits the key's elements to the consumer that it is given
     */
    void importKey(ImportedKey key, Consumer<Consumer<RdbValueElement>> value) {
        KeyImport keyImport = new KeyImport(key);
        value.accept(keyImport::add);
        keyImport.end();
        checkpoint.read++;
        afterKey.run();
    }

    /** Buffers the elements of a key, and switches to a chunked import if they exceed the chunk size. */
    private final class KeyImport {
        private final ImportedKey key;
        private final long now = System.currentTimeMillis();
        private final List<RdbValueElement> items = new ArrayList<>();
        private long bytes;
        private String skipReason = "";
        private @Nullable LargeKeyImporter chunkedImporter;

        KeyImport(ImportedKey key) {
            this.key = key;
        }

        private boolean isExpired(long deadline) {
            return deadline != 0 && deadline <= now;
        }

        void add(RdbValueElement item) {
            if (!skipReason.isEmpty()
                    || isExpired(key.deadline())
                    || (item instanceof RdbValueElement.Field field && isExpired(field.deadline()))) {
                return;
            }
            if (item instanceof RdbValueElement.Unsupported(String reason)) {
                skipReason = reason;
                return;
            }
            items.add(item);
            bytes += item.bytes();
            if (bytes > target.chunkBytes() && !(item instanceof RdbValueElement.Text)) {
                if (chunkedImporter == null) {
                    flush();
                    chunkedImporter = new LargeKeyImporter(target, key);
                }
                skipReason = chunkedImporter.writeChunk(items);
                items.clear();
                bytes = 0;
            }
        }

        void end() {
            if (chunkedImporter != null) {
                endLarge(chunkedImporter);
            } else if (!skipReason.isEmpty()) {
                checkpoint.skip(skipReason, key);
            } else if (items.isEmpty()) {
                checkpoint.expired++;
            } else {
                send(key, items, bytes);
            }
        }

        private void endLarge(LargeKeyImporter largeKey) {
            skipReason = skipReason.isEmpty() ? largeKey.writeChunk(items) : skipReason;
            skipReason = skipReason.isEmpty() ? largeKey.complete() : skipReason;
            largeKey.discard();
            recordResult(key, skipReason);
            unchangedCount += skipReason.isEmpty() && largeKey.keepsExistingKey() ? 1 : 0;
            if (skipReason.isEmpty() && largeKey.hasLostMemoryBytes()) {
                noteLostMemoryBytes(key);
            }
        }
    }

    private void send(ImportedKey key, List<RdbValueElement> items, long bytes) {
        List<Object> command = command(key, items);
        String skipReason = target.sizeLimitError(command);
        if (!skipReason.isEmpty()) {
            checkpoint.skip(skipReason, key);
            return;
        }
        // Switching the database is a blocking SELECT, so no replies may be outstanding.
        if (!batch.isEmpty() && batch.getLast().key.database() != key.database()) {
            flush();
        }
        try {
            Node node = target.select(key);
            boolean replacesRoom = target.replaces() && isRoom(items);
            if (replacesRoom) {
                RoomMemoryBytes.request(node, key.name());
            }
            node.connection.send(command);
            batch.add(new PendingWrite(key, node, items, replacesRoom));
            batchBytes += bytes + key.name().length;
        } catch (SynapClientException e) {
            checkpoint.skip(RedisImportTarget.refusalReason(e), key);
        }
        if (batch.size() >= Math.clamp(checkpoint.imported, FIRST_BATCH_KEYS, BATCH_KEYS_MAX)
                || batchBytes > BATCH_BYTES) {
            flush();
        }
    }

    private static boolean isRoom(List<RdbValueElement> items) {
        return items.getFirst() instanceof RdbValueElement.Event
                || items.getFirst() instanceof RdbValueElement.Counters;
    }

    /**
     * Builds SET for a string, and RESTORE for any other type. The key's deadline is its expiry time in epoch
     * milliseconds, or 0 for none.
     */
    private List<Object> command(ImportedKey key, List<RdbValueElement> items) {
        List<Object> command = new ArrayList<>();
        if (items.getFirst() instanceof RdbValueElement.Text(byte[] value)) {
            command.addAll(List.of("SET", key.name(), value));
            command.addAll(key.deadline() == 0 ? List.of() : List.of("PXAT", key.deadline()));
            command.addAll(target.replaces() ? List.of() : List.of("NX"));
        } else {
            command.addAll(List.of("RESTORE", key.name(), key.deadline(), DumpPayloadWriter.of(items), "ABSTTL"));
            command.addAll(target.replaces() ? List.of("REPLACE") : List.of());
        }
        return command;
    }

    /** Receives the replies of the batch. A key that exists with the same content counts as imported. */
    void flush() {
        List<PendingWrite> existing = new ArrayList<>();
        List<Runnable> settings = new ArrayList<>();
        for (PendingWrite sent : batch) {
            long replaced = sent.replacesRoom ? RoomMemoryBytes.receive(sent.node) : 0;
            long memoryBytes = replaced != 0 ? replaced : sent.key.memoryBytes();
            try {
                // For an existing key, SET NX returns null and RESTORE fails with BUSYKEY.
                if (sent.node.connection.receive().isNull()) {
                    existing.add(sent);
                } else {
                    recordResult(sent.key, "");
                    if (memoryBytes != 0 && isRoom(sent.items)) {
                        settings.add(() -> configureHistory(sent, memoryBytes));
                    }
                }
            } catch (SynapClientException e) {
                if (e.code().equals("BUSYKEY")) {
                    existing.add(sent);
                } else {
                    recordResult(sent.key, RedisImportTarget.refusalReason(e));
                }
            }
        }
        batch.clear();
        batchBytes = 0;
        settings.forEach(Runnable::run);
        existing.forEach(sent -> sent.node.connection.send(List.of("DUMP", sent.key.name())));
        for (PendingWrite sent : existing) {
            ValueDigest expected = new ValueDigest();
            sent.items.forEach(expected);
            boolean isUnchanged = RedisImportTarget.receiveAndCompare(sent.node, expected);
            unchangedCount += isUnchanged ? 1 : 0;
            recordResult(sent.key, isUnchanged ? "" : RedisImportTarget.EXISTS);
        }
    }

    private void configureHistory(PendingWrite room, long memoryBytes) {
        Optional<Boolean> wasCreated = RoomMemoryBytes.write(room.node, room.key.name(), memoryBytes);
        if (wasCreated.isEmpty()) {
            noteLostMemoryBytes(room.key);
        } else if (wasCreated.get() && room.key.deadline() != 0) {
            // The room has expired since RESTORE, and must not return as an empty one.
            var _ = room.node.tryCall("PEXPIREAT", room.key.name(), room.key.deadline());
        }
    }

    private void noteLostMemoryBytes(ImportedKey room) {
        if (!hasLostMemoryBytes) {
            hasLostMemoryBytes = true;
            note("the server refuses memory_bytes, so rooms such as " + room + " are imported without it");
        }
    }

    private void recordResult(ImportedKey key, String skipReason) {
        if (skipReason.isEmpty()) {
            checkpoint.imported++;
            checkpoint.lastDatabase = key.database();
            checkpoint.lastKey = key.name();
        } else {
            checkpoint.skip(skipReason, key);
        }
    }
}
