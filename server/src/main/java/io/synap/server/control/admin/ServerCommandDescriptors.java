package io.synap.server.control.admin;

import static io.synap.protocol.command.CommonCommandFields.COUNT;
import static io.synap.protocol.command.CommonCommandFields.MESSAGE;
import static io.synap.protocol.command.CommonCommandFields.SUCCESS;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.number;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.ofValue;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.JsonType.anyOf;
import static io.synap.protocol.command.JsonType.mapOf;
import static io.synap.protocol.command.RedisCommandFlag.FAST;
import static io.synap.protocol.command.RedisCommandFlag.LOADING;
import static io.synap.protocol.command.RedisCommandFlag.NOSCRIPT;
import static io.synap.protocol.command.RedisCommandFlag.READONLY;
import static io.synap.protocol.command.RedisCommandFlag.STALE;

import io.synap.protocol.command.AuditRule;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.ListOrder;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.command.Spelling.Format;
import io.synap.server.core.dispatch.CommandEnvelope;
import io.synap.server.core.dispatch.RequestedCharts;
import io.synap.server.core.profile.Profiler;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Declares the server administration commands with their fields and HTTP routes. Immutable.
 *
 * <p>Fields are declared as the hivellm/synap-compatible API names them; {@code canonically} gives the name in Synap's
 * own API. {@code withPrefixAlias} also serves a route under {@code /api/v1}.
 */
public final class ServerCommandDescriptors {
    // Arguments.
    public static final Field NAME = string("name", "The name of the setting.");
    static final Field SECTION =
            string("section", "One section, such as server or memory. Without it, all sections are returned.");
    static final Field SETTING_VALUE = string("value", "The value as text, written as in config.yml.");
    static final Field ID = integer("id", "The id of the connection.");
    public static final Field DURATION_MS = integer(
                    "duration_ms",
                    "How long to record, at most 300,000; 30,000 by default. The reply comes afterwards.")
            .atLeast(Profiler.DURATION_MILLIS_MIN);
    public static final Field PROFILE_EVENT = string(
                    "event",
                    "What to sample: Java code (default), CPU time with the JDK's experimental sampler, or allocations"
                            + " on the heap.")
            .oneOf("cpu", "java", "alloc");
    public static final Field COLLAPSED_STACKS = flag("collapsed", "Also return collapsed stacks.");

    // Response fields.
    private static final Field REQUEST_ID = string("request_id", "The id of the request, which the client can choose.");
    private static final Field ADDR = string("addr", "The address of the client.");
    private static final Field STATUS = string("status", "The state of the server.");
    private static final Field REASON = string("reason", "Why the server is not ready, or what needs attention.");

    // Objects, and groups of fields.
    private static final FieldSchema OPERATION_RESULT = FieldSchema.of(
            SUCCESS,
            optional(NAME.about("The name of the backup.")),
            MESSAGE,
            optional(REQUEST_ID, string("room", "The room to which the result is published.")));
    private static final FieldSchema SETTING = type(
            "Setting",
            NAME,
            SETTING_VALUE.about("The value as text. Secrets are hidden."),
            optional(
                    string("source", "Where the value comes from."),
                    flag("live", "Whether a reload can change it."),
                    string("default", "The default value."),
                    string("allowed", "The allowed values."),
                    string("description", "The description of the setting."),
                    flag("applied", "False if the change needs a restart.")));
    private static final Field SETTINGS = array("settings", SETTING, "The settings.");
    private static final FieldSchema SLOW_COMMAND = type(
            "SlowCommand",
            ID.about("The number of the entry."),
            integer("timestamp", "The time of the command.").withCanonicalName("time_ms"),
            integer("duration_micros", "The execution time in microseconds.")
                    .withCanonicalName("duration_ms", Format.MICROSECONDS, "The execution time."),
            array("arguments", STRING, "The command and its arguments."),
            ADDR,
            NAME.about("The name of the client."));
    private static final FieldSchema CLIENT = type(
            "Client",
            string("protocol", "The protocol of the connection."),
            ID,
            ADDR,
            optional(string("user", "The user or the key that has logged in.")),
            integer("age", "The seconds since it connected.")
                    .withCanonicalName("age_ms", Format.SECONDS, "The time since it connected, in whole seconds."),
            optional(
                    integer("idle", "The seconds since its last request.")
                            .withCanonicalName(
                                    "idle_ms", Format.SECONDS, "The time since its last request, in whole seconds."),
                    integer("requests", "The number of requests on the connection."),
                    flag("events", "Whether it receives server-sent events."),
                    NAME.about("The name of the client."),
                    string("cmd", "The client's last command.")));
    private static final FieldSchema REMAINING_COPY = type(
            "RemainingCopy",
            string("kind", "The kind of place.")
                    .oneOf(
                            "backup",
                            "backup_folder",
                            "folder",
                            "replica",
                            "primary",
                            "dead_letters",
                            "superseded_shard"),
            string("server", "The server that has it, or from which it replicates."),
            NAME.about("The path of the folder, the name of the replica or room, the address of the primary,"
                    + " or the number of the shard."));

