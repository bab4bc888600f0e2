package io.synap.cli.redis;

import io.synap.client.error.SynapClientException;
import java.util.stream.Collectors;

/** Tells from INFO whether servers have executed writes between two readings. Stateless. */
final class WriteCounter {

    /** If servers report different results, the constant declared last takes precedence. */
    enum Change {
        NONE,
        /** The user may not read the counter, or a snapshot has reset it. */
        UNKNOWN,
        WRITES
    }

    private static final String UNREADABLE = "?";

    private WriteCounter() {}

    /**
     * Returns one {@code changesSinceSave/lastSaveTime-saveCount} entry per node, separated by spaces, or
     * {@link #UNREADABLE} if INFO is refused.
     */
    static String read(RedisNodeConnections nodes) {
        try {
            return nodes.all().stream()
                    .map(node -> node.info("persistence"))
                    .map(info -> info.get("rdb_changes_since_last_save") + "/" + info.get("rdb_last_save_time") + "-"
                            + info.get("rdb_saves"))
                    .collect(Collectors.joining(" "));
        } catch (SynapClientException e) {
            if (!RedisNodeConnections.isRefusal(e)) {
                throw e;
            }
            return UNREADABLE;
        }
    }

    static Change compare(String before, String after) {
        if (before.equals(UNREADABLE) || after.equals(UNREADABLE)) {
            return Change.UNKNOWN;
        }
        String[] first = before.split(" ", -1);
        String[] second = after.split(" ", -1);
        Change combined = Change.NONE;
        for (int i = 0; i < first.length; i++) {
            // A snapshot resets the counter, so 0 does not rule out writes before the snapshot.
            Change nodeChange = first[i].equals(second[i])
                    ? Change.NONE
                    : second[i].startsWith("0/") ? Change.UNKNOWN : Change.WRITES;
            combined = nodeChange.compareTo(combined) > 0 ? nodeChange : combined;
        }
        return combined;
    }
}
