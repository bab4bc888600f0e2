package io.synap.server.transport.resp;

import io.synap.protocol.command.AuditRule;
import io.synap.server.core.dispatch.PendingAuditEvent;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.ClientIdentity;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Applies the {@link AuditRule}s to Redis commands: those of connections, transactions and scripts, and those that other
 * transports execute in process. Stateless.
 */
final class RespCommandAuditor {
    /** More than an event shows of an argument, even in characters of four bytes. */
    private static final int ARGUMENT_BYTES_MAX = 2048;

    private RespCommandAuditor() {}

    /** Calls the handler of a command that has audit rules, and records its event if it takes effect. */
    static void handle(RespCommandContext call, RespCommandEntry command) {
        ShardAccessor access = call.access();
        SuspendedCommand enclosing = call.caller().suspension();
        long effectsBefore = access.effectCount();
        int errorsBefore = call.reply().errorCount();
        List<byte[]> deletedRooms;
        access.rooms().collectDeletedRooms();
        try {
            call.invokeHandler(command);
        } finally {
            deletedRooms = access.rooms().takeDeletedRooms();
        }
        AuditRule rule = ruleOf(call, command);
        if (rule == null
                || call.isPostponed()
                || call.reply().errorCount() != errorsBefore
                || call.caller().client().identity().equals(ClientIdentity.SERVER)) {
            return;
        }
        SuspendedCommand suspension = call.caller().suspension();
        if (suspension != null && !suspension.equals(enclosing)) {
            if (isOwnEvent(call, rule)) {
                PendingAuditEvent event = describe(call, rule);
                event.coverOtherGroups();
                suspension.onSuccess(event::record);
            }
        } else if (!command.writes()) {
            // No rollback undoes such a command.
            describe(call, rule).record();
        } else if (access.effectCount() != effectsBefore) {
            recordWrite(call, rule, deletedRooms);
        }
    }

    private static @Nullable AuditRule ruleOf(RespCommandContext call, RespCommandEntry command) {
        for (int index = 0; index < command.spec().auditRules().size(); index++) {
            AuditRule rule = command.spec().auditRules().get(index);
            if (rule.subcommand().isEmpty() || call.is(1, rule.subcommand())) {
                return rule;
            }
        }
        return null;
    }

    private static void recordWrite(RespCommandContext call, AuditRule rule, List<byte[]> deletedRooms) {
        for (byte[] room : deletedRooms) {
            PendingAuditEvent event = newEvent(call, AuditRule.ROOM_DELETION);
            event.show("room", new String(room, StandardCharsets.UTF_8));
            event.recordOnCommit(call.access());
        }
        if (isOwnEvent(call, rule)) {
            describe(call, rule).recordOnCommit(call.access());
        }
    }

    /** Whether the command has an event besides those of the rooms that it has deleted. */
    private static boolean isOwnEvent(RespCommandContext call, AuditRule rule) {
        return rule.kind() == AuditRule.Kind.KEY_DELETION
                ? call.count() > AuditRule.BULK_DELETION_KEYS_MIN
                : rule.kind() != AuditRule.Kind.ROOM_DELETION;
    }

    private static PendingAuditEvent describe(RespCommandContext call, AuditRule rule) {
        PendingAuditEvent event = newEvent(call, rule);
        if (rule.kind() == AuditRule.Kind.KEY_DELETION) {
            event.showKeys(call.count() - 1, index -> textOf(call, index + 1));
            return event;
        }
        int first = rule.subcommand().isEmpty() ? 1 : 2;
        if (rule.kind() == AuditRule.Kind.SETTINGS) {
            StringJoiner names = new StringJoiner(", ");
            for (int index = first; index < call.count(); index += 2) {
                names.add(textOf(call, index));
            }
            event.show(rule.arguments().getFirst(), names.toString());
            return event;
        }
        for (int index = 0; index < rule.arguments().size() && first + index < call.count(); index++) {
            event.show(rule.arguments().get(index), textOf(call, first + index));
        }
        return event;
    }

    /** The command has been executed, so its limit on heap copies must not fail it any more. */
    private static String textOf(RespCommandContext call, int index) {
        return new String(call.arguments().prefix(index, ARGUMENT_BYTES_MAX), StandardCharsets.UTF_8);
    }

    private static PendingAuditEvent newEvent(RespCommandContext call, AuditRule rule) {
        PendingAuditEvent event = new PendingAuditEvent(
                call.loop().node(), call.access(), rule, call.caller().client());
        if (rule.isDestructive() && call.access().database() != 0) {
            event.show("database", Integer.toString(call.access().database()));
        }
        return event;
    }
}