    private static final FieldSchema PROFILED_METHOD = type(
            "ProfiledMethod",
            string("method", "The class and method name; for an allocation, new followed by the type."),
            number("self_percent", "The percentage of stacks with the method on top."),
            number("total_percent", "The percentage of stacks that contain the method."));

    // These routes have handlers of their own.
    public static final CommandRoute SNAPSHOT_ROUTE = CommandRoute.post("/snapshot")
            .withPrefixAlias()
            .withSummary("Take a snapshot now; answered when it is on disk, or 202 with Prefer: respond-async.")
            .returns(OPERATION_RESULT);

    public static final CommandRoute HEALTH_ROUTE = CommandRoute.get("/health")
            .withPrefixAlias()
            .withSummary("Whether the server is healthy, with its version.")
            .returns(
                    STATUS,
                    string("service", "Always synap."),
                    string("version", "The version of the server."),
                    integer("uptime_ms", "The time since the server started."),
                    flag("ready", "Whether it can serve requests."),
                    optional(REASON));

    public static final CommandRoute LIVE_ROUTE = CommandRoute.get("/health/live")
            .withPrefixAlias()
            .withSummary("Whether the process is running.")
            .returns(STATUS);

    public static final CommandRoute READY_ROUTE = CommandRoute.get("/health/ready")
            .withPrefixAlias()
            .withSummary(
                    "Whether requests can be served: 200, or 503 with the reason. A full disk is reported too, at 200.")
            .returns(STATUS, optional(REASON));

    public static final CommandRoute LOKI_READY_ROUTE = CommandRoute.get("/ready")
            .withSummary("The same as /health/ready, at the path where clients of Loki ask.")
            .returns(STATUS, optional(REASON));

    public static final CommandRoute THRESHOLDS_ROUTE = CommandRoute.get("/health/metrics")
            .withPrefixAlias()
            .withSummary("Whether a performance threshold is exceeded, with details for clients that may read metrics.")
            .returns(STATUS, optional(PerformanceDescriptors.RESOURCES, PerformanceDescriptors.FINDINGS));

    public static final CommandRoute METRICS_ROUTE = CommandRoute.get("/metrics")
            .withPrefixAlias()
            .produces("text/plain")
            .withSummary("Metrics in Prometheus' text format.");

    public static final CommandRoute SUMMARY_ROUTE = CommandRoute.get("/metrics/summary")
            .withPrefixAlias()
            .withSummary("The main statistics of the performance monitor.")
            .query(RequestedCharts.ARGUMENT)
            .returns(
                    STATUS,
                    PerformanceDescriptors.SUMMARY,
                    RequestedCharts.RESULT,
                    integer("finding_count", "How many resources and operations are over their thresholds."));

    public static final CommandRoute COMMAND_ROUTE = CommandRoute.post("/api/v1/command")
            .withSummary("Execute any command by name.")
            .requestBody(ofValue(CommandEnvelope.REQUEST, "The command and its arguments."))
            .returns(
                    SUCCESS,
                    REQUEST_ID,
                    any("payload", "The result of the command; null if it has failed."),
                    string("error", "Why the command has failed.").orNull(),
                    field("code", anyOf(JsonType.ERROR_CODE, JsonType.NULL), "The stable name of the error."),
                    optional(integer("replicas", "How many replicas have the write, if replicas was asked for.")));

    public static final CommandRoute PROFILE_ROUTE = CommandRoute.post("/api/v1/profile")
            .query(optional(DURATION_MS, PROFILE_EVENT, COLLAPSED_STACKS))
            .returns(
                    string("sampler", "How the samples were taken.").oneOf("cpu_time", "execution", "allocation"),
                    string("unit", "The unit of the weights.").oneOf("microseconds", "samples", "bytes"),
                    integer("started_ms", "When the recording started."),
                    integer("duration_ms", "The duration of the recording."),
                    integer("samples", "The number of samples."),
                    integer("lost_samples", "The number of samples that the recorder dropped."),
                    integer("weight", "The weight of all samples."),
                    array("methods", PROFILED_METHOD, "The 30 methods with the most weight of their own."),
                    string("flame_graph", "The flame graph as a self-contained HTML page."),
                    optional(string(
                            "collapsed",
                            "One line for each stack: the thread and the frames with semicolons between them,"
                                    + " a blank, the weight.")));

