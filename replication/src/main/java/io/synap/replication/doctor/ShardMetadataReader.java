package io.synap.replication.doctor;

import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.state.ShardPlacement;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.log.WalRecordVisitor;
import io.synap.replication.log.WalScanner;
import io.synap.replication.snapshot.SnapshotReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Reads the system records and the placements of the shards from a log and its snapshot, without loading the data.
 * Confined to one thread.
 *
 * <p>It visits the log first. The log can begin before the snapshot, but has every later change, so its last value is
 * the newest. A shard of the snapshot is read only when it is asked for.
 */
public final class ShardMetadataReader implements WalRecordVisitor {
    private static final int BUFFER_BYTES = 64 << 10;

    private final FileStore files;
    private final Optional<Path> snapshot;
    private final OperationBodyReader body = new OperationBodyReader();

    /** A removed record has an empty entry, which hides its value in the snapshot. */
    private final Map<String, Optional<Bytes>> records = new HashMap<>();

    private final Map<Integer, ShardPlacement> placements = new HashMap<>();

    /** The shards of the snapshot that were read; bit i is shard i. */
    private long readShards;

    public ShardMetadataReader(FileStore files, Optional<Path> snapshot) {
        this.files = files;
        this.snapshot = snapshot;
    }

    /**
     * Scans the log of a directory.
     *
     * @param content the result of the directory's examination
     */
    public static ShardMetadataReader of(FileStore files, Path directory, RepairPlan content) throws IOException {
        ShardMetadataReader reader =
                new ShardMetadataReader(files, content.base().map(base -> base.path(directory)));
        var _ = new WalScanner(files, directory, reader).scan(content.segments(files, directory));
        return reader;
    }

    @Override
    public void operation(int shard, long sequence, long time, long operation) {
        byte type = EncodedOperation.type(operation);
        if (type == OperationType.RECORD_PUT) {
            byte[] value = RawMemory.toArray(
                    EncodedOperation.valueAddress(operation), EncodedOperation.valueLength(operation));
            records.put(nameOf(operation), Optional.of(Bytes.of(value)));
        } else if (type == OperationType.RECORD_REMOVE) {
            records.put(nameOf(operation), Optional.empty());
        } else if (type == OperationType.MOVE_PLACE) {
            placements.put(shard, OperationCodec.readPlacement(body.wrap(operation)));
        }
    }

    /** The value of a system record as text; empty if there is none. */
    public String text(String name) throws IOException {
        readSnapshot(HashSlots.shardOf(name.getBytes(StandardCharsets.UTF_8)));
        return records.getOrDefault(name, Optional.empty())
                .map(value -> new String(value.toArray(), StandardCharsets.UTF_8))
                .orElse("");
    }

    /** Returns a mutable copy of all system records. */
    public Map<String, Bytes> records() throws IOException {
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            readSnapshot(shard);
        }
        Map<String, Bytes> present = new HashMap<>();
        records.forEach((name, value) -> value.ifPresent(bytes -> present.put(name, bytes)));
        return present;
    }

    public ShardPlacement placement(int shard) throws IOException {
        readSnapshot(shard);
        return placements.getOrDefault(shard, ShardPlacement.INITIAL);
    }

    private void readSnapshot(int shard) throws IOException {
        if (snapshot.isEmpty() || (readShards & 1L << shard) != 0) {
            return;
        }
        try (SnapshotReader reader = new SnapshotReader(files, snapshot.get());
                FileIoBuffer buffer = new FileIoBuffer(BUFFER_BYTES)) {
            reader.readShard(shard, buffer, (address, length) -> visitItems(shard, address, length));
        }
        readShards |= 1L << shard;
    }

    /** Visits the items of a snapshot block. Each item is a version and an encoded operation. */
    private void visitItems(int shard, long address, long length) {
        for (long at = address; at < address + length; at += Long.BYTES + EncodedOperation.length(at + Long.BYTES)) {
            long item = at + Long.BYTES;
            if (EncodedOperation.type(item) == OperationType.RECORD_ITEM) {
                body.wrap(item).skip(Long.BYTES);
                records.putIfAbsent(nameOf(item), Optional.of(Bytes.of(body.getByteArray())));
            } else if (EncodedOperation.type(item) == OperationType.PLACEMENT_ITEM) {
                placements.putIfAbsent(shard, OperationCodec.readPlacement(body.wrap(item)));
            }
        }
    }

    private static String nameOf(long operation) {
        return new String(
                RawMemory.toArray(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation)),
                StandardCharsets.UTF_8);
    }
}
