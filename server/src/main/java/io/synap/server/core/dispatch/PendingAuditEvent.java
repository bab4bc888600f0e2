package io.synap.server.core.dispatch;

import io.synap.extension.text.TextTruncation;
import io.synap.protocol.command.AuditRule;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.AuditLog;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntFunction;

/**
 * The audit event of a command with an {@link AuditRule}, from the start of the command until its outcome is known.
 * Confined to one thread at a time.
 *
 * <p>No log record of the command is earlier than the accessor's time at its start, so a restore until the millisecond
 * before that time excludes the command.
 */
public final class PendingAuditEvent {
    private static final int DETAIL_CHARS_MAX = 256;

    private final DataNode node;
    private final AuditRule rule;
    private final String user;
    private final String address;
    private final long timeMillis;
    private final Map<String, String> details = new HashMap<>();
    private long clockLagMillis;

    public PendingAuditEvent(DataNode node, ShardAccessor access, AuditRule rule, AccessControl.Client client) {
        this.node = node;
        this.rule = rule;
        this.user = client.identity().user();
        this.address = client.authState().host();
        this.timeMillis = access.toWall(access.now());
    }

    AuditRule rule() {
        return rule;
    }

    /** Shows an argument of the command. */
    public void show(String name, String value) {
        // The address of an event is that of its client.
        details.put(name.equals("address") ? "target" : name, TextTruncation.abridge(value, DETAIL_CHARS_MAX));
    }

    /** Shows the number of deleted keys and their common prefix, which approximates the pattern that selected them. */
    public void showKeys(int count, IntFunction<String> keyAt) {
        String prefix = TextTruncation.truncate(keyAt.apply(0), DETAIL_CHARS_MAX);
        for (int index = 1; index < count && !prefix.isEmpty(); index++) {
            prefix = AuditLog.commonPrefix(prefix, keyAt.apply(index));
        }
        show(AuditLog.KEYS, Integer.toString(count));
        if (!prefix.isEmpty()) {
            show(AuditLog.PREFIX, prefix);
        }
    }

    /** Shows the error of a command that may have been executed, in whole or in part. */
    void showError(ErrorCode code) {
        show("error", code.name());
    }

    /** Allows for the clocks of the other shard groups, because the command may have written there. */
    public void coverOtherGroups() {
        clockLagMillis = node.groups().clockLags().largestMillis(node.groups().otherGroups());
    }

    /** Records the event now, or with the commit of the accessor's transaction if there is one. */
    public void recordOnCommit(ShardAccessor access) {
        if (access.isInTransaction()) {
            access.transaction().afterCommit(_ -> record(), () -> {});
        } else {
            record();
        }
    }

    public void record() {
        details.put(AuditLog.TIME_MS, Long.toString(timeMillis));
        details.put(AuditLog.RESTORE_UNTIL_MS, Long.toString(timeMillis - clockLagMillis - 1));
        if (rule.isDestructive()) {
            details.put(AuditLog.DESTRUCTIVE, "true");
        }
        if (!node.groups().otherGroups().isEmpty()) {
            details.put(AuditLog.SHARD_GROUP, Integer.toString(node.groups().ownGroup()));
        }
        node.auditLog().record(rule.type(), user, address, details);
    }
}
