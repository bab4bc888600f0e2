package io.synap.server.core.command;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import java.util.List;
import java.util.stream.Stream;

/** The commands on topics and on the groups whose members own partitions, part of {@link CommandCatalogue}. */
final class TopicCommandCatalogue {
    private static final String SESSION = "session_timeout_ms?:integer session_timeout_secs?:integer";
    private static final String ASSIGNMENT =
            "member_id:string group_id:string topic?:string room?:string generation:integer"
                    + " session_timeout_ms:integer partitions:array member_epoch?:integer revoked?:array";
    private static final String DELETED = "success:boolean deleted:string";

    static final List<CommandSpec> ALL =
            Stream.of(topics(), groups()).flatMap(List::stream).toList();

    private TopicCommandCatalogue() {}

    private static List<CommandSpec> topics() {
        return List.of(
                topic(CommandSpec::configure, "create", "Creates a topic with its partitions.")
                        .takes("num_partitions?:integer replication_factor?:integer retention?:object"
                                + " compaction?:string retention_policy?:object segment_bytes?:integer")
                        .answers("success:boolean topic:string num_partitions:integer replication_factor:integer"),
                topic(CommandSpec::write, "publish", "Appends an event, or several in one step, to a topic.")
                        .takes("event_type?:string " + StreamCommandCatalogue.EVENT
                                + " partition_id?:integer events?:array")
                        .answers("topic:string partition_id?:integer offset?:integer results?:array"),
                topic(CommandSpec::read, "consume", "Returns the events of a partition, and can wait for them.")
                        .takes("partition_id:integer from_offset?:integer limit?:integer wait_ms?:integer")
                        .answers("topic:string partition_id:integer events:array next_offset:integer count:integer")
                        .with(CommandTrait.WAITS),
                topic(CommandSpec::read, "subscribe", "Subscribes to the events of a partition."),
                topic(CommandSpec::read, "unsubscribe", "Ends a subscription to a partition.")
                        .flagged(CommandFlag.LOADING),
                topic(CommandSpec::read, "stats", "Returns the settings and the figures of a topic.")
                        .answers("topic:string num_partitions:integer created_at:integer partitions:array"
                                + " retention?:object compaction?:string"),
                CommandSpec.read(CommandFamily.TOPIC, "topic.list", "Lists topics.")
                        .takes("cursor?:string")
                        .answers("topics:array count:integer cursor:any"),
                topic(CommandSpec::configure, "delete", "Removes a topic with its events and its groups.")
                        .answers(DELETED));
    }

    private static List<CommandSpec> groups() {
        return List.of(
                group(CommandSpec::configure, "create", "Creates a group that reads a topic or a room.")
                        .takes("topic?:string room?:string partition_count?:integer strategy?:string " + SESSION)
                        .answers("success:boolean group_id:string topic?:string room?:string partition_count:integer"
                                + " strategy:string session_timeout_ms:integer"),
                group(CommandSpec::write, "join", "Joins a group as a member.")
                        .needs(Permission.READ)
                        .takes("member_id?:string generation?:integer " + SESSION)
                        .answers(ASSIGNMENT)
                        .retried(RetrySafety.FREELY),
                group(CommandSpec::write, "leave", "Leaves a group.")
                        .needs(Permission.READ)
                        .takes("member_id:string")
                        .answers("success:boolean member_id:string"),
                group(CommandSpec::write, "heartbeat", "Keeps a member's session alive.")
                        .needs(Permission.READ)
                        .takes("member_id:string generation?:integer")
                        .answers("success:boolean generation:integer rebalanced?:boolean")
                        .retried(RetrySafety.FREELY),
                group(CommandSpec::read, "assignment", "Returns the partitions of a member.")
                        .takes("member_id:string")
                        .answers(ASSIGNMENT),
                group(CommandSpec::write, "commit", "Commits offsets.")
                        .needs(Permission.READ)
                        .takes("partition_id?:integer offset?:integer offsets?:array member_id?:string"
                                + " generation?:integer")
                        .answers("success:boolean partition_id?:integer offset?:integer offsets?:array"
                                + " generation:integer")
                        .retried(RetrySafety.IN_SESSION),
                group(CommandSpec::read, "offset", "Returns the committed offset of a partition.")
                        .takes("partition_id:integer")
                        .answers("group_id:string partition_id:integer offset:any first_offset:any next_offset:any"
                                + " lag:any"),
                group(CommandSpec::read, "offsets", "Returns the committed offsets of all partitions.")
                        .answers("group_id:string generation:integer offsets:array")
                        .countedAs("offset"),
                group(CommandSpec::configure, "reset", "Sets the offsets of a group.")
                        .takes("partition_id?:integer offset?:integer offsets?:array to?:string")
                        .answers("success:boolean group_id:string generation:integer offsets:array"),
                group(CommandSpec::read, "stats", "Returns the members, the offsets and the lag of a group.")
                        .answers("group_id:string topic?:string room?:string state:string strategy:string"
                                + " session_timeout_ms:integer generation:integer member_count:integer"
                                + " partition_count:integer committed_partitions:integer last_rebalance_secs:any"
                                + " created_at:integer members:array partitions:array lag:integer"),
                CommandSpec.read(CommandFamily.GROUP, "group.list", "Lists groups.")
                        .takes("cursor?:string")
                        .answers("groups:array count:integer cursor:any"),
                group(CommandSpec::configure, "delete", "Removes a group with its offsets.")
                        .answers(DELETED));
    }

    /** Makes a command by what it does. */
    private interface Kind {
        CommandSpec make(CommandFamily family, String name, String summary);
    }

    private static CommandSpec topic(Kind kind, String verb, String summary) {
        return kind.make(CommandFamily.TOPIC, "topic." + verb, summary).of(ResourceKind.TOPIC, "topic");
    }

    private static CommandSpec group(Kind kind, String verb, String summary) {
        return kind.make(CommandFamily.GROUP, "group." + verb, summary).of(ResourceKind.GROUP, "group_id");
    }
}
