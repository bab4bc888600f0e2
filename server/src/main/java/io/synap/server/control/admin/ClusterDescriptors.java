package io.synap.server.control.admin;

import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.number;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.Spelling.Format;

/**
 * Declares the admin commands and fields for primary-replica replication and for the cluster. Immutable.
 *
 * <p>A cluster consists of shard groups. Each is a Raft group that serves some of the 64 shards. The feature level is
 * the version of the data format. History files hold stream events that have moved from memory to disk.
 */
public final class ClusterDescriptors {
    // Arguments.
    static final Field NODE = string("node", "The name of the member.");
    static final Field SUCCESSOR =
            string("to", "The voter that becomes leader. If it is set, node defaults to the current leader.");
    static final Field GROUP = integer("group", "The number of a shard group.");
    static final Field NODES =
            string("nodes", "Members of a cluster without data, as name@host:port, separated by commas.");
    static final Field LOST_GROUPS =
            array("lost", JsonType.INTEGER, "The numbers of other shard groups that are permanently lost.");
    static final Field DOWN_GROUPS = array(
            "down",
            JsonType.INTEGER,
            "Temporarily unavailable groups. A restored group stops waiting for them, and takes over no shard.");
    static final Field DISCARD =
            flag("discard", "Only remove the group's copies of shards that others have taken over.");
    static final Field GROUPS_TO_DRAIN = array("without", JsonType.INTEGER, "The groups to drain of all shards.");
    static final Field DRY_RUN = flag("dry_run", "Return the plan, and migrate nothing.");
    static final Field ADDRESS = string("address", "The host and the port for replication.");
    static final Field REPLACE = flag("replace", "Discard data that the primary does not have.");
    static final Field PROMOTION_STEP = string("step", "The step; the first two change nothing.")
            .oneOf("inspect", "check", "detach", "fetch", "commit");
    static final Field HISTORY_SOURCES =
            array("sources", JsonType.STRING, "For fetch: the replication addresses that may have history files.");
    static final Field PROMOTION_PLAN = string("plan", "For commit: the plan, in an internal format.");

    // Response fields.
    private static final Field LEADER = string("leader", "The name of the leader; empty if there is none.");
    private static final Field CHANGED = flag("changed", "False if nothing had to change.");
    private static final Field ROLE = string("role", "primary, replica, or loading while it has no data to serve.");
    private static final Field OPERATIONS = integer("operations", "The number of operations.");
    private static final Field HTTP_PORT = integer("http_port", "The server's client port for this protocol.");
    private static final Field RESP_PORT = integer("resp_port", "The server's client port for this protocol.");
    private static final Field STAGE = string("stage", "The state of the replication connection.")
            .oneOf("connecting", "copying", "streaming", "away");
    private static final Field SILENT_SECONDS =
            number("silent_seconds", "The time since the last message.").withCanonicalName("silent_ms", Format.SECONDS);

