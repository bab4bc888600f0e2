package io.synap.server.transport.resp;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.command.LeaderForwardingPolicy.Attempt;
import io.synap.server.core.command.LeaderForwardingPolicy.Transport;
import io.synap.server.transport.resp.key.RespKeyArguments;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * A command of the Redis protocol: its index in the catalogue, its name in error messages, and its handler.
 *
 * @param memberIndex the argument that usually is a field or member of the key, for prefetching; 0 if there is none
 * @param isFast whether it is a command on keys whose duration does not depend on the size of a collection
 */
public record RespCommandEntry(
        int index,
        CommandSpec spec,
        String lowerName,
        boolean writes,
        boolean isFast,
        boolean isAudited,
        int memberIndex,
        TransactionRole transactionRole,
        RespCommandHandler handler) {
    /** The maximum size of an operation in the log, in addition to its arguments. */
    private static final int OPERATION_OVERHEAD_BYTES = 96;

    /** The commands that a subscriber can use with RESP2; replies to others would look like messages. */
    private static final Set<String> SUBSCRIBER_COMMANDS = Set.of(
            "SUBSCRIBE",
            "UNSUBSCRIBE",
            "PSUBSCRIBE",
            "PUNSUBSCRIBE",
            "SSUBSCRIBE",
            "SUNSUBSCRIBE",
            "PING",
            "QUIT",
            "RESET");

    private static final List<String> ACL_USER_SUBCOMMANDS = List.of("USERS", "LIST", "GETUSER", "SETUSER", "DELUSER");

    /** The subcommands of FUNCTION that change libraries. */
    private static final List<String> FUNCTION_WRITES = List.of("LOAD", "DELETE", "FLUSH", "RESTORE");

    /** The subcommands of CLIENT that show or change the connections of a node. */
    private static final List<String> CLIENT_NODE_SUBCOMMANDS =
            List.of("ID", "INFO", "LIST", "KILL", "UNBLOCK", "PAUSE", "UNPAUSE");

    static RespCommandEntry of(int index, CommandSpec spec, RespCommandHandler handler) {
        String name = spec.redisName().toLowerCase(Locale.ROOT);
        boolean isFast = spec.has(RedisCommandFlag.FAST)
                && spec.keys().hasKeys()
                && !spec.has(RedisCommandFlag.BLOCKING)
                && !spec.hasSecrets();
        int memberIndex = switch (spec.family()) {
            // The field or member follows the key. ZADD and ZINCRBY have a score in between.
            case HASH, SET, SORTED_SET -> !isFast ? 0 : name.equals("zadd") || name.equals("zincrby") ? 3 : 2;
            default -> 0;
        };
        boolean isAudited = !spec.auditRules().isEmpty();
        return new RespCommandEntry(
                index, spec, name, spec.writes(), isFast, isAudited, memberIndex, TransactionRole.of(name), handler);
    }

    /** Whether the number of arguments is valid, including the name. */
    public boolean acceptsArgumentCount(int arguments) {
        return spec.acceptsArgumentCount(arguments);
    }

    /**
     * Returns whether the command changes data and can have a large reply. It cannot be retried if that reply does not
     * fit in memory.
     */
    boolean writesAndReturnsData(RespArguments arguments) {
        if (lowerName.equals("set")) {
            // SET returns data only with its GET option. The options follow the name, key and value.
            return IntStream.range(3, arguments.count()).anyMatch(i -> arguments.is(i, "GET"));
        }
        return spec.returnsData();
    }

    /** Returns whether the command is PUBLISH or SPUBLISH. */
    public boolean publishes() {
        return lowerName.equals("publish") || lowerName.equals("spublish");
    }

    /**
     * Returns whether the command is SPUBLISH to a room, which needs write permission on the room in addition to the
     * permission in its descriptor.
     */
    public boolean publishesToRoom() {
        return writes && publishes();
    }

    /** The indexes of the arguments that access control checks: its keys, or its channel. */
    public List<Integer> resourceNameIndexes(RespArguments arguments) {
        return publishes() && arguments.count() > 1 ? List.of(1) : RespKeyArguments.keys(spec.keys(), arguments, 0);
    }

    /** Whether it is refused to subscribers that use RESP2. Subcommands check this themselves. */
    boolean isRefusedToSubscribers() {
        return !(handler instanceof SubcommandDispatcher) && !SUBSCRIBER_COMMANDS.contains(spec.redisName());
    }

    /**
     * Returns whether the request is an ACL subcommand that shows or changes users. The cluster leader has their latest
     * state.
     */
    boolean isAclUserCommand(RespArguments arguments) {
        return lowerName.equals("acl")
                && arguments.count() > 1
                && ACL_USER_SUBCOMMANDS.stream().anyMatch(name -> arguments.is(1, name));
    }

    /**
     * Returns whether the command runs on the node that the client is connected to, even if that node is a follower.
     */
    boolean isNodeLocal(RespArguments arguments) {
        if (LeaderForwardingPolicy.usesReplicatedState(spec)) {
            return false;
        }
        return switch (lowerName) {
            case "client" -> CLIENT_NODE_SUBCOMMANDS.stream().anyMatch(name -> isClientSubcommand(name, arguments));
            case "readonly", "readwrite" -> true;
            default -> spec.family() == CommandFamily.SERVER && !awaitsReplicas() && !isAclUserCommand(arguments);
        };
    }

    /**
     * Returns whether the command changes only the node that executes it. Commands that no transaction accepts are not
     * covered.
     */
    boolean changesNode(RespArguments arguments, RespHandlerProvider handlers) {
        int count = arguments.count();
        return switch (lowerName) {
            case "bgsave", "bgrewriteaof" -> true;
            case "client" ->
                isClientSubcommand("KILL", arguments)
                        || isClientSubcommand("PAUSE", arguments)
                        || isClientSubcommand("UNPAUSE", arguments);
            case "slowlog" -> count == 2 && arguments.is(1, "RESET");
            case "acl" -> count == 3 && arguments.is(1, "LOG") && arguments.is(2, "RESET");
            case "config" ->
                setsParameter(arguments, handlers::isNodeSetting) || (count == 2 && arguments.is(1, "RESETSTAT"));
            default -> false;
        };
    }

    /** Returns whether the request is a CONFIG SET of a parameter that matches the filter. */
    boolean setsParameter(RespArguments arguments, Predicate<String> filter) {
        // The parameter names are at the indexes 2, 4 and so on.
        return lowerName.equals("config")
                && arguments.count() > 2
                && arguments.is(1, "SET")
                && IntStream.range(1, arguments.count() / 2)
                        .mapToObj(pair -> arguments.latin1(2 * pair))
                        .anyMatch(filter);
    }

    /** Returns whether CLIENT PAUSE WRITE delays the request. As in Redis, that includes PUBLISH and PFCOUNT. */
    boolean isPausedAsWrite(RespArguments arguments, RespHandlerProvider handlers) {
        if (spec.isScriptThatMayWrite()) {
            return arguments.count() < 2 || !handlers.declaresNoWrites(spec, arguments);
        }
        if (lowerName.equals("function")) {
            return arguments.count() > 1 && FUNCTION_WRITES.stream().anyMatch(name -> arguments.is(1, name));
        }
        return writes || publishes() || lowerName.equals("pfcount");
    }

    boolean awaitsReplicas() {
        return lowerName.equals("wait") || lowerName.equals("waitaof");
    }

    /** Whether it is this subcommand of CLIENT. */
    boolean isClientSubcommand(String subcommand, RespArguments arguments) {
        return lowerName.equals("client") && arguments.count() > 1 && arguments.is(1, subcommand);
    }

    boolean turnsTrackingOn(RespArguments arguments) {
        return isClientSubcommand("TRACKING", arguments) && arguments.count() > 2 && arguments.is(2, "ON");
    }

    /** Returns whether the command is queued instead of executed, because the client has sent MULTI. */
    boolean isQueued(RespClientState client) {
        return client.transaction() != null && transactionRole != TransactionRole.NOT_QUEUED;
    }

    /** Whether a second execution changes nothing. */
    boolean isRetryable() {
        return LeaderForwardingPolicy.mayRetry(Transport.RESP, spec, Attempt.PLAIN, /* retries= */ 0);
    }

    /** Returns whether the request is XREAD with BLOCK. The options before STREAMS are name-value pairs. */
    boolean isBlockingRead(RespArguments arguments) {
        for (int i = 1; lowerName.equals("xread") && i < arguments.count() && !arguments.is(i, "STREAMS"); i += 2) {
            if (arguments.is(i, "BLOCK")) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether the command needs the cluster's complete subscriber list, because it can publish or counts
     * subscribers.
     */
    boolean needsSubscribers() {
        return publishes() || lowerName.equals("pubsub") || spec.isScriptThatMayWrite();
    }

    boolean isExec() {
        return lowerName.equals("exec");
    }

    /** Returns the log space in bytes that must be free before a write command runs. */
    public static long logBytes(RespArguments arguments) {
        return arguments.totalLengthFrom(1) + (long) OPERATION_OVERHEAD_BYTES * arguments.count();
    }

    public static SynapException notAllowedInTransaction() {
        return RespCommandContext.error("Command not allowed inside a transaction");
    }
}
