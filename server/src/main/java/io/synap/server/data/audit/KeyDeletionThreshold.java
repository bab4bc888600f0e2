package io.synap.server.data.audit;

import io.synap.protocol.command.AuditRule;
import io.synap.server.core.security.AuditLog;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the bulk deletions of a {@linkplain AuditActSeries series} until they have named enough keys in sum. They
 * then become one act with the restore time of the first, and each further one is an act. Thread-safe.
 */
final class KeyDeletionThreshold {
    private static final int KEYS_MIN = 50;
    private static final int SERIES_MAX = 1_024;

    private record Key(AuditEvent.Source source, String database) {}

    private record Series(long keys, String prefix, long restoreUntilMillis, long lastMillis) {}

    private final SequencedMap<Key, Series> recent = new LinkedHashMap<>();

    /** Returns the act to record, or null if it is held back. Other acts than bulk deletions pass unchanged. */
    @Nullable
    AuditEvent filter(AuditEvent act) {
        return act.type().equals(AuditRule.KEY_DELETION.type()) ? add(act) : act;
    }

    private synchronized @Nullable AuditEvent add(AuditEvent act) {
        Key key = new Key(act.source(), act.details().getOrDefault("database", ""));
        Series own = new Series(
                act.number(AuditLog.KEYS),
                act.details().getOrDefault(AuditLog.PREFIX, ""),
                act.number(AuditLog.RESTORE_UNTIL_MS),
                act.number(AuditLog.TIME_MS));
        Series earlier = recent.remove(key);
        if (earlier == null
                || Math.abs(own.lastMillis - earlier.lastMillis) > AuditActSeries.GAP_MILLIS_MAX
                || own.restoreUntilMillis - earlier.restoreUntilMillis > AuditActSeries.DURATION_MILLIS_MAX) {
            earlier = new Series(0, own.prefix, own.restoreUntilMillis, own.lastMillis);
        }
        Series sum = new Series(
                earlier.keys + own.keys,
                AuditLog.commonPrefix(earlier.prefix, own.prefix),
                Math.min(earlier.restoreUntilMillis, own.restoreUntilMillis),
                own.lastMillis);
        recent.putLast(key, sum);
        if (recent.size() > SERIES_MAX) {
            var _ = recent.pollFirstEntry();
        }
        if (sum.keys < KEYS_MIN) {
            return null;
        }
        return earlier.keys >= KEYS_MIN ? act : withSum(act, sum);
    }

    private static AuditEvent withSum(AuditEvent act, Series sum) {
        Map<String, String> details = new HashMap<>(act.details());
        details.put(AuditLog.KEYS, Long.toString(sum.keys));
        details.put(AuditLog.RESTORE_UNTIL_MS, Long.toString(sum.restoreUntilMillis));
        details.compute(AuditLog.PREFIX, (_, _) -> sum.prefix.isEmpty() ? null : sum.prefix);
        return AuditEvent.of(act.type(), act.user(), act.address(), details);
    }
}
