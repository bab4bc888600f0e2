package io.synap.logs.query.index;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import org.apache.lucene.index.DirectoryReader;
import org.jspecify.annotations.Nullable;

/** Keeps the readers of the last searched partitions open, and so bounds the mapped files between searches. Thread-safe. */
final class PartitionReaderCache {
    private static final int READERS_MAX = 8;
    private static final Duration IDLE_MAX = Duration.ofMinutes(1);

    /** The last use of each partition, least recently used first. */
    private final SequencedMap<LogIndexPartition, Long> usedNanos = new LinkedHashMap<>();

    /** See {@link LogIndexPartition#acquire}. */
    @Nullable
    DirectoryReader acquire(LogIndexPartition partition) throws IOException {
        DirectoryReader reader = partition.acquire();
        synchronized (this) {
            usedNanos.putLast(partition, System.nanoTime());
        }
        evict();
        return reader;
    }

    /** Closes readers that are idle or exceed {@link #READERS_MAX}. */
    void evict() {
        // Close outside the lock, because closing blocks while a partition is being verified.
        takeEvicted().forEach(LogIndexPartition::closeCachedReader);
    }

    private synchronized List<LogIndexPartition> takeEvicted() {
        List<LogIndexPartition> evicted = new ArrayList<>();
        for (Map.Entry<LogIndexPartition, Long> oldest = usedNanos.firstEntry();
                oldest != null
                        && (usedNanos.size() > READERS_MAX
                                || System.nanoTime() - oldest.getValue() > IDLE_MAX.toNanos());
                oldest = usedNanos.firstEntry()) {
            evicted.add(usedNanos.pollFirstEntry().getKey());
        }
        return evicted;
    }
}
