package io.synap.server.core.topology;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks which other shard groups recognize this node's group at its current addresses. Thread-safe.
 *
 * <p>If they know the group at other addresses, this group is a copy, such as a backup that was restored for a recovery
 * drill.
 */
public final class GroupRecognition {
    private final Set<Integer> recognizingGroups = ConcurrentHashMap.newKeySet();
    private final Set<Integer> rejectingGroups = ConcurrentHashMap.newKeySet();
    private volatile String notice = "";

    // Guarded by this.
    private final Set<Integer> removedGroups = new HashSet<>();
    private List<Integer> currentGroups = List.of();

    public boolean isRecognizedBy(int group) {
        return recognizingGroups.contains(group);
    }

    public boolean isCopy() {
        return !rejectingGroups.isEmpty();
    }

    /** Whether this node is a copy, and must send nothing to that group. */
    public boolean isCopyFor(int group) {
        return isCopy() && !isRecognizedBy(group);
    }

    /** Explains to operators why this node is a copy and what it lacks; empty if the node is not a copy. */
    public String notice() {
        return isCopy() ? notice : "";
    }

    public void markRecognizedBy(int group) {
        recognizingGroups.add(group);
        rejectingGroups.remove(group);
    }

    /**
     * Records that a group knows this one at other addresses. Returns true if the node was not yet known to be a copy.
     */
    public synchronized boolean markRejectedBy(int group, String explanation) {
        // A poll can end after the removal of its group, and no later poll would clear its result.
        if (removedGroups.contains(group)) {
            return false;
        }
        boolean isFirst = !isCopy();
        notice = explanation;
        rejectingGroups.add(group);
        return isFirst;
    }

    /** Drops the state of all groups that are not in the list. */
    synchronized void retain(List<Integer> groups) {
        removedGroups.addAll(currentGroups);
        groups.forEach(removedGroups::remove);
        currentGroups = List.copyOf(groups);
        recognizingGroups.retainAll(groups);
        rejectingGroups.retainAll(groups);
    }
}
