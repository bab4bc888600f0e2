package io.synap.replication.raft;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A member's version, feature levels and limits. Immutable.
 *
 * @param version of the program
 * @param levelMax the highest feature level that this version understands
 * @param level the feature level of the cluster, as far as the member knows
 * @param limits the settings that decide which commands it accepts as a leader
 */
public record MemberCapabilities(String version, int levelMax, int level, Map<String, String> limits) {
    /** The unit of {@code memory.max}. */
    public static final String MEGABYTES = "mb";

    private static final String MEMORY = "memory.max";
    /** The machines of a cluster have about the same memory, and the default depends on it. */
    private static final double MEMORY_RATIO_MAX = 1.1;

    /** @throws IOException if a server with this setup cannot take part, because the cluster has a higher feature level */
    void ensureCompatible(MemberCapabilities leader) throws IOException {
        if (leader.level > levelMax) {
            throw new IOException(
                    "the cluster has feature level " + leader.level + ", and version " + version + " understands up to "
                            + levelMax + "; install the version of the other members, " + leader.version);
        }
    }

    /** The limits that differ from those of another member, as {@code NAME: VALUE instead of VALUE}. */
    public List<String> differences(MemberCapabilities other) {
        List<String> all = new ArrayList<>();
        new TreeMap<>(limits).forEach((name, value) -> {
            String its = other.limits.getOrDefault(name, value);
            if (!value.equals(its) && !(name.equals(MEMORY) && isSimilar(memoryBytesMax(), other.memoryBytesMax()))) {
                all.add(name + ": " + value + " instead of " + its);
            }
        });
        return all;
    }

    /** The {@code memory.max}, rounded down to megabytes; the maximum if there is none. */
    public long memoryBytesMax() {
        long megabytes = Long.parseLong(limits.getOrDefault(MEMORY, "0").replace(MEGABYTES, ""));
        return megabytes == 0 ? Long.MAX_VALUE : megabytes << 20;
    }

    /** Whether one size exceeds another by more than the limits of equal machines differ. */
    public static boolean isMoreMemory(long bytes, long thanBytes) {
        return bytes >= thanBytes * MEMORY_RATIO_MAX;
    }

    private static boolean isSimilar(long one, long other) {
        return !isMoreMemory(one, other) && !isMoreMemory(other, one);
    }
}
