package io.synap.bench.report;

import org.jspecify.annotations.Nullable;

/**
 * One kind of server's resource usage in a row, including its warm-up. The members of a cluster count together. If a
 * row starts a server several times, sizes are the greatest and pauses are those of all starts. Immutable.
 *
 * @param diskBytes the size of its data folder after it was stopped
 * @param pauses null unless it runs on a JVM
 */
public record ResourceFootprint(
        String server,
        long residentBytesMax,
        long diskBytes,
        @Nullable Pauses pauses) {
    /** The pauses of a garbage collector. */
    public record Pauses(int count, double totalMillis, double longestMillis) {}

    /** Merges the footprint of another start of the same server. */
    public ResourceFootprint merge(ResourceFootprint other) {
        Pauses mergedPauses = pauses == null || other.pauses == null
                ? pauses
                : new Pauses(
                        pauses.count + other.pauses.count,
                        pauses.totalMillis + other.pauses.totalMillis,
                        Math.max(pauses.longestMillis, other.pauses.longestMillis));
        return new ResourceFootprint(
                server,
                Math.max(residentBytesMax, other.residentBytesMax),
                Math.max(diskBytes, other.diskBytes),
                mergedPauses);
    }
}
