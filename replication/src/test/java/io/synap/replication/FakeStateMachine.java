package io.synap.replication;

import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.SystemRecordOperation;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.ShardImageOverrunException;
import io.synap.protocol.state.StateMachine;
import io.synap.replication.files.FileIoBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A simple state machine with one map for each shard. Thread-safe: each shard has a lock. */
public final class FakeStateMachine implements StateMachine {
    private record Value(Bytes bytes, long version) {
        /** One character per byte. Escaping random bytes would take most of the time of a test. */
        @Override
        public String toString() {
            byte[] content = bytes.toArray();
            return version + ":" + content.length + ":" + new String(content, StandardCharsets.ISO_8859_1);
        }
    }

    private static final class Shard {
        private final Map<String, Value> values = new TreeMap<>();
        private long sequence;
        private long time;
    }

    /** The key with the part of a sequence that recoveries have added. As a key, it is a part of the images. */
    private static final String RECOVERY_GAPS = "recovery gaps";

    private final List<Shard> shards = new ArrayList<>();
    /** How many images fail before the next one succeeds. */
    private int imagesToFail;

    private volatile @Nullable Error imageError;

    public FakeStateMachine() {
        for (int i = 0; i < HashSlots.SHARDS; i++) {
            shards.add(new Shard());
        }
    }

    /** The lock for changing a shard and appending its operations. */
    public Object lock(int shard) {
        return shards.get(shard);
    }

    /** From now on no image can be opened. */
    public void failImagesFor(Error reason) {
        imageError = reason;
    }

    public void failImages(int count) {
        imagesToFail = count;
    }

    /** The whole content, for comparisons. */
    public String content(int shard) {
        Shard it = shards.get(shard);
        synchronized (it) {
            Map<String, Value> values = new TreeMap<>(it.values);
            values.remove(RECOVERY_GAPS);
            return operations(shard) + "@" + it.time + values;
        }
    }

    /** The number of applied operations, without skipped numbers. */
    public long operations(int shard) {
        Shard it = shards.get(shard);
        synchronized (it) {
            return EpochSequenceNumbers.count(it.sequence - recoveryGaps(it));
        }
    }

    private static long recoveryGaps(Shard shard) {
        Value gaps = shard.values.get(RECOVERY_GAPS);
        return gaps == null ? 0 : Long.parseLong(gaps.bytes().toString());
    }

    @Override
    public long sequence(int shard) {
        Shard it = shards.get(shard);
        synchronized (it) {
            return it.sequence;
        }
    }

    @Override
    public long time(int shard) {
        return shards.get(shard).time;
    }

    @Override
    public void replay(int shard, long sequence, long time, long operation) {
        Shard it = shards.get(shard);
        synchronized (it) {
            if (sequence != EncodedOperation.sequenceAfter(it.sequence, operation)) {
                throw new IllegalStateException("a sequence does not follow " + it.sequence);
            }
            switch (OperationCodec.decode(operation)) {
                case KvOperation.Set set -> it.values.put(set.key().toString(), new Value(set.value(), sequence));
                case ShardControlOperation.SkipSequences _, ShardControlOperation.LoadMigrationChunks _ -> {}
                case ShardControlOperation.StartIncarnation _, SystemRecordOperation.Put _ -> {
                    long gaps = recoveryGaps(it) + sequence - it.sequence;
                    it.values.put(RECOVERY_GAPS, new Value(Bytes.utf8(Long.toString(gaps)), sequence));
                }
                default -> throw new IllegalStateException("only sets are known here");
            }
            it.sequence = sequence;
            it.time = time;
        }
    }

    @Override
    public ShardImage openImage(int shard) {
        Shard it = shards.get(shard);
        Error error = imageError;
        if (error != null) {
            throw error;
        }
        synchronized (it) {
            return new Image(
                    it.sequence, it.time, new TreeMap<>(it.values).entrySet().iterator());
        }
    }

    @Override
    public void restoreItems(int shard, long address, long length) {
        Shard it = shards.get(shard);
        for (long at = address; at < address + length; ) {
            long version = RawMemory.getLong(at);
            KvOperation.Set set = (KvOperation.Set) OperationCodec.decode(at + 8);
            it.values.put(set.key().toString(), new Value(set.value(), version));
            at += 8 + io.synap.protocol.oplog.EncodedOperation.length(at + 8);
        }
    }

    @Override
    public void completeRestore(int shard, long sequence, long time) {
        Shard it = shards.get(shard);
        it.sequence = sequence;
        it.time = time;
    }

    private final class Image implements ShardImage {
        private final long sequence;
        private final long time;
        private final Iterator<Map.Entry<String, Value>> entries;
        private final boolean failing;

        Image(long sequence, long time, Iterator<Map.Entry<String, Value>> entries) {
            this.sequence = sequence;
            this.time = time;
            this.entries = entries;
            this.failing = imagesToFail-- > 0;
        }

        @Override
        public long sequence() {
            return sequence;
        }

        @Override
        public long time() {
            return time;
        }

        @Override
        public boolean next(Sink sink) throws java.io.IOException {
            if (!entries.hasNext()) {
                return false;
            }
            if (failing) {
                throw new ShardImageOverrunException("too much changed meanwhile");
            }
            Map.Entry<String, Value> entry = entries.next();
            KvOperation.Set set =
                    TestOperations.set(entry.getKey(), entry.getValue().bytes().toArray());
            try (FileIoBuffer buffer = new FileIoBuffer(8 + OperationCodec.encodedLengthMax(set))) {
                RawMemory.putLong(buffer.address(), entry.getValue().version());
                int length = OperationCodec.encode(set, buffer.address() + 8);
                sink.items(buffer.address(), 8L + length);
            }
            return true;
        }

        @Override
        public void close() {}
    }
}
