package io.synap.server.core.command;

import static io.synap.protocol.command.CommandFlag.BLOCKING;
import static io.synap.protocol.command.CommandFlag.FAST;
import static io.synap.protocol.command.CommandFlag.LOADING;
import static io.synap.protocol.command.CommandFlag.NOSCRIPT;
import static io.synap.protocol.command.CommandFlag.NO_AUTH;
import static io.synap.protocol.command.CommandFlag.READONLY;
import static io.synap.protocol.command.CommandFlag.STALE;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RateLimitClass;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The commands about connections and the server itself, part of {@link CommandCatalogue}. */
final class ServerCommandCatalogue {
    static final List<CommandSpec> ALL = Stream.of(
                    connection(), transaction(), server(), persistence(), cluster(), routes())
            .flatMap(List::stream)
            .toList();

    private ServerCommandCatalogue() {}

    private static List<CommandSpec> connection() {
        return List.of(
                connection("HELLO", -1, "Selects the protocol version.", NOSCRIPT, LOADING, STALE, FAST, NO_AUTH)
                        .with(CommandTrait.SECRETS),
                connection("AUTH", -2, "Authenticates the connection.", NOSCRIPT, LOADING, STALE, FAST, NO_AUTH)
                        .takes("token?:string user?:string password?:string")
                        .answers("success:boolean user:string")
                        .with(CommandTrait.SECRETS)
                        .named(),
                connection("PING", -1, "Returns PONG, or its argument.", FAST),
                connection("ECHO", 2, "Returns its argument.", LOADING, STALE, FAST),
                connection("SELECT", 2, "Selects one of the databases 0 to 15.", LOADING, STALE, FAST),
                connection("QUIT", -1, "Closes the connection.", NOSCRIPT, LOADING, STALE, FAST, NO_AUTH)
                        .counts(RateLimitClass.FREE),
                connection("RESET", 1, "Resets the connection.", NOSCRIPT, LOADING, STALE, FAST, NO_AUTH),
                connection("CLIENT", -2, "Lists connections and changes them."),
                connection("READONLY", 1, "Lets a member of a cluster answer reads itself.", LOADING, STALE, FAST),
                connection("READWRITE", 1, "Ends READONLY.", LOADING, STALE, FAST),
                connection("ASKING", 1, "Accepted; no slots are on their way to another server.", FAST));
    }

    /** The commands within a transaction count in the quota, and a refused MULTI would let them run on their own. */
    private static List<CommandSpec> transaction() {
        return List.of(
                connection("MULTI", 1, "Begins a transaction.", NOSCRIPT, LOADING, STALE, FAST)
                        .counts(RateLimitClass.FREE),
                connection("EXEC", 1, "Executes a transaction.", NOSCRIPT, LOADING, STALE)
                        .counts(RateLimitClass.FREE),
                connection("DISCARD", 1, "Drops a transaction.", NOSCRIPT, LOADING, STALE, FAST)
                        .counts(RateLimitClass.FREE),
                connection("UNWATCH", 1, "Ends the watch of all keys.", NOSCRIPT, LOADING, STALE, FAST),
                CommandSpec.other(
                                CommandFamily.KEY,
                                Permission.READ,
                                "key.watch_for_exec",
                                "Lets EXEC fail if one of the keys changes.")
                        .redis("WATCH", -2, KeySpec.ALL, NOSCRIPT, FAST)
                        .unnamed());
    }

