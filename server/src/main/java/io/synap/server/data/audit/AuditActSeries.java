package io.synap.server.data.audit;

import io.synap.protocol.command.AuditRule;
import io.synap.server.core.security.AuditLog;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;

/**
 * Recognizes the commands that are parts of one act, and gives each the restore time of the earliest part. Confined to
 * the lock of its {@link AuditEventAppender}.
 *
 * <p>A deletion by pattern is a series of bulk deletions. A Redis Cluster client sends one FLUSHALL to each shard group.
 */
final class AuditActSeries {
    /** It exceeds the window in which acts are merged, because a merged event has the time of its first act. */
    static final long GAP_MILLIS_MAX = 15_000;

    /** Ends the series of a program that deletes in bulk all day. */
    static final long DURATION_MILLIS_MAX = 3_600_000;

    private static final int SERIES_MAX = 256;

    private record Key(AuditEvent.Source source, Map<String, String> arguments) {}

    private static final class Series {
        private final Set<String> shardGroups = new HashSet<>();
        private long restoreUntilMillis;
        private long lastMillis;

        Series(long restoreUntilMillis) {
            this.restoreUntilMillis = restoreUntilMillis;
        }
    }

    private final SequencedMap<Key, Series> recent = new LinkedHashMap<>();

    /** Returns the restore time of an act, or that of the series that it continues. */
    long restoreUntilMillis(AuditEvent act) {
        long own = act.number(AuditLog.RESTORE_UNTIL_MS);
        long timeMillis = act.number(AuditLog.TIME_MS);
        boolean isBulkDeletion = act.type().equals(AuditRule.KEY_DELETION.type());
        String shardGroup = act.details().get(AuditLog.SHARD_GROUP);
        if (!isBulkDeletion && shardGroup == null) {
            return own;
        }
        Map<String, String> arguments = new HashMap<>(isBulkDeletion ? Map.of() : act.details());
        arguments.keySet().removeAll(Set.of(AuditLog.TIME_MS, AuditLog.RESTORE_UNTIL_MS, AuditLog.SHARD_GROUP));
        Key key = new Key(act.source(), arguments);
        Series series = recent.remove(key);
        if (series == null
                || Math.abs(timeMillis - series.lastMillis) > GAP_MILLIS_MAX
                || own - series.restoreUntilMillis > DURATION_MILLIS_MAX
                || (!isBulkDeletion && series.shardGroups.contains(shardGroup))) {
            series = new Series(own);
        }
        if (shardGroup != null) {
            series.shardGroups.add(shardGroup);
        }
        series.lastMillis = timeMillis;
        series.restoreUntilMillis = Math.min(series.restoreUntilMillis, own);
        recent.putLast(key, series);
        if (recent.size() > SERIES_MAX) {
            var _ = recent.pollFirstEntry();
        }
        return series.restoreUntilMillis;
    }
}
