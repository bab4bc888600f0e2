package io.synap.server.data.stream;

/**
 * Limits of shared groups.
 *
 * @param groupsMax groups of the node; concurrent commands may exceed it slightly
 * @param consumersMax consumers of a group
 * @param pendingMax pending events of a group
 * @param countMax events that one command delivers or names
 * @param readBytesMax size of events after which one command delivers no more
 */
public record SharedGroupLimits(int groupsMax, int consumersMax, int pendingMax, int countMax, long readBytesMax) {
    public static final SharedGroupLimits DEFAULT = new SharedGroupLimits(1_000, 10_000, 1_000_000, 10_000, 16L << 20);
}