    public static final CommandRoute BACKUP_ROUTE = CommandRoute.post("/backups")
            .withPrefixAlias()
            .withSummary(
                    "Back up into the folder backups of the data directory; answered when it is verified, or 202 with"
                            + " Prefer: respond-async.")
            .query(NAME.about("The name of the backup."))
            .returns(OPERATION_RESULT);

    public static final CommandRoute CLUSTER_BACKUP_ROUTE = CommandRoute.post("/api/v1/cluster/backup")
            .produces("application/octet-stream")
            .withSummary("Download the data of all shard groups, in the format that 'synap backup --cluster' reads.");

    public static final CommandRoute ERASURE_ROUTE = CommandRoute.post("/api/v1/erasures")
            .withSummary("Remove all deleted data from the disks of this server or its cluster, which ends the undo"
                    + " window; answered when every member is done, or 202 with Prefer: respond-async.")
            .returns(
                    OPERATION_RESULT,
                    optional(
                            array("servers", STRING, "The servers whose data directories are erased."),
                            array("remaining", REMAINING_COPY, "The known places that can still hold deleted data.")));

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.SERVER);

    public static final CommandSpec COMMAND_COMMAND =
            redisCommand(Permission.READ, "COMMAND", -1, "Describes the commands.", LOADING, STALE);
    public static final CommandSpec INFO =
            redisCommand(Permission.READ, "INFO", -1, "Returns information about the server.", LOADING, STALE);
    public static final CommandSpec CONFIG = redisCommand(Permission.ADMIN, "CONFIG", -2, "Reads and changes settings.")
            .audited(AuditRule.ofSubcommand("SET", AuditRule.Kind.SETTINGS, "config.set", "name"));
    public static final CommandSpec ACL = redisCommand(
                    Permission.READ, "ACL", -2, "Shows and changes users.", NOSCRIPT, LOADING, STALE)
            .with(CommandTrait.SECRETS);
    public static final CommandSpec TIME =
            redisCommand(Permission.READ, "TIME", 1, "Returns the server's time.", LOADING, STALE, FAST);
    public static final CommandSpec LOLWUT =
            redisCommand(Permission.READ, "LOLWUT", -1, "Shows some computer art and the version.", READONLY, FAST);
    public static final CommandSpec MEMORY = redisCommand(
                    Permission.READ, "MEMORY", -2, "Reports on the use of memory.")
            .inDomain(PermissionDomain.KV);
    public static final CommandSpec MODULE =
            redisCommand(Permission.READ, "MODULE", -2, "Lists modules; there are none.", NOSCRIPT, LOADING, STALE);
    public static final CommandSpec MONITOR =
            redisAdminCommand("MONITOR", 1, "Shows the commands that clients send.", NOSCRIPT, LOADING, STALE);
    public static final CommandSpec SLOWLOG = redisCommand(Permission.ADMIN, "SLOWLOG", -2, "Lists slow commands.");
    public static final CommandSpec LATENCY = redisCommand(Permission.ADMIN, "LATENCY", -2, "Reports latency events.");
    public static final CommandSpec ROLE = redisCommand(
            Permission.ADMIN, "ROLE", 1, "Returns the role in replication.", NOSCRIPT, LOADING, STALE, FAST);
    public static final CommandSpec REPLICAOF = redisAdminCommand(
                    "REPLICAOF", 3, "Follows a primary, or becomes one.", NOSCRIPT, LOADING, STALE)
            .audited(new AuditRule(AuditRule.Kind.ADMINISTRATIVE, "replication.follow", "", List.of("host", "port")));
    public static final CommandSpec SLAVEOF = redisAdminCommand(
                    "SLAVEOF", 3, "Follows a primary, or becomes one.", NOSCRIPT, LOADING, STALE)
            .audited(new AuditRule(AuditRule.Kind.ADMINISTRATIVE, "replication.follow", "", List.of("host", "port")));
    public static final CommandSpec REPLCONF = redisCommand(
                    Permission.READ,
                    "REPLCONF",
                    -2,
                    "Tells another server where its replicas connect.",
                    NOSCRIPT,
                    LOADING,
                    STALE,
                    RedisCommandFlag.NO_AUTH)
            .rateLimitedAs(RateLimitClass.FREE)
            .with(CommandTrait.SECRETS);
    public static final CommandSpec FAILOVER =
            redisAdminCommand("FAILOVER", -1, "Refused: use REPLICAOF NO ONE on the replica.", NOSCRIPT, STALE);
    public static final CommandSpec CLUSTER = redisCommand(Permission.READ, "CLUSTER", -2, "Reports on the cluster.");
    public static final CommandSpec SENTINEL = redisCommand(
            Permission.READ, "SENTINEL", -2, "Names the cluster's leader to clients that are configured for Sentinel.");
    public static final CommandSpec DEBUG =
            redisAdminCommand("DEBUG", -2, "Refused, except for harmless subcommands.", NOSCRIPT, LOADING, STALE);
    public static final CommandSpec WAIT = redisCommand(
                    Permission.READ,
                    "WAIT",
                    3,
                    "Waits until replicas have the last write of the connection.",
                    RedisCommandFlag.BLOCKING)
            .with(CommandTrait.WAITS);
    public static final CommandSpec WAITAOF = redisCommand(
                    Permission.READ,
                    "WAITAOF",
                    4,
                    "Waits until the last write of the connection is on disk, here and on replicas.",
                    NOSCRIPT,
                    RedisCommandFlag.BLOCKING)
            .with(CommandTrait.WAITS);
    public static final CommandSpec SAVE = redisAdminCommand("SAVE", 1, "Takes a snapshot and waits for it.", NOSCRIPT)
            .with(CommandTrait.RESPONDS_ASYNC)
            .route(SNAPSHOT_ROUTE);
    public static final CommandSpec BGSAVE =
            redisAdminCommand("BGSAVE", -1, "Takes a snapshot in the background.", NOSCRIPT);
    public static final CommandSpec BGREWRITEAOF =
            redisAdminCommand("BGREWRITEAOF", 1, "Takes a snapshot and trims the log.", NOSCRIPT);
    public static final CommandSpec LASTSAVE = redisCommand(
            Permission.READ, "LASTSAVE", 1, "Returns the time of the last snapshot.", LOADING, STALE, FAST);
    public static final CommandSpec SHUTDOWN =
            redisAdminCommand("SHUTDOWN", -1, "Stops the server.", NOSCRIPT, LOADING, STALE);
    // Commands that the Redis protocol lacks, or offers only as subcommands.
    static final CommandSpec SERVER_INFO = ALL.declare(Permission.READ, "info", "Returns information about the server.")
            .takes(optional(SECTION))
            .returns(ofValue(mapOf(JsonType.ANY), "Statistics by their names, as in INFO of the Redis protocol."))
            .route(CommandRoute.get("/info")
                    .withPrefixAlias()
                    .withSummary("Information about the server, or one section of it."));
    static final CommandSpec COMMAND_LIST = ALL.declare(
                    Permission.READ, "command.list", "Lists the names of all commands.")
            .returns(array("commands", STRING, "The names of the commands."), COUNT);
    static final CommandSpec CONFIG_SHOW = ALL.admin("config.show", "Lists the effective settings.")
            .returns(SETTINGS, COUNT)
            .route(CommandRoute.get("/config")
                    .withPrefixAlias()
                    .withSummary("The effective settings, and where they come from."));
    static final CommandSpec CONFIG_RELOAD = ALL.admin("config.reload", "Reloads the configuration file.")
            .returns(SETTINGS, COUNT)
            .route(CommandRoute.post("/config/reload")
                    .withPrefixAlias()
                    .withSummary("Read the configuration file again. The response lists what has changed;"
                            + " applied is false for settings that need a restart."))
            .auditedAsAdministrative();
    static final CommandSpec CONFIG_SET = ALL.admin(
                    "config.set", "Changes a live setting of this server, or a replicated one of its cluster.")
            .takes(NAME, SETTING_VALUE)
            .returns(SUCCESS)
            .route(CommandRoute.put("/api/v1/config/{name}"))
            .auditedAsAdministrative("name");
    static final CommandSpec SLOWLOG_LIST = ALL.admin("slowlog.list", "Lists the slow commands, newest first.")
            .returns(array("entries", SLOW_COMMAND, "The commands, newest first."), COUNT)
            .route(CommandRoute.get("/api/v1/slowlog").paginating("entries", ListOrder.ID_DESCENDING));
    static final CommandSpec SLOWLOG_RESET = ALL.admin("slowlog.reset", "Empties the slow log.")
            .returns(SUCCESS)
            .route(CommandRoute.delete("/api/v1/slowlog"));
    static final CommandSpec CLIENT_LIST = ALL.admin("client.list", "Lists the connections of all transports.")
            .returns(array("clients", CLIENT, "The connections."), COUNT)
            .route(CommandRoute.get("/clients")
                    .paginating("clients", ListOrder.ID_ASCENDING)
                    .withPrefixAlias());
    static final CommandSpec CLIENT_KILL = ALL.admin("client.kill", "Closes a connection.")
            .takes(ID)
            .returns(flag("disconnected", "Whether the connection was closed."))
            .route(CommandRoute.delete("/clients/{id}")
                    .withPrefixAlias()
                    .withSummary("Disconnect the client of any transport that has this id in the list."))
            .auditedAsAdministrative("id");
    static final CommandSpec HEALTH = httpOnlyCommand(
                    Permission.READ, "server.health", "Returns whether the server is healthy.")
            .rateLimitedAs(RateLimitClass.FREE)
            .withoutLogin()
            .route(HEALTH_ROUTE)
            .route(LIVE_ROUTE)
            .route(READY_ROUTE)
            .route(LOKI_READY_ROUTE)
            .route(THRESHOLDS_ROUTE);
    static final CommandSpec METRICS = httpOnlyCommand(Permission.READ, "server.metrics", "Returns metrics.")
            .rateLimitedAs(RateLimitClass.FREE)
            .with(CommandTrait.ON_ALL_NAMES)
            .route(METRICS_ROUTE)
            .route(SUMMARY_ROUTE);
    static final CommandSpec PAGE = httpOnlyCommand(
                    Permission.READ, "server.page", "Returns a web page, or one of its files.")
            .withoutLogin()
            .pathVariables(string("file", "The name of the file."));
    static final CommandSpec OPENAPI = httpOnlyCommand(
                    Permission.READ, "server.openapi", "Returns the OpenAPI document.")
            .withoutLogin();
    static final CommandSpec CONNECT = httpOnlyCommand(Permission.READ, "server.connect", "Opens a WebSocket.")
            .withoutLogin()
            .with(CommandTrait.ON_LEADER);
    // The generic call endpoint is exempt from rate limits, because the command that it executes is counted.
    static final CommandSpec CALL = httpOnlyCommand(Permission.READ, "server.call", "Executes a command by its name.")
            .rateLimitedAs(RateLimitClass.FREE)
            .withoutLogin()
            .with(CommandTrait.ON_LEADER)
            .route(COMMAND_ROUTE);
    static final CommandSpec MCP = httpOnlyCommand(
                    Permission.READ, "server.mcp", "Handles a request of the Model Context Protocol.")
            .rateLimitedAs(RateLimitClass.FREE)
            .with(CommandTrait.ON_LEADER, CommandTrait.WAITS);
    static final CommandSpec PROFILE = httpOnlyCommand(
                    Permission.ADMIN, "server.profile", "Records where the server spends its time, as a flame graph.")
            .route(PROFILE_ROUTE);
    static final CommandSpec BACKUP = httpOnlyCommand(Permission.ADMIN, "server.backup", "Takes a backup.")
            .flagged(READONLY)
            .with(CommandTrait.RESPONDS_ASYNC)
            .route(BACKUP_ROUTE);
    static final CommandSpec CLUSTER_BACKUP = httpOnlyCommand(
                    Permission.ADMIN, "cluster.backup", "Sends a backup of all shard groups.")
            .flagged(READONLY)
            .with(CommandTrait.ON_LEADER)
            .route(CLUSTER_BACKUP_ROUTE);

    static final CommandSpec ERASE = httpOnlyCommand(
                    Permission.ADMIN, "server.erase", "Removes all deleted data from the disks.")
            .with(CommandTrait.RESPONDS_ASYNC)
            .route(ERASURE_ROUTE);

    private ServerCommandDescriptors() {}

    /**
     * Declares a command of the Redis protocol. As in Redis, the arity includes the command name, and -N means at least
     * N.
     */
    private static CommandSpec redisCommand(
            Permission permission, String name, int arity, String summary, RedisCommandFlag... flags) {
        return ALL.declare(permission, "server." + name.toLowerCase(Locale.ROOT), summary)
                .redisOnly(name, arity, KeySpec.NONE, flags);
    }

    private static CommandSpec redisAdminCommand(String name, int arity, String summary, RedisCommandFlag... flags) {
        RedisCommandFlag[] allFlags = Arrays.copyOf(flags, flags.length + 1);
        allFlags[flags.length] = RedisCommandFlag.ADMIN;
        return redisCommand(Permission.ADMIN, name, arity, summary, allFlags);
    }

    /** Declares a command that is available only as an HTTP route. */
    private static CommandSpec httpOnlyCommand(Permission permission, String name, String summary) {
        return ALL.declare(permission, name, summary).notCallableByName();
    }
}
