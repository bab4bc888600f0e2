package io.synap.replication.doctor;

import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.log.WalScanner;
import io.synap.replication.snapshot.SnapshotReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** Reads one system record from the snapshot and the log of a directory, without loading the data. Confined to one thread; used once. */
public final class SystemRecordReader {
    private static final int BUFFER_BYTES = 64 << 10;

    private final byte[] name;
    private byte[] value = {};

    private SystemRecordReader(String name) {
        this.name = name.getBytes(StandardCharsets.UTF_8);
    }

    /**
     * The last value of the record as text; empty if there is none.
     *
     * @param content the result of the directory's examination
     */
    public static String read(FileStore files, Path directory, RepairPlan content, String name) throws IOException {
        SystemRecordReader reader = new SystemRecordReader(name);
        if (content.base().isPresent()) {
            Path path = directory.resolve(content.base().get().fileName());
            try (SnapshotReader snapshot = new SnapshotReader(files, path);
                    FileIoBuffer buffer = new FileIoBuffer(BUFFER_BYTES)) {
                snapshot.readShard(HashSlots.shardOf(reader.name), buffer, reader::visitItems);
            }
        }
        // The log can begin before the snapshot. It still has every later change, so the last value in it is the
        // newest.
        List<Long> segments = content.segments(files, directory);
        var _ = new WalScanner(files, directory, (_, _, _, operation) -> reader.visit(operation)).scan(segments);
        return new String(reader.value, StandardCharsets.UTF_8);
    }

    /** Visits the items of a snapshot chunk. Each item is a version and an encoded operation. */
    private void visitItems(long address, long length) {
        for (long at = address; at < address + length; at += Long.BYTES + EncodedOperation.length(at + Long.BYTES)) {
            visit(at + Long.BYTES);
        }
    }

    private void visit(long operation) {
        byte type = EncodedOperation.type(operation);
        if (type == OperationType.RECORD_ITEM && hasName(operation)) {
            OperationBodyReader body = new OperationBodyReader().wrap(operation);
            body.skip(Long.BYTES);
            value = body.getByteArray();
        } else if (type == OperationType.RECORD_PUT && hasName(operation)) {
            value = RawMemory.toArray(
                    EncodedOperation.valueAddress(operation), EncodedOperation.valueLength(operation));
        } else if (type == OperationType.RECORD_REMOVE && hasName(operation)) {
            value = new byte[0];
        }
    }

    private boolean hasName(long operation) {
        return Arrays.equals(
                name, RawMemory.toArray(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation)));
    }
}
