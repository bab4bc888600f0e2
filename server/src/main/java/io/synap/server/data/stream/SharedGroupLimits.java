package io.synap.server.data.stream;

/**
 * Limits of shared groups.
 *
 * @param groupsMax maximum number of groups on the node; concurrent commands may exceed it slightly
 * @param consumersMax maximum number of consumers in a group
 * @param pendingMax maximum number of pending events in a group
 * @param countMax maximum number of events that one command delivers or refers to
 * @param readBytesMax the total event size at which one command stops delivering
 */
public record SharedGroupLimits(int groupsMax, int consumersMax, int pendingMax, int countMax, long readBytesMax) {
    public static final SharedGroupLimits DEFAULT = new SharedGroupLimits(
            /* groupsMax= */ 1_000,
            /* consumersMax= */ 10_000,
            /* pendingMax= */ 1_000_000,
            /* countMax= */ 10_000,
            16L << 20);
}
