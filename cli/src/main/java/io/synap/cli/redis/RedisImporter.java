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
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes imported keys to Synap in pipelined batches, counts the results, and saves checkpoints from which an
 * interrupted import resumes. An empty {@code skipReason} means that the key is not skipped. Confined to one run.
 */
final class RedisImporter {

    private static final int BATCH_KEYS_MAX = 1000;
    private static final long BATCH_BYTES = 2 << 20;
    private static final long SAVE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** A key that was sent in one command, whose reply is outstanding. */
    private record Sent(ImportedKey key, Node node, List<RdbValueElement> items) {}

    private final RedisImportTarget target;
    private final RedisImportCheckpoint checkpoint;
    private final Path checkpointFile;
    private final CliOutput output;
    private final Runnable afterKey;
    private final List<Sent> batch = new ArrayList<>();
    private long batchBytes;

    /** The time of the next save. The first one follows the first batch. */
    private long nextSaveNanos = System.nanoTime();

    private long savedKeys;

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
        savedKeys = checkpoint.imported;
    }

    void note(String text) {
        output.note(text);
    }

    /**
     * Saves a checkpoint if one is due. The caller must have passed everything before the position, and nothing after
     * it.
     */
    void reached(Supplier<String> position) {
        if (checkpoint.imported > savedKeys && System.nanoTime() - nextSaveNanos >= 0) {
            if (flushAndSync()) {
                checkpoint.position = position.get();
                checkpoint.save(checkpointFile);
            }
            savedKeys = checkpoint.imported;
            nextSaveNanos = System.nanoTime() + SAVE_NANOS;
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

    /** Imports one key. @param value emits the key's elements to the consumer that it is given */
    void importKey(ImportedKey key, Consumer<Consumer<RdbValueElement>> value) {
        Copy copy = new Copy(key);
        value.accept(copy::add);
        copy.end();
        checkpoint.read++;
        afterKey.run();
    }

    /** Buffers the elements of a key, and switches to a chunked import if they exceed the chunk size. */
    private final class Copy {
        private final ImportedKey key;
        private final long now = System.currentTimeMillis();
        private final List<RdbValueElement> items = new ArrayList<>();
        private long bytes;
        private String skipReason = "";
        private @Nullable LargeKeyImporter large;

        Copy(ImportedKey key) {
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
                if (large == null) {
                    flush();
                    large = new LargeKeyImporter(target, key);
                }
                skipReason = large.write(items);
                items.clear();
                bytes = 0;
            }
        }

        void end() {
            if (large != null) {
                endLarge(large);
            } else if (!skipReason.isEmpty()) {
                checkpoint.skip(skipReason, key);
            } else if (items.isEmpty()) {
                checkpoint.expired++;
            } else {
                send(key, items, bytes);
            }
        }

        private void endLarge(LargeKeyImporter largeKey) {
            skipReason = skipReason.isEmpty() ? largeKey.write(items) : skipReason;
            skipReason = skipReason.isEmpty() ? largeKey.complete() : skipReason;
            largeKey.discard();
            recordResult(key, skipReason);
            if (skipReason.isEmpty() && largeKey.hasLostPending()) {
                checkpoint.skip("the key is imported, but not the pending entries of its removed events", key);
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
        if (!batch.isEmpty() && batch.getLast().key.database() != key.database()) {
            flush();
        }
        try {
            Node node = target.select(key);
            node.connection.send(command);
            batch.add(new Sent(key, node, items));
            batchBytes += bytes + key.name().length;
        } catch (SynapClientException e) {
            checkpoint.skip(RedisImportTarget.refusalReason(e), key);
        }
        if (batch.size() == BATCH_KEYS_MAX || batchBytes > BATCH_BYTES) {
            flush();
        }
    }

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
    private void flush() {
        List<Sent> existing = new ArrayList<>();
        for (Sent sent : batch) {
            try {
                if (sent.node.connection.receive().isNull()) {
                    existing.add(sent);
                } else {
                    recordResult(sent.key, "");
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
        existing.forEach(sent -> sent.node.connection.send(List.of("DUMP", sent.key.name())));
        for (Sent sent : existing) {
            ValueDigest expected = new ValueDigest();
            sent.items.forEach(expected);
            recordResult(
                    sent.key, RedisImportTarget.receiveAndCompare(sent.node, expected) ? "" : RedisImportTarget.EXISTS);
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
