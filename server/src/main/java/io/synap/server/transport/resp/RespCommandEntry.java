package io.synap.server.transport.resp;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.transport.resp.key.RespKeyArguments;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * A command of the Redis protocol: its index in the catalogue, its name in error messages, and its handler.
 *
 * @param memberAt the argument that usually is a field or member of the key, for the prefetch; 0 if there is none
 * @param isBrief whether it is a command on keys whose time does not depend on the size of a collection
 */
public record RespCommandEntry(
        int index,
        CommandSpec spec,
        String lowerName,
        boolean writes,
        boolean isBrief,
        int memberAt,
        RespCommandHandler handler) {
    /** The maximum size of an operation in the log, in addition to its arguments. */
    private static final int OPERATION_OVERHEAD_BYTES = 96;

    /** The commands that a subscriber can use with RESP2; replies to others would look like messages. */
    private static final Set<String> WHILE_SUBSCRIBED = Set.of(
            "SUBSCRIBE",
            "UNSUBSCRIBE",
            "PSUBSCRIBE",
            "PUNSUBSCRIBE",
            "SSUBSCRIBE",
            "SUNSUBSCRIBE",
            "PING",
            "QUIT",
            "RESET");

    private static final List<String> ABOUT_USERS = List.of("USERS", "LIST", "GETUSER", "SETUSER", "DELUSER");

    /** The subcommands of CLIENT that show or change the connections of a node. */
    private static final List<String> ABOUT_CONNECTIONS =
            List.of("ID", "INFO", "LIST", "KILL", "UNBLOCK", "PAUSE", "UNPAUSE");

    /** The commands beside reads that can be repeated at another leader. */
    private static final Set<String> HARMLESS = Set.of("ping", "echo", "select", "hello", "auth", "pubsub");

    /** The commands that are executed at once after MULTI. */
    private static final Set<String> NOT_QUEUED = Set.of("exec", "discard", "multi", "watch", "quit", "reset");

    static RespCommandEntry of(int index, CommandSpec spec, RespCommandHandler handler) {
        String name = spec.redisName().toLowerCase(Locale.ROOT);
        boolean isBrief = spec.has(RedisCommandFlag.FAST)
                && spec.keys().any()
                && !spec.has(RedisCommandFlag.BLOCKING)
                && !spec.hasSecrets();
        int memberAt = switch (spec.family()) {
            case HASH, SET, SORTED_SET -> !isBrief ? 0 : name.equals("zadd") || name.equals("zincrby") ? 3 : 2;
            default -> 0;
        };
        return new RespCommandEntry(index, spec, name, spec.writes(), isBrief, memberAt, handler);
    }

    /** Whether the number of arguments is valid, including the name. */
    public boolean accepts(int arguments) {
        return spec.accepts(arguments);
    }

    /** Whether its reply can be large, and it cannot be executed a second time. */
    boolean changesAndReturns(RespArguments arguments) {
        if (lowerName.equals("set")) {
            return IntStream.range(3, arguments.count()).anyMatch(i -> arguments.is(i, "GET"));
        }
        return spec.returnsData();
    }

    /** Whether it publishes a message. Redis also sends these commands to replicas, as it does writes. */
    public boolean publishes() {
        return lowerName.equals("publish") || lowerName.equals("spublish");
    }

    /** Whether it is SPUBLISH to a room, which needs the permission to write the room beside that of its descriptor. */
    public boolean publishesToRoom() {
        return writes && publishes();
    }

    /** The indexes of the arguments that access control checks: its keys, or its channel. */
    public List<Integer> resourceNames(RespArguments arguments) {
        return publishes() && arguments.count() > 1 ? List.of(1) : RespKeyArguments.keys(spec.keys(), arguments, 0);
    }

    /** Whether it is refused to subscribers that use RESP2. Subcommands check this themselves. */
    boolean isRefusedToSubscribers() {
        return !(handler instanceof SubcommandDispatcher) && !WHILE_SUBSCRIBED.contains(spec.redisName());
    }

    /** Whether it is a subcommand of ACL that shows or changes users, which the leader of a cluster knows first. */
    boolean isAboutUsers(RespArguments arguments) {
        return lowerName.equals("acl")
                && arguments.count() > 1
                && ABOUT_USERS.stream().anyMatch(name -> arguments.is(1, name));
    }

    /** Whether the node that the client is connected to executes it, also if that node is a follower. */
    boolean isAboutNode(RespArguments arguments) {
        if (LeaderForwardingPolicy.isAboutData(spec)) {
            return false;
        }
        return switch (lowerName) {
            case "client" -> ABOUT_CONNECTIONS.stream().anyMatch(name -> isClient(name, arguments));
            case "readonly", "readwrite" -> true;
            default -> spec.family() == CommandFamily.SERVER && !awaitsReplicas() && !isAboutUsers(arguments);
        };
    }

    /** Whether it changes only the node that executes it. It omits the commands that every transaction refuses. */
    boolean changesNode(RespArguments arguments, RespHandlerProvider handlers) {
        int count = arguments.count();
        return switch (lowerName) {
            case "bgsave", "bgrewriteaof" -> true;
            case "client" ->
                isClient("KILL", arguments) || isClient("PAUSE", arguments) || isClient("UNPAUSE", arguments);
            case "slowlog" -> count == 2 && arguments.is(1, "RESET");
            case "acl" -> count == 3 && arguments.is(1, "LOG") && arguments.is(2, "RESET");
            case "config" ->
                (count > 2 && arguments.is(1, "SET"))
                        ? IntStream.range(1, count / 2)
                                .mapToObj(pair -> arguments.latin1(2 * pair))
                                .anyMatch(handlers::isNodeSetting)
                        : count == 2 && arguments.is(1, "RESETSTAT");
            default -> false;
        };
    }

    boolean awaitsReplicas() {
        return lowerName.equals("wait") || lowerName.equals("waitaof");
    }

    /** Whether it is this subcommand of CLIENT. */
    boolean isClient(String subcommand, RespArguments arguments) {
        return lowerName.equals("client") && arguments.count() > 1 && arguments.is(1, subcommand);
    }

    boolean turnsTrackingOn(RespArguments arguments) {
        return isClient("TRACKING", arguments) && arguments.count() > 2 && arguments.is(2, "ON");
    }

    /** Whether the transaction of the client queues it. */
    boolean isQueued(RespClientState client) {
        return client.transaction() != null && !NOT_QUEUED.contains(lowerName);
    }

    /** Whether a second execution changes nothing. */
    boolean isRepeatable() {
        return (spec.has(RedisCommandFlag.READONLY) && !spec.mayWrite()) || HARMLESS.contains(lowerName);
    }

    /** Whether it is XREAD with BLOCK. Each of its options has one value. */
    boolean isBlockingRead(RespArguments arguments) {
        for (int i = 1; lowerName.equals("xread") && i < arguments.count() && !arguments.is(i, "STREAMS"); i += 2) {
            if (arguments.is(i, "BLOCK")) {
                return true;
            }
        }
        return false;
    }

    /** Whether it can publish, or counts subscribers. */
    boolean needsSubscribers() {
        return publishes() || lowerName.equals("pubsub") || spec.isScriptThatMayWrite();
    }

    boolean isExec() {
        return lowerName.equals("exec");
    }

    /** The space that the log must have before a command that writes. */
    public static long logBytes(RespArguments arguments) {
        return arguments.bytesFrom(1) + (long) OPERATION_OVERHEAD_BYTES * arguments.count();
    }

    public static SynapException notAllowedInTransaction() {
        return RespCommandContext.error("Command not allowed inside a transaction");
    }
}
