package io.synap.replication.backup;

import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.CommittedEntryApplier.RecordSink;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.replication.log.WalRecordVisitor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The records of a {@link RestorePoint} that its write-ahead log lacks. They are kept in memory, because a running
 * member rewrites the Raft log from which they come. Confined to one thread until it is filled, and thread-safe then.
 */
final class TailRecords {
    private static final long BYTES_MAX = 256L << 20;

    private record Part(int shard, long sequence, Bytes operation) {}

    private record TailRecord(long time, List<Part> parts) {}

    private final List<TailRecord> records = new ArrayList<>();
    private final long[] sequences;
    private long bytes;

    /** Starts an empty tail after these sequences. */
    TailRecords(ShardSequenceVector logged) {
        this.sequences = logged.toArray();
    }

    boolean isEmpty() {
        return records.isEmpty();
    }

    /** The sequences after the last record. */
    ShardSequenceVector sequences() {
        return ShardSequenceVector.of(sequences);
    }

    void add(WalRecordBuilder record) throws IOException {
        bytes += record.bytes();
        if (bytes > BYTES_MAX) {
            throw new IOException("this member has more than " + (BYTES_MAX >> 20)
                    + " MiB of writes only in its Raft log; restore from another member");
        }
        List<Part> parts = new ArrayList<>();
        for (int i = 0; i < record.count(); i++) {
            long operation = record.operation(i);
            byte[] encoded = RawMemory.toArray(operation, EncodedOperation.length(operation));
            parts.add(new Part(record.shard(i), record.sequence(i), Bytes.of(encoded)));
            sequences[record.shard(i)] = record.sequence(i);
        }
        records.add(new TailRecord(record.time(), parts));
    }

    /** Adds a record that lets the numbers of all shards continue from the incarnation. */
    void addIncarnation(long incarnation, long time) throws IOException {
        var start = new ShardControlOperation.StartIncarnation(incarnation);
        try (FileIoBuffer buffer = new FileIoBuffer(OperationCodec.encodedLengthMax(start))) {
            long operation = buffer.address();
            int length = OperationCodec.encode(start, operation);
            WalRecordBuilder record = new WalRecordBuilder().begin(time);
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                record.add(shard, EncodedOperation.sequenceAfter(sequences[shard], operation), operation, length);
            }
            add(record);
        }
    }

    void forEach(RecordSink sink) throws IOException {
        WalRecordBuilder builder = new WalRecordBuilder();
        try (FileIoBuffer buffer = new FileIoBuffer(EncodedOperation.HEADER_BYTES)) {
            for (TailRecord record : records) {
                buffer.grow(
                        record.parts().stream()
                                .mapToLong(part -> part.operation().length())
                                .sum(),
                        0);
                builder.begin(record.time());
                long address = buffer.address();
                for (Part part : record.parts()) {
                    int length = part.operation().length();
                    RawMemory.copy(part.operation().toArray(), 0, address, length);
                    builder.add(part.shard(), part.sequence(), address, length);
                    address += length;
                }
                sink.accept(builder);
            }
        }
    }

    void visit(WalRecordVisitor visitor) throws IOException {
        forEach(record -> {
            for (int i = 0; i < record.count(); i++) {
                visitor.operation(record.shard(i), record.sequence(i), record.time(), record.operation(i));
            }
        });
    }
}
