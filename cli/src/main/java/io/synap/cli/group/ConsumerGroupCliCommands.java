package io.synap.cli.group;

import static io.synap.cli.command.CliResultPrinter.done;
import static io.synap.cli.command.CliResultPrinter.result;
import static io.synap.cli.command.CliResultPrinter.rows;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliPageFetcher;
import io.synap.cli.command.CliParameter;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import io.synap.protocol.text.Plural;
import java.time.Duration;
import java.util.Map;

/**
 * The CLI commands for exclusive consumer groups. As in Kafka, each partition is assigned to one member, which commits
 * offsets. A group reads a partitioned topic or a room (an unpartitioned stream). Stateless.
 */
public final class ConsumerGroupCliCommands {
    private static final CliParameter<String> GROUP = CliParameter.text("GROUP", "group_id", "");
    private static final CliParameter<String> MEMBER = CliParameter.text("MEMBER", "member_id", "");
    private static final CliParameter<String> AS_MEMBER =
            CliParameter.text("--member MEMBER", "member_id", "Member that owns the partitions.");
    private static final CliParameter<Long> GENERATION =
            CliParameter.number("--generation N", "generation", "Group generation of the member's assignment.");
    private static final CliParameter<Duration> SESSION_TIMEOUT = CliParameter.time(
            "--session-timeout TIME",
            "session_timeout_ms",
            "Session timeout: the maximum time between a member's heartbeats.");
    private static final CliParameter<Map<Integer, Long>> OFFSETS =
            CliParameter.offsets("[PARTITION=OFFSET...]", "offsets", "");
    private static final CliParameter<String> RESET_TARGET = CliParameter.choice(
            "--to END", "to", "Set all partitions to the earliest or latest offset.", "earliest", "latest");
    private static final CliParameter<Long> PARTITION =
            CliParameter.number("-p, --partition N", "partition_id", "Only this partition.");
    private static final CliParameter<Long> RESET_PARTITION =
            CliParameter.number("-p, --partition N", "partition_id", "With --to: only this partition.");

    private static final TableColumns OFFSET_COLUMNS = new TableColumns()
            .column("partition", "partition_id")
            .column("committed", "offset")
            .column("first", "first_offset")
            .column("next", "next_offset")
            .column("lag");
    private static final TableColumns RESET_COLUMNS =
            new TableColumns().column("partition", "partition_id").column("offset");

    private ConsumerGroupCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup group = new CliCommandGroup(
                "group",
                "Manage exclusive consumer groups, in which each partition has one consumer that commits "
                        + "offsets.");
        addGroups(group);
        addMembers(group);
        addOffsets(group);
        return group;
    }

    private static void addGroups(CliCommandGroup group) {
        group.command("create", "Create a group that reads a topic or a room.", GROUP)
                .oneOf(
                        CliParameter.text("--topic TOPIC", "topic", "Read this topic."),
                        CliParameter.text("--room ROOM", "room", "Read this room, which counts as one partition."))
                .with(CliParameter.number(
                        "--partitions N", "partition_count", "Read only the first N partitions of the topic."))
                .with(CliParameter.choice(
                        "--strategy HOW",
                        "strategy",
                        "Partition assignment strategy: round-robin, range or sticky; default: round-robin.",
                        "round_robin",
                        "range",
                        "sticky"))
                .with(SESSION_TIMEOUT)
                .calls(
                        "group.create",
                        done(created -> "created for "
                                + Plural.of(created.get("partition_count").integer(), "partition") + ", "
                                + created.get("strategy").text()));
        group.command("list", "List the names of all exclusive groups.")
                .runs(invocation -> result().print(
                                invocation,
                                new Value.Sequence(CliPageFetcher.names(invocation, "group.list", "groups"))));
        group.command("stats", "Show the members, partitions and lag of a group.", GROUP)
                .calls("group.stats", result());
        group.command("delete", "Delete a group with its committed offsets.", GROUP)
                .calls("group.delete", done("deleted"));
    }

    private static void addMembers(CliCommandGroup group) {
        group.command("join", "Join a group and print the assignment. Use heartbeat to stay a member.", GROUP)
                .with(
                        CliParameter.text(
                                "[MEMBER]", "member_id", "ID of the member; default: assigned by the server."),
                        SESSION_TIMEOUT)
                .calls("group.join", result());
        group.command("leave", "Leave a group, which rebalances its partitions.", GROUP, MEMBER)
                .calls("group.leave", done("left"));
        group.command(
                        "heartbeat",
                        "Send a heartbeat of a member. Exit code 1 if the generation of the group is not --generation.")
                .with(GROUP, MEMBER)
                .with(CliParameter.number("--generation N", "generation", "The member's last known generation."))
                .calls(
                        "group.heartbeat",
                        done(response -> "generation "
                                        + response.get("generation").integer())
                                .okIf(response -> response.get("rebalanced").isNull()
                                        || !response.get("rebalanced").flag()));
        group.command("assignment", "Show the partitions of a member in the current generation.", GROUP, MEMBER)
                .calls("group.assignment", result());
    }

    private static void addOffsets(CliCommandGroup group) {
        group.command(
                        "commit",
                        "Commit the offsets of the next events to read. Requires --member and --generation if the"
                                + " group has members.")
                .with(GROUP)
                .with(CliParameter.offsets("PARTITION=OFFSET...", "offsets", ""), AS_MEMBER, GENERATION)
                .runs(ConsumerGroupCliCommands::commit);
        group.command("offsets", "Show the committed offset and the lag of each partition.", GROUP, PARTITION)
                .runs(ConsumerGroupCliCommands::printOffsets);
        group.command(
                        "reset",
                        "Set committed offsets by PARTITION=OFFSET or by --to, even with active members. Starts a new"
                                + " generation.")
                .with(GROUP)
                .with(OFFSETS, RESET_TARGET, RESET_PARTITION)
                .runs(ConsumerGroupCliCommands::reset);
    }

    private static int commit(CliInvocation invocation) {
        if (invocation.has(AS_MEMBER) != invocation.has(GENERATION)) {
            throw invocation.usageError("use --member and --generation together");
        }
        return done("committed").print(invocation, invocation.call("group.commit"));
    }

    private static int printOffsets(CliInvocation invocation) {
        return invocation.has(PARTITION)
                ? result().print(invocation, invocation.call("group.offset"))
                : rows("offsets", OFFSET_COLUMNS).print(invocation, invocation.call("group.offsets"));
    }

    private static int reset(CliInvocation invocation) {
        if (invocation.has(RESET_TARGET) == invocation.has(OFFSETS)
                || (invocation.has(RESET_PARTITION) && !invocation.has(RESET_TARGET))) {
            throw invocation.usageError("use either PARTITION=OFFSET or --to");
        }
        return rows("offsets", RESET_COLUMNS).print(invocation, invocation.call("group.reset"));
    }
}
