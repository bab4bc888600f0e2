package io.synap.server.core.dispatch;

import io.synap.protocol.command.AuditRule;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.ClientIdentity;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies the {@link AuditRule}s to the commands of all transports except the Redis protocol. Confined to one event
 * loop.
 *
 * <p>The node that runs the handler for the client records the event. So a member that forwards a request records
 * nothing, and neither does a shard group that executes a part of it. The calls of the server's own client are
 * housekeeping, or steps of a command that has its own event.
 */
public final class CommandAuditor {
    /** The audit state of one request. */
    static final class Request {
        private final PendingAuditEvent event;

        /** The source of the arguments; null for an HTTP route, whose reply has them. */
        @Nullable
        CommandCall call;

        /** Whether work outside the event loop executes the command. It can reach other groups, and outlast the reply. */
        boolean isAsynchronous;

        private Request(PendingAuditEvent event) {
            this.event = event;
        }
    }

    private final DataNode node;
    private final ShardAccessor access;

    CommandAuditor(DataNode node, ShardAccessor access) {
        this.node = node;
        this.access = access;
    }

    private static @Nullable AuditRule ruleOf(CommandSpec command, PendingReply reply) {
        List<AuditRule> rules = command.auditRules();
        return rules.isEmpty()
                        || !rules.getFirst().subcommand().isEmpty()
                        || reply.isRemoteCommand()
                        || reply.identity().equals(ClientIdentity.SERVER)
                ? null
                : rules.getFirst();
    }

    /** Called before each run of a handler. A restart keeps the time of an earlier run that may have written. */
    void begin(PendingReply reply, CommandSpec command) {
        AuditRule rule = ruleOf(command, reply);
        if (rule == null) {
            reply.audit = null;
        } else if (reply.audit != null
                && (reply.suspendedWork != null || reply.effects().mayHaveChanged())) {
            reply.audit.isAsynchronous = true;
        } else {
            reply.audit = new Request(new PendingAuditEvent(node, access, rule, reply));
        }
    }

    /**
     * Records the event of a request that has ended, also if its client has disconnected.
     *
     * @param error null if the request has succeeded
     */
    void end(PendingReply reply, @Nullable ErrorCode error) {
        Request request = reply.audit;
        CommandSpec command = reply.command();
        if (request == null || command == null) {
            return;
        }
        reply.audit = null;
        // A write that has changed nothing is no event, and so neither is a retry that gets its stored reply.
        boolean wasExecuted = reply.effects().mayHaveChanged()
                ? error == null || (error.kind() != ErrorCode.Kind.INVALID && error.kind() != ErrorCode.Kind.REJECTED)
                : error == null && (!command.writes() || (request.isAsynchronous && !reply.isRetry()));
        if (!wasExecuted || !describe(request, reply)) {
            return;
        }
        if (error != null) {
            request.event.showError(error);
        }
        if (request.isAsynchronous) {
            request.event.coverOtherGroups();
        }
        request.event.record();
    }

    private static boolean describe(Request request, PendingReply reply) {
        CommandCall call = request.call;
        return call == null
                ? describe(request.event, reply.pathVariableNames(), reply::argumentText, reply::argumentTexts)
                : describe(request.event, call);
    }

    private static boolean describe(PendingAuditEvent event, CommandCall call) {
        return describe(event, List.of(), call.payload()::displayText, call.payload()::displayTexts);
    }

    /** Adds the arguments to the event. Returns false if they make the command no event. */
    private static boolean describe(
            PendingAuditEvent event,
            List<String> pathVariables,
            Function<String, @Nullable String> arguments,
            Function<String, List<String>> lists) {
        if (event.rule().kind() == AuditRule.Kind.KEY_DELETION) {
            List<String> named = lists.apply("keys");
            boolean isBulk = named.size() >= AuditRule.BULK_DELETION_KEYS_MIN;
            if (isBulk) {
                event.showKeys(named.size(), named::get);
            }
            return isBulk;
        }
        Stream.concat(pathVariables.stream(), event.rule().arguments().stream()).forEach(name -> {
            String value = arguments.apply(name);
            if (value != null) {
                event.show(name, value);
            }
        });
        return !"true".equals(arguments.apply("dry_run"));
    }

    /** Runs the handler of a transaction's step. Its event is recorded if the transaction commits. */
    public void runStep(PendingReply transaction, CommandRegistry.Entry step, CommandCall call) {
        AuditRule rule = ruleOf(step.spec(), transaction);
        long effectsBefore = access.effectCount();
        step.handler().handle(call);
        if (rule != null && access.effectCount() != effectsBefore) {
            PendingAuditEvent event = new PendingAuditEvent(node, access, rule, transaction);
            if (describe(event, call)) {
                event.recordOnCommit(access);
            }
        }
    }
}
