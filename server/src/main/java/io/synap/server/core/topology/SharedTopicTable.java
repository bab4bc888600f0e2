package io.synap.server.core.topology;

import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * This group's copies of the {@link SharedTopic}s: an index of their system records. Thread-safe. It changes under the
 * lock of the record's shard and is read without a lock, so a reader can hold any other shard.
 */
public final class SharedTopicTable {
    /**
     * The system record whose version is the version of the copies. Its value lists the tombstones as 64-bit integers,
     * oldest first.
     */
    public static final String VERSION_RECORD = "topics";

    private static final String PREFIX = "topics/";
    private static final byte[] PREFIX_BYTES = PREFIX.getBytes(StandardCharsets.UTF_8);

    private final StorageEngine engine;
    private final Map<Bytes, SharedTopic> topics = new ConcurrentHashMap<>();

    /** The cached result of {@link #all}; null after a change. Guarded by this. */
    private @Nullable Map<Bytes, SharedTopic> snapshot;

    SharedTopicTable(StorageEngine engine) {
        this.engine = engine;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = engine.shard(index);
            shard.lock();
            try {
                for (SystemRecordState record : shard.records().all()) {
                    recordChanged(index, record.name().toArray());
                }
            } finally {
                shard.unlock();
            }
        }
    }

    /** The name of a topic's system record. */
    public static Bytes recordNameOf(Bytes topic) {
        return Bytes.utf8(PREFIX + new String(topic.toArray(), StandardCharsets.UTF_8));
    }

    /** Returns the topics among the system records of a group. */
    public static List<SharedTopic> topicsIn(Map<String, Bytes> records) throws IOException {
        List<SharedTopic> found = new ArrayList<>();
        for (Map.Entry<String, Bytes> record : records.entrySet()) {
            if (record.getKey().startsWith(PREFIX)) {
                found.add(decode(record.getValue()));
            }
        }
        return found;
    }

    private static SharedTopic decode(Bytes value) throws IOException {
        return SharedTopic.read(new DataInputStream(new ByteArrayInputStream(value.toArray())));
    }

    /** Returns the shared topic, or null if the topic is not shared and so lies entirely in one group. */
    public @Nullable SharedTopic find(Bytes topic) {
        return topics.isEmpty() ? null : topics.get(topic);
    }

    public boolean isEmpty() {
        return topics.isEmpty();
    }

    /** Returns a snapshot of all shared topics by name. The same object is returned until a topic changes. */
    public synchronized Map<Bytes, SharedTopic> all() {
        if (snapshot == null) {
            snapshot = Collections.unmodifiableMap(new HashMap<>(topics));
        }
        return snapshot;
    }

    /** Called for each system record that was written or removed, under the lock of its shard. */
    public void recordChanged(int shard, byte[] record) {
        int length = PREFIX_BYTES.length;
        if (record.length > length && Arrays.equals(record, 0, length, PREFIX_BYTES, 0, length)) {
            set(
                    Bytes.of(Arrays.copyOfRange(record, length, record.length)),
                    engine.shard(shard).records().find(record));
        }
    }

    private synchronized void set(Bytes topic, @Nullable SystemRecordState record) {
        snapshot = null;
        if (record == null) {
            topics.remove(topic);
            return;
        }
        try {
            topics.put(topic, decode(record.value()));
        } catch (IOException e) {
            throw new UncheckedIOException("the record of the topic '" + topic + "' is corrupt", e);
        }
    }
}
