package io.synap.server.core.topology;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Which other shard groups know this node's group at its addresses. Thread-safe. A group that they know at other addresses is a copy, such as
 * a backup that was restored for a drill.
 */
public final class GroupRecognition {
    private final Set<Integer> recognizing = ConcurrentHashMap.newKeySet();
    private final Set<Integer> rejecting = ConcurrentHashMap.newKeySet();
    private volatile String notice = "";

    public boolean isRecognizedBy(int group) {
        return recognizing.contains(group);
    }

    public boolean isCopy() {
        return !rejecting.isEmpty();
    }

    /** Whether this node is a copy, and must send nothing to that group. */
    public boolean isCopyFor(int group) {
        return isCopy() && !isRecognizedBy(group);
    }

    /** What this copy is, and what it lacks; empty if the node is no copy. */
    public String notice() {
        return isCopy() ? notice : "";
    }

    public void recognizedBy(int group) {
        recognizing.add(group);
        rejecting.remove(group);
    }

    /** Returns whether the node was not known to be a copy before. */
    public synchronized boolean rejectedBy(int group, String explanation) {
        boolean isFirst = !isCopy();
        notice = explanation;
        rejecting.add(group);
        return isFirst;
    }

    /** Forgets the groups that were removed. */
    void retain(List<Integer> groups) {
        recognizing.retainAll(groups);
        rejecting.retainAll(groups);
    }
}