    private static List<CommandSpec> server() {
        return List.of(
                server(Permission.READ, "COMMAND", -1, "Describes the commands.", LOADING, STALE),
                server(Permission.READ, "INFO", -1, "Returns information about the server.", LOADING, STALE),
                server(Permission.ADMIN, "CONFIG", -2, "Reads and changes settings."),
                server(Permission.READ, "ACL", -2, "Shows and changes users.", NOSCRIPT, LOADING, STALE)
                        .with(CommandTrait.SECRETS),
                server(Permission.READ, "TIME", 1, "Returns the server's time.", LOADING, STALE, FAST),
                server(Permission.READ, "LOLWUT", -1, "Shows some computer art and the version.", READONLY, FAST),
                server(Permission.READ, "MEMORY", -2, "Reports on the use of memory.")
                        .on(PermissionDomain.KV),
                server(Permission.READ, "MODULE", -2, "Lists modules; there are none.", NOSCRIPT, LOADING, STALE),
                admin("MONITOR", 1, "Shows the commands that clients send.", NOSCRIPT, LOADING, STALE),
                server(Permission.ADMIN, "SLOWLOG", -2, "Lists slow commands."),
                server(Permission.ADMIN, "LATENCY", -2, "Reports latency events."),
                server(Permission.ADMIN, "ROLE", 1, "Returns the role in replication.", NOSCRIPT, LOADING, STALE, FAST),
                admin("REPLICAOF", 3, "Follows a primary, or becomes one.", NOSCRIPT, LOADING, STALE),
                admin("SLAVEOF", 3, "Follows a primary, or becomes one.", NOSCRIPT, LOADING, STALE),
                server(
                                Permission.READ,
                                "REPLCONF",
                                -2,
                                "Tells another server where its replicas connect.",
                                NOSCRIPT,
                                LOADING,
                                STALE,
                                NO_AUTH)
                        .with(CommandTrait.SECRETS),
                admin("FAILOVER", -1, "Refused: use REPLICAOF NO ONE on the replica.", NOSCRIPT, STALE),
                server(Permission.READ, "CLUSTER", -2, "Reports on the cluster."),
                admin("DEBUG", -2, "Refused, except for harmless subcommands.", NOSCRIPT, LOADING, STALE));
    }

    private static List<CommandSpec> persistence() {
        return List.of(
                server(
                                Permission.READ,
                                "WAIT",
                                3,
                                "Waits until replicas have the last write of the connection.",
                                NOSCRIPT,
                                BLOCKING)
                        .with(CommandTrait.WAITS),
                server(
                                Permission.READ,
                                "WAITAOF",
                                4,
                                "Waits until the last write of the connection is on disk, here and on replicas.",
                                NOSCRIPT,
                                BLOCKING)
                        .with(CommandTrait.WAITS),
                admin("SAVE", 1, "Takes a snapshot and waits for it.", NOSCRIPT),
                admin("BGSAVE", -1, "Takes a snapshot in the background.", NOSCRIPT),
                admin("BGREWRITEAOF", 1, "Takes a snapshot and trims the log.", NOSCRIPT),
                server(Permission.READ, "LASTSAVE", 1, "Returns the time of the last snapshot.", LOADING, STALE, FAST),
                admin("SHUTDOWN", -1, "Stops the server.", NOSCRIPT, LOADING, STALE));
    }

    private static List<CommandSpec> cluster() {
        return List.of(
                named(Permission.READ, "cluster.status", "Returns the leader and the members of the cluster.")
                        .answers("node:string leader:string term:integer feature_level:integer members:array")
                        .with(CommandTrait.ON_ALL_NAMES),
                named(Permission.ADMIN, "cluster.drain", "Lets another member lead instead of this one.")
                        .takes("node?:string to?:string")
                        .answers("changed:boolean"),
                named(Permission.ADMIN, "cluster.remove", "Removes a member from the cluster.")
                        .takes("node:string")
                        .answers("changed:boolean"),
                named(Permission.READ, "cluster.groups", "Returns the groups of the cluster, with their shards.")
                        .answers("groups:array")
                        .with(CommandTrait.ON_ALL_NAMES),
                named(
                                Permission.ADMIN,
                                "cluster.add_group",
                                "Makes a cluster without data a further group of this one.")
                        .takes("nodes:string")
                        .answers("group:integer"),
                named(Permission.ADMIN, "cluster.remove_group", "Removes a group without shards from the cluster.")
                        .takes("group:integer")
                        .answers("changed:boolean"),
                named(Permission.ADMIN, "cluster.move", "Moves a shard to another group.")
                        .takes("shard:integer group:integer")
                        .answers("changed:boolean"),
                named(
                                Permission.ADMIN,
                                "cluster.take_over",
                                "Lets a group serve, without their data, the shards that no group has.")
                        .takes("group:integer lost?:array")
                        .answers("shards:integer"));
    }

