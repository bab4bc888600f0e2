package io.synap.replication.raft;

import io.synap.replication.replica.UnsupportedVersionException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A member's version, feature levels and limits. Immutable.
 *
 * @param version the Synap version
 * @param levelMax the highest feature level that this version understands
 * @param level the feature level of the cluster, as far as the member knows
 * @param limits the settings that decide which commands it accepts as a leader
 */
public record MemberCapabilities(String version, int levelMax, int level, Map<String, String> limits) {
    /** The unit of {@code memory.max}. */
    public static final String MEGABYTES = "mb";

    private static final String MEMORY = "memory.max";
    /**
     * Memory limits within this ratio count as equal. The default limit depends on the machine's memory, which varies
     * slightly between equal machines.
     */
    private static final double MEMORY_RATIO_MAX = 1.1;

    /** Checks that this version can work with the peer that has these capabilities, whatever level that peer has stored. */
    void ensureSupported(String peer) throws UnsupportedVersionException {
        if (levelMax < UnsupportedVersionException.LEVEL_MIN) {
            throw new UnsupportedVersionException(peer);
        }
    }

    /**
     * Checks that this server can join the leader's cluster.
     *
     * @throws IOException if the cluster's feature level is too high for this version
     */
    void ensureCompatible(MemberCapabilities leader) throws IOException {
        if (leader.level > levelMax) {
            throw new IOException(
                    "the cluster has feature level " + leader.level + ", and version " + version + " understands up to "
                            + levelMax + "; install the version of the other members, " + leader.version);
        }
    }

    /** The limits that differ from those of another member, as {@code NAME: VALUE instead of VALUE}. */
    public List<String> differences(MemberCapabilities other) {
        List<String> differences = new ArrayList<>();
        new TreeMap<>(limits).forEach((name, value) -> {
            String otherValue = other.limits.getOrDefault(name, value);
            if (!value.equals(otherValue)
                    && !(name.equals(MEMORY) && isSimilar(memoryBytesMax(), other.memoryBytesMax()))) {
                differences.add(name + ": " + value + " instead of " + otherValue);
            }
        });
        return differences;
    }

    /** Returns {@code memory.max} in bytes, rounded down to megabytes; {@code Long.MAX_VALUE} if it is unlimited. */
    public long memoryBytesMax() {
        long megabytes = Long.parseLong(limits.getOrDefault(MEMORY, "0").replace(MEGABYTES, ""));
        return megabytes == 0 ? Long.MAX_VALUE : megabytes << 20;
    }

    /** Whether the first size is at least 10% larger than the second, which is more than equal machines differ. */
    public static boolean isMoreMemory(long bytes, long thanBytes) {
        return bytes >= thanBytes * MEMORY_RATIO_MAX;
    }

    private static boolean isSimilar(long one, long other) {
        return !isMoreMemory(one, other) && !isMoreMemory(other, one);
    }
}