    // Objects, and groups of fields.
    private static final FieldSchema FULL_SYNC = type(
            "FullSync",
            string(
                            "stage",
                            "Whether the member receives the data, reads it from its disk, or applies the later"
                                    + " writes.")
                    .oneOf("copying", "loading", "catching_up"),
            optional(
                    integer("copied_bytes", "The number of bytes received, while it is copying."),
                    integer("copy_bytes", "The total size of the copy, as far as it is known.")));
    private static final FieldSchema MEMBER = type(
            "Member",
            string("name", "The name of the member."),
            ADDRESS.about("The member's address for cluster traffic."),
            ROLE.about("The role of the member: leader, voter, learner or spare."),
            flag("answers", "Whether the member is reachable."),
            optional(
                    integer("behind", "The member's lag in Raft log entries."),
                    field("full_sync", FULL_SYNC, "The progress of its full sync, while it is in one."),
                    HTTP_PORT,
                    string("advertised_http", "HOST:PORT for HTTP clients, if the member has an advertised address."),
                    integer("connections", "Its open client connections, including those that other members forward."),
                    string("version", "The member's server version."),
                    integer("understands", "The highest feature level that the member supports."),
                    array(
                            "other_limits",
                            JsonType.STRING,
                            "The member's configured limits that differ from the leader's.")));
    private static final FieldSchema SHARD_GROUP = type(
            "NodeGroup",
            GROUP,
            LEADER,
            array("members", JsonType.STRING, "The members, as name@host:port."),
            array("shards", JsonType.INTEGER, "The shards that the group serves."),
            optional(
                    array("leaving", JsonType.INTEGER, "The shards that are migrating to another group."),
                    integer("keys", "The number of keys in the group."),
                    integer("used_bytes", "The group's data memory."),
                    integer("feature_level", "The data format level that all members of the group support.")));
    private static final FieldSchema CLOCK_STEP = type(
            "ClockStep",
            GROUP,
            integer("step_ms", "How far the clock is set forward; negative if it is set back, and 0 if it is right."));
    private static final FieldSchema GROUP_SHARE = type(
            "GroupShare",
            GROUP,
            integer("shards", "The number of its shards when the plan was made."),
            integer("bytes", "The data memory of these shards."),
            integer("disk_bytes", "The size of the history files of these shards."),
            integer("planned_shards", "The number of its shards after the plan."),
            integer("planned_bytes", "The data memory of these shards."),
            integer("planned_disk_bytes", "The size of the history files of these shards."));
    private static final FieldSchema SHARD_MOVE = type(
            "ShardMove",
            integer("shard", "The number of the shard."),
            integer("from", "The source group."),
            integer("to", "The target group."),
            integer("bytes", "The shard's data memory when the plan was made."),
            integer("disk_bytes", "The size of its history files."),
            string("state", "The state of the migration.").oneOf("pending", "done", "failed"),
            optional(string("reason", "Why the migration failed.")));
    private static final FieldSchema REBALANCE = type(
            "Rebalance",
            integer("id", "The id of the rebalance, which increases with each one; 0 for a dry run."),
            string("state", "The state of the rebalance; planned for a dry run.")
                    .oneOf("none", "planned", "running", "done", "cancelled"),
            flag("automatic", "Whether a joining group triggered the rebalance."),
            flag("even", "Whether the groups are as even as the sizes of the shards allow, after the plan."),
            integer("moved", "The number of shards that have migrated."),
            integer("moved_bytes", "The data memory of these shards."),
            integer("moved_disk_bytes", "The size of the history files of these shards."),
            integer("pending", "The number of shards that have not migrated yet."),
            integer("pending_bytes", "The data memory of these shards."),
            integer("pending_disk_bytes", "The size of the history files of these shards."),
            string("waits_for", "Why the rebalance is stalled; empty if it is not."),
            GROUPS_TO_DRAIN,
            array("obstacles", JsonType.STRING, "Why the groups cannot become more even."),
            array("groups", GROUP_SHARE, "The groups before and after the last plan."),
            array("moves", SHARD_MOVE, "The migrations, in their order."));
    private static final FieldSchema PRIMARY = type(
            "Primary",
            ADDRESS,
            HTTP_PORT,
            RESP_PORT,
            STAGE,
            string("problem", "Why the replica does not follow; empty if it does."),
            integer("copied_bytes", "The number of bytes received in the full sync."),
            integer("copy_bytes", "The total size of the full sync."),
            optional(SILENT_SECONDS));
    private static final FieldSchema LAG = type(
            "Lag",
            OPERATIONS,
            integer("bytes", "The size of these operations."),
            number("seconds", "The age of the oldest of them.").withCanonicalName("age_ms", Format.SECONDS));
    private static final FieldSchema REPLICA_LAG = type(
            "ReplicaLag",
            field("applied", LAG, "The lag in operations that the replica has not applied."),
            field("synced", LAG, "The lag in operations that are not durable on the replica."));
    private static final FieldSchema REPLICA = type(
            "Replica",
            string("name", "The name of the replica."),
            ADDRESS,
            HTTP_PORT,
            RESP_PORT,
            STAGE,
            OPERATIONS,
            field("lag", REPLICA_LAG, "How far the replica is behind."),
            SILENT_SECONDS);

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.SERVER);

    static final CommandSpec CLUSTER_STATUS = ALL.declare(
                    Permission.READ, "cluster.status", "Returns the leader and the members of the cluster.")
            .takes(optional(GROUP.about("The number of a shard group; by default that of the member that answers.")))
            .returns(
                    NODE,
                    GROUP,
                    LEADER,
                    integer("term", "The Raft term, which increases with each election."),
                    integer("feature_level", "The level of the data format that all members understand."),
                    array("members", MEMBER, "The members of this shard group."))
            .with(CommandTrait.ON_ALL_NAMES)
            .route(CommandRoute.get("/api/v1/cluster"));
    static final CommandSpec CLUSTER_DRAIN = ALL.admin("cluster.drain", "Transfers leadership to another member.")
            .takes(optional(NODE, SUCCESSOR))
            .returns(CHANGED)
            .route(CommandRoute.post("/api/v1/cluster/drain"))
            .auditedAsAdministrative("node", "to");
    static final CommandSpec CLUSTER_REMOVE = ALL.admin("cluster.remove", "Removes a member from the cluster.")
            .takes(NODE)
            .returns(CHANGED)
            .route(CommandRoute.post("/api/v1/cluster/remove"))
            .auditedAsAdministrative("node");
    static final CommandSpec CLUSTER_CORRECT_CLOCK = ALL.admin(
                    "cluster.correct_clock", "Steps the cluster clock to the system clocks of the members.")
            .takes(optional(
                    GROUP.about("The number of a shard group; by default all groups."),
                    DRY_RUN.about("Return the steps, and change nothing.")))
            .returns(CHANGED, array("groups", CLOCK_STEP, "The step of each shard group."))
            .route(CommandRoute.post("/api/v1/cluster/correct-clock"))
            .auditedAsAdministrative("group");
    static final CommandSpec CLUSTER_GROUPS = ALL.declare(
                    Permission.READ, "cluster.groups", "Returns the groups of the cluster, with their shards.")
            .returns(array("groups", SHARD_GROUP, "The shard groups."))
            .with(CommandTrait.ON_ALL_NAMES)
            .route(CommandRoute.get("/api/v1/cluster/groups"));
    static final CommandSpec CLUSTER_ADD_GROUP = ALL.admin(
                    "cluster.add_group", "Adds an empty cluster as a shard group.")
            .takes(NODES)
            .returns(GROUP)
            .route(CommandRoute.post("/api/v1/cluster/add-group"))
            .auditedAsAdministrative();
    static final CommandSpec CLUSTER_REMOVE_GROUP = ALL.admin(
                    "cluster.remove_group", "Removes a group without shards from the cluster.")
            .takes(GROUP)
            .returns(CHANGED)
            .route(CommandRoute.post("/api/v1/cluster/remove-group"))
            .auditedAsAdministrative("group");
    static final CommandSpec CLUSTER_MOVE = ALL.admin("cluster.move", "Migrates a shard to another shard group.")
            .takes(integer("shard", "The number of a shard, from 0 to 63."), GROUP)
            .returns(CHANGED)
            .route(CommandRoute.post("/api/v1/cluster/move"))
            .auditedAsAdministrative("shard", "group");
    static final CommandSpec CLUSTER_REBALANCE = ALL.admin(
                    "cluster.rebalance", "Starts to rebalance the shard groups by data size, and returns the plan.")
            .takes(optional(GROUPS_TO_DRAIN, DRY_RUN))
            .returns(REBALANCE)
            .route(CommandRoute.post("/api/v1/cluster/rebalance"))
            .auditedAsAdministrative();
    static final CommandSpec CLUSTER_REBALANCE_STATUS = ALL.declare(
                    Permission.READ, "cluster.rebalance_status", "Returns the running or the last rebalance.")
            .returns(REBALANCE)
            .with(CommandTrait.ON_ALL_NAMES)
            .route(CommandRoute.get("/api/v1/cluster/rebalance"));
    static final CommandSpec CLUSTER_REBALANCE_CANCEL = ALL.admin(
                    "cluster.rebalance_cancel", "Cancels the running rebalance after its current migration.")
            .returns(REBALANCE)
            .route(CommandRoute.post("/api/v1/cluster/rebalance/cancel"))
            .auditedAsAdministrative();
    static final CommandSpec CLUSTER_TAKE_OVER = ALL.admin(
                    "cluster.take_over", "Assigns unowned shards to a group, without their data.")
            .takes(GROUP, optional(LOST_GROUPS, DOWN_GROUPS, DISCARD))
            .returns(integer("shards", "The number of shards that were taken over or discarded."))
            .route(CommandRoute.post("/api/v1/cluster/take-over"))
            .auditedAsAdministrative("group", "discard");
    static final CommandSpec REPLICATION_INFO = ALL.declare(
                    Permission.READ, "replication.info", "Returns the role, the primary and the replicas.")
            .returns(
                    ROLE,
                    string("history", "The id of the replication history that this data belongs to."),
                    OPERATIONS,
                    integer("port", "The port for replicas."),
                    optional(field("primary", PRIMARY, "The primary of a replica.")),
                    array("replicas", REPLICA, "The replicas of this server."))
            .with(CommandTrait.ON_ALL_NAMES)
            .route(CommandRoute.get("/api/v1/replication"));
    static final CommandSpec REPLICATION_FOLLOW = ALL.admin(
                    "replication.follow", "Makes the server a replica of another one.")
            .takes(ADDRESS, optional(REPLACE))
            .returns(ROLE, CHANGED)
            .route(CommandRoute.post("/api/v1/replication/follow"))
            .auditedAsAdministrative("address", "replace");
    static final CommandSpec REPLICATION_PROMOTE = ALL.admin("replication.promote", "Promotes the server to primary.")
            .returns(ROLE, CHANGED)
            .route(CommandRoute.post("/api/v1/replication/promote"))
            .auditedAsAdministrative();
    static final CommandSpec REPLICATION_PROMOTE_GROUP = ALL.admin(
                    "replication.promote_group", "Runs one step of 'synap cluster promote' on a group's replica.")
            .takes(
                    PROMOTION_STEP,
                    optional(
                            NODE.about("For check: the member that the replica becomes, as name@host:port."),
                            HISTORY_SOURCES,
                            PROMOTION_PLAN))
            .returns(
                    string("stage", "How far the server is.").oneOf("replica", "committed", "serving"),
                    string("report", "After inspect: the state of the server, in an internal format."))
            .route(CommandRoute.post("/api/v1/replication/promote-group"));

    private ClusterDescriptors() {}
}