    /** What the Redis protocol does not have, or has as a subcommand. */
    private static List<CommandSpec> routes() {
        return List.of(
                named(Permission.READ, "info", "Returns information about the server.")
                        .takes("section?:string"),
                named(Permission.READ, "command.list", "Lists the names of all commands.")
                        .answers("commands:array count:integer"),
                named(Permission.ADMIN, "config.show", "Lists the settings in force.")
                        .answers("settings:array count:integer"),
                named(Permission.ADMIN, "config.reload", "Reads the configuration file again.")
                        .answers("settings:array count:integer"),
                named(
                                Permission.ADMIN,
                                "config.set",
                                "Changes a live setting of this server, or a replicated one of its cluster.")
                        .takes("name:string value:string")
                        .answers("success:boolean"),
                named(Permission.ADMIN, "slowlog.list", "Lists the slow commands of the Redis protocol, newest first.")
                        .answers("entries:array count:integer"),
                named(Permission.ADMIN, "slowlog.reset", "Empties the slow log.")
                        .answers("success:boolean"),
                named(Permission.READ, "replication.info", "Returns the role, the primary and the replicas.")
                        .answers("role:string history:string operations:integer port:integer primary?:object"
                                + " replicas:array")
                        .with(CommandTrait.ON_ALL_NAMES),
                named(Permission.ADMIN, "replication.follow", "Makes the server a replica of another one.")
                        .takes("address:string replace?:boolean")
                        .answers("role:string changed:boolean"),
                named(Permission.ADMIN, "replication.promote", "Makes the server a primary.")
                        .answers("role:string changed:boolean"),
                named(Permission.ADMIN, "client.list", "Lists the connections of all transports.")
                        .answers("clients:array count:integer"),
                named(Permission.ADMIN, "client.kill", "Closes a connection.")
                        .takes("id:integer")
                        .answers("disconnected:boolean"),
                route(Permission.READ, "server.health", "Returns whether the server is healthy.")
                        .counts(RateLimitClass.FREE)
                        .withoutLogin(),
                route(Permission.READ, "server.metrics", "Returns metrics.")
                        .counts(RateLimitClass.FREE)
                        .with(CommandTrait.ON_ALL_NAMES),
                route(Permission.READ, "server.page", "Returns a web page, or one of its files.")
                        .withoutLogin(),
                route(Permission.READ, "server.openapi", "Returns the description of all routes.")
                        .withoutLogin(),
                route(Permission.READ, "server.connect", "Opens a WebSocket.").withoutLogin(),
                // The command in it counts.
                route(Permission.READ, "server.call", "Executes a command by its name.")
                        .counts(RateLimitClass.FREE)
                        .withoutLogin(),
                route(Permission.READ, "server.mcp", "Answers a request of the Model Context Protocol.")
                        .counts(RateLimitClass.FREE),
                route(
                        Permission.ADMIN,
                        "server.profile",
                        "Records where the server spends its time, as a flame graph."),
                route(Permission.ADMIN, "server.backup", "Takes a backup.").flagged(READONLY));
    }

    private static CommandSpec connection(String name, int arity, String summary, CommandFlag... flags) {
        return CommandSpec.other(
                        CommandFamily.CONNECTION,
                        Permission.READ,
                        "connection." + name.toLowerCase(Locale.ROOT),
                        summary)
                .redis(name, arity, KeySpec.NONE, flags)
                .unnamed();
    }

    private static CommandSpec server(
            Permission permission, String name, int arity, String summary, CommandFlag... flags) {
        return CommandSpec.other(CommandFamily.SERVER, permission, "server." + name.toLowerCase(Locale.ROOT), summary)
                .redis(name, arity, KeySpec.NONE, flags)
                .unnamed();
    }

    private static CommandSpec admin(String name, int arity, String summary, CommandFlag... flags) {
        CommandFlag[] all = Arrays.copyOf(flags, flags.length + 1);
        all[flags.length] = CommandFlag.ADMIN;
        return server(Permission.ADMIN, name, arity, summary, all);
    }

    private static CommandSpec named(Permission permission, String name, String summary) {
        return CommandSpec.other(CommandFamily.SERVER, permission, name, summary);
    }

    /** One that only HTTP has. */
    private static CommandSpec route(Permission permission, String name, String summary) {
        return named(permission, name, summary).unnamed();
    }
}
