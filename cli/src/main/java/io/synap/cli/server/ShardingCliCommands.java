package io.synap.cli.server;

import static io.synap.cli.command.CliResultPrinter.done;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliHttpClient;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.ConfirmationPrompt;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.CliResultBuilder;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The {@code cluster} subcommands for shard groups and shard migration. The keyspace has 64 shards, and a shard group
 * is a Raft group that serves some of them. {@code take-over} is for disaster recovery, after a group was lost or
 * restored from a backup. Stateless.
 */
final class ShardingCliCommands {

    private static final List<String> COLUMNS =
            List.of("group", "leader", "shards", "keys", "used_bytes", "members", "level");

    /** The migration timeout, which must cover copying an entire shard. */
    private static final Duration MOVE_TIME_MAX = Duration.ofHours(1);

    private static final CliParameter<String> NODES = CliParameter.text(
            "NODES", "nodes", "The group's members in the format of cluster.nodes, such as m1@db4:15700,m2@db5:15700.");
    private static final CliParameter<Long> GROUP = CliParameter.number("GROUP", "group", "The number of the group.");
    private static final CliParameter<Long> SHARD =
            CliParameter.number("SHARD", "shard", "Shard number, 0 to 63: the hash slot divided by 256.");
    private static final CliParameter<List<Long>> LOST =
            CliParameter.numbers("--lost GROUP", "lost", "A shard group that is permanently lost.");
    private static final CliParameter<List<Long>> DOWN = CliParameter.numbers(
            "--down GROUP",
            "down",
            "A shard group that is temporarily down. A restored group stops waiting for it, and takes over no shard.");
    private static final CliParameter<Boolean> DISCARD = CliParameter.flag(
            "--discard", "discard", "Only remove the group's copies of shards that others have taken over.");

    /**
     * The confirmation prompt and result label of one variant of {@code take-over}.
     *
     * @param scriptsConfirm whether non-interactive runs must pass {@code --yes}
     */
    private record TakeOverMode(String question, boolean scriptsConfirm, String resultLabel) {}

    private ShardingCliCommands() {}

    static void addTo(CliCommandGroup cluster) {
        cluster.command(
                        "groups",
                        "Show the shard groups, and how many shards they have. Exit code 1 if one has no leader.")
                .runs(ShardingCliCommands::list);
        cluster.command("add-group", "Add an empty cluster to this one as a shard group.", NODES)
                .calls(
                        "cluster.add_group",
                        done(result -> "the servers are group "
                                + result.get("group").integer() + "; './synap cluster rebalance' moves shards to it"));
        cluster.command(
                        "remove-group",
                        "Remove a shard group that has no shards. Its servers can be stopped then.",
                        GROUP)
                .calls("cluster.remove_group", done(result -> "the group does not belong to the cluster any more"));
        cluster.command("move", "Migrate a shard to another shard group, online.", SHARD, GROUP)
                .runs(ShardingCliCommands::move);
        RebalanceCliCommand.addTo(cluster);
        cluster.command(
                        "take-over",
                        "Assign lost shards to a shard group. The shards start empty.",
                        GROUP,
                        LOST,
                        DOWN,
                        DISCARD)
                .with(ConfirmationPrompt.YES)
                .runs(ShardingCliCommands::takeOver);
    }

    private static int takeOver(CliInvocation invocation) throws Exception {
        TakeOverMode mode = takeOverMode(invocation);
        boolean needsConfirmation = mode.scriptsConfirm() || ConfirmationPrompt.canAsk(invocation);
        if (needsConfirmation && !ConfirmationPrompt.isConfirmed(invocation, mode.question())) {
            return ExitCodes.NEGATIVE;
        }
        return done(result -> mode.resultLabel() + ": " + result.get("shards").integer())
                .print(invocation, invocation.call("cluster.take_over"));
    }

    private static TakeOverMode takeOverMode(CliInvocation invocation) {
        if (invocation.has(DISCARD)) {
            return new TakeOverMode(
                    "Remove the data that group " + invocation.get(GROUP)
                            + " has of shards that others have taken over?",
                    /* scriptsConfirm= */ true,
                    "shards discarded");
        }
        if (invocation.has(DOWN)) {
            return new TakeOverMode(
                    "Serve without these groups? Writes to a shard that had migrated to them are lost when they"
                            + " return.",
                    /* scriptsConfirm= */ false,
                    "shards taken over");
        }
        return new TakeOverMode(
                "Give up the data of all shards that no running group has, and let group " + invocation.get(GROUP)
                        + " serve them?",
                /* scriptsConfirm= */ false,
                "shards taken over");
    }

    /** Asks over HTTP, because a WebSocket opens only if there is a leader. */
    static List<Value> groups(CliInvocation invocation) {
        return CliHttpClient.json(invocation, "GET", "/api/v1/cluster/groups", invocation.deadline())
                .get("groups")
                .elements();
    }

    private static int list(CliInvocation invocation) {
        List<Value> groups = groups(invocation);
        invocation
                .output()
                .rows(
                        COLUMNS,
                        invocation.output().isJson()
                                ? groups
                                : groups.stream().map(ShardingCliCommands::row).toList());
        boolean allHaveLeaders =
                groups.stream().noneMatch(each -> each.get("leader").text().isEmpty());
        return allHaveLeaders ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }

    private static Value row(Value group) {
        return new CliResultBuilder()
                .value("group", group.get("group"))
                .value("leader", group.get("leader"))
                .value("shards", new Value.Whole(group.get("shards").elements().size()))
                .value("keys", group.get("keys"))
                .value("used_bytes", group.get("used_bytes"))
                .text(
                        "members",
                        group.get("members").elements().stream()
                                .map(Value::text)
                                .collect(Collectors.joining(",")))
                .value("level", group.get("feature_level"))
                .build();
    }

    /** Uses HTTP, which is not interrupted by a leader change in the server's shard group. */
    private static int move(CliInvocation invocation) {
        String body = "{\"shard\":" + invocation.get(SHARD) + ",\"group\":" + invocation.get(GROUP) + "}";
        Value result = CliHttpClient.json(
                invocation, "POST", "/api/v1/cluster/move", body, invocation.deadlineOr(MOVE_TIME_MAX));
        invocation
                .output()
                .done(
                        result,
                        result.get("changed").flag() ? "the shard has moved" : "the group already owns the shard");
        return ExitCodes.OK;
    }
}
