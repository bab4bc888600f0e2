package io.synap.server.data.pubsub;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.Glob;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Indexes glob subscriptions by their literal prefix, so that a lookup tests only the globs whose prefix matches the
 * channel. Modified under the lock of {@link SubscriptionIndex}; read by any thread.
 */
final class GlobSubscriptionIndex {
    private record Entry(Glob glob, PatternSubscribers subscribers) {}

    private final ConcurrentHashMap<String, ConcurrentHashMap<String, Entry>> byPrefix = new ConcurrentHashMap<>();
    /** The number of prefixes of each length. */
    private final TreeMap<Integer, Integer> lengthCounts = new TreeMap<>();

    /** The distinct prefix lengths in ascending order, as a snapshot for lock-free readers. */
    private volatile int[] prefixLengths = {};

    void put(PatternSubscribers subscribers) {
        ChannelPattern pattern = subscribers.pattern();
        Entry entry = new Entry(new Glob(pattern.bytes()), subscribers);
        String prefix = prefix(pattern.latin1());
        ConcurrentHashMap<String, Entry> bucket = byPrefix.get(prefix);
        if (bucket == null) {
            bucket = new ConcurrentHashMap<>(1);
            byPrefix.put(prefix, bucket);
            lengthCounts.merge(prefix.length(), 1, Integer::sum);
            rebuildPrefixLengths();
        }
        bucket.put(pattern.latin1(), entry);
    }

    @Nullable
    PatternSubscribers get(ChannelPattern pattern) {
        ConcurrentHashMap<String, Entry> bucket = byPrefix.get(prefix(pattern.latin1()));
        Entry entry = bucket == null ? null : bucket.get(pattern.latin1());
        return entry == null ? null : entry.subscribers();
    }

    void remove(ChannelPattern pattern) {
        String prefix = prefix(pattern.latin1());
        ConcurrentHashMap<String, Entry> bucket = byPrefix.get(prefix);
        if (bucket == null || bucket.remove(pattern.latin1()) == null || !bucket.isEmpty()) {
            return;
        }
        byPrefix.remove(prefix);
        lengthCounts.computeIfPresent(prefix.length(), (length, count) -> count == 1 ? null : count - 1);
        rebuildPrefixLengths();
    }

    private void rebuildPrefixLengths() {
        prefixLengths =
                lengthCounts.keySet().stream().mapToInt(Integer::intValue).toArray();
    }

    /** Adds the subscribers of each glob that matches the channel to {@code matches}. */
    void find(String channel, List<PatternSubscribers> matches) {
        int[] currentLengths = prefixLengths;
        if (currentLengths.length == 0) {
            return;
        }
        try (Arena arena = Arena.ofConfined()) {
            byte[] bytes = channel.getBytes(StandardCharsets.ISO_8859_1);
            long channelAddress = arena.allocate(Math.max(1, bytes.length)).address();
            RawMemory.copy(bytes, 0, channelAddress, bytes.length);
            for (int length : currentLengths) {
                if (length > bytes.length) {
                    break;
                }
                ConcurrentHashMap<String, Entry> bucket = byPrefix.get(channel.substring(0, length));
                if (bucket != null) {
                    find(bucket, channelAddress, bytes.length, matches);
                }
            }
        }
    }

    private static void find(
            ConcurrentHashMap<String, Entry> bucket,
            long channelAddress,
            int channelLength,
            List<PatternSubscribers> matches) {
        for (Entry entry : bucket.values()) {
            if (entry.glob().matches(channelAddress, channelLength)) {
                matches.add(entry.subscribers());
            }
        }
    }

    /** The literal prefix of a glob. */
    private static String prefix(String glob) {
        int end = 0;
        while (end < glob.length() && "?*[\\".indexOf(glob.charAt(end)) < 0) {
            end++;
        }
        return glob.substring(0, end);
    }
}
