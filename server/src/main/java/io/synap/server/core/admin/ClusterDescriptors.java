package io.synap.server.core.admin;

import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.Route.get;
import static io.synap.protocol.command.Route.post;
import static io.synap.server.core.admin.AdminFields.ADDRESS;
import static io.synap.server.core.admin.AdminFields.CHANGED;
import static io.synap.server.core.admin.AdminFields.GROUP;
import static io.synap.server.core.admin.AdminFields.LEADER;
import static io.synap.server.core.admin.AdminFields.LOST;
import static io.synap.server.core.admin.AdminFields.MEMBER;
import static io.synap.server.core.admin.AdminFields.NODE;
import static io.synap.server.core.admin.AdminFields.NODES;
import static io.synap.server.core.admin.AdminFields.NODE_GROUP;
import static io.synap.server.core.admin.AdminFields.OPERATIONS;
import static io.synap.server.core.admin.AdminFields.PRIMARY;
import static io.synap.server.core.admin.AdminFields.REPLACE;
import static io.synap.server.core.admin.AdminFields.REPLICA;
import static io.synap.server.core.admin.AdminFields.ROLE;
import static io.synap.server.core.admin.AdminFields.TO;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Permission;
import java.util.List;

/** The commands on replication and the cluster. Immutable. */
public final class ClusterDescriptors {
    public static final List<CommandSpec> ALL = List.of(
            named(Permission.READ, "cluster.status", "Returns the leader and the members of the cluster.")
                    .answers(
                            NODE,
                            LEADER,
                            integer("term", "It grows with each election."),
                            integer("feature_level", "The level of the data format that all members understand."),
                            array("members", MEMBER, "The members of this group of nodes."))
                    .with(CommandTrait.ON_ALL_NAMES)
                    .at(get("/api/v1/cluster")),
            named(Permission.ADMIN, "cluster.drain", "Lets another member lead instead of this one.")
                    .takes(optional(NODE, TO))
                    .answers(CHANGED)
                    .at(post("/api/v1/cluster/drain")),
            named(Permission.ADMIN, "cluster.remove", "Removes a member from the cluster.")
                    .takes(NODE)
                    .answers(CHANGED)
                    .at(post("/api/v1/cluster/remove")),
            named(Permission.READ, "cluster.groups", "Returns the groups of the cluster, with their shards.")
                    .answers(array("groups", NODE_GROUP, "The groups of nodes."))
                    .with(CommandTrait.ON_ALL_NAMES)
                    .at(get("/api/v1/cluster/groups")),
            named(Permission.ADMIN, "cluster.add_group", "Makes a cluster without data a further group of this one.")
                    .takes(NODES)
                    .answers(GROUP)
                    .at(post("/api/v1/cluster/add-group")),
            named(Permission.ADMIN, "cluster.remove_group", "Removes a group without shards from the cluster.")
                    .takes(GROUP)
                    .answers(CHANGED)
                    .at(post("/api/v1/cluster/remove-group")),
            named(Permission.ADMIN, "cluster.move", "Moves a shard to another group.")
                    .takes(integer("shard", "The number of a shard, from 0 to 63."), GROUP)
                    .answers(CHANGED)
                    .at(post("/api/v1/cluster/move")),
            named(
                            Permission.ADMIN,
                            "cluster.take_over",
                            "Lets a group serve, without their data, the shards that no group has.")
                    .takes(GROUP, optional(LOST))
                    .answers(integer("shards", "The number of shards that were taken over."))
                    .at(post("/api/v1/cluster/take-over")),
            named(Permission.READ, "replication.info", "Returns the role, the primary and the replicas.")
                    .answers(
                            ROLE,
                            string("history", "The id of the line of writes that this data belongs to."),
                            OPERATIONS,
                            integer("port", "The port for replicas."),
                            optional(field("primary", PRIMARY, "The primary of a replica.")),
                            array("replicas", REPLICA, "The replicas of this server."))
                    .with(CommandTrait.ON_ALL_NAMES)
                    .at(get("/api/v1/replication")),
            named(Permission.ADMIN, "replication.follow", "Makes the server a replica of another one.")
                    .takes(ADDRESS, optional(REPLACE))
                    .answers(ROLE, CHANGED)
                    .at(post("/api/v1/replication/follow")),
            named(Permission.ADMIN, "replication.promote", "Makes the server a primary.")
                    .answers(ROLE, CHANGED)
                    .at(post("/api/v1/replication/promote")));

    private ClusterDescriptors() {}

    private static CommandSpec named(Permission permission, String name, String summary) {
        return CommandSpec.other(CommandFamily.SERVER, permission, name, summary);
    }
}
