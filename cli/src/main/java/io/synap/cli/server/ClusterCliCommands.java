package io.synap.cli.server;

import static io.synap.cli.command.CliResultPrinter.done;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliHttpClient;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.ExitCodes;
import io.synap.client.wire.Value;
import java.util.ArrayList;
import java.util.List;

/** The {@code cluster} commands, which manage a Raft cluster. Stateless. */
public final class ClusterCliCommands {
    private static final List<String> COLUMNS = List.of("name", "address", "role", "answers", "behind", "version");

    private static final CliParameter<String> NODE =
            CliParameter.text("NODE", "node", "The member's name, such as n1.");
    private static final CliParameter<String> TO =
            CliParameter.text("--to NAME", "to", "The voter that becomes leader. Default: an up-to-date one.");
    private static final CliParameter<Boolean> DRY_RUN =
            CliParameter.flag("--dry-run", "dry_run", "Show the step, and change nothing.");

    private ClusterCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup cluster = new CliCommandGroup("cluster", "Manage the Raft cluster and its shards.");
        cluster.command(
                        "status",
                        "Show the leader, and each member's role and lag. Exit code 1 if there is no leader, or "
                                + "if a member is unreachable.")
                .runs(ClusterCliCommands::status);
        cluster.command(
                        "drain",
                        "Transfer leadership, for example before maintenance of the leader.",
                        CliParameter.text(
                                "[NODE]", "node", "The member's name, such as n1. Default with --to: the leader."),
                        TO)
                .calls("cluster.drain", ClusterCliCommands::printDrain);
        cluster.command(
                        "remove",
                        "Remove a member, whose server then stops. Its data stays in its folder; the others continue.",
                        NODE)
                .calls("cluster.remove", done(result -> "the server was removed from the cluster"));
        cluster.command(
                        "correct-clock",
                        "Step the cluster clock to the members' system clocks. TTLs, leases and delays keep their"
                                + " remaining time.",
                        CliParameter.number("--group GROUP", "group", "The number of a shard group. Default: all."),
                        DRY_RUN)
                .calls("cluster.correct_clock", ClusterCliCommands::printClockSteps);
        ShardingCliCommands.addTo(cluster);
        return cluster;
    }

    private static int printClockSteps(CliInvocation run, Value result) {
        String verb = run.has(DRY_RUN) ? "would be set " : "was set ";
        List<String> lines = new ArrayList<>();
        for (Value group : result.get("groups").elements()) {
            long millis = group.get("step_ms").integer();
            String step = verb + (millis > 0 ? "forward" : "back") + " by " + Math.abs(millis) + " ms";
            lines.add("the clock of group " + group.get("group").integer() + " " + (millis == 0 ? "is right" : step));
        }
        return done(String.join("; ", lines)).print(run, result);
    }

    private static int printDrain(CliInvocation run, Value result) {
        String changed = run.find(TO).orElse("another member") + " leads";
        String unchanged = run.find(TO).isPresent() ? "the leader need not change" : "the member is not the leader";
        return done(result.get("changed").flag() ? changed : unchanged + ", so there is nothing to do")
                .print(run, result);
    }

    /** Asks over HTTP, because a WebSocket opens only if there is a leader. */
    private static int status(CliInvocation run) {
        Value status = CliHttpClient.json(run, "GET", "/api/v1/cluster", run.deadline());
        List<Value> members = status.get("members").elements();
        boolean hasLeader = !status.get("leader").text().isEmpty();
        if (run.output().isJson()) {
            run.output().result(status);
        } else {
            run.output().rows(COLUMNS, members);
            run.output()
                    .note("the feature level is " + status.get("feature_level").integer());
            for (Value member : members) {
                if (isInFullSync(member)) {
                    run.output().note(member.get("name").text() + " is in a full sync" + describeStage(member));
                }
                Value limits = member.get("other_limits");
                for (Value limit : limits.isNull() ? List.<Value>of() : limits.elements()) {
                    run.output()
                            .note(member.get("name").text() + " has a different limit than the leader, "
                                    + limit.text());
                }
            }
            if (!hasLeader) {
                run.output().note("the cluster has no leader; a quorum of the members must be running");
            }
            long voters = members.stream()
                    .filter(each -> !each.get("role").text().equals("spare"))
                    .count();
            // A server in a full sync may be about to become a voter.
            if (voters % 2 == 0 && members.stream().noneMatch(ClusterCliCommands::isInFullSync)) {
                run.output()
                        .note("an even number of members survives no more failures than one member less; add or"
                                + " remove one");
            }
        }
        boolean isHealthy = hasLeader
                && members.stream().allMatch(each -> each.get("answers").flag());
        return isHealthy ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }

    private static boolean isInFullSync(Value member) {
        return !member.get("full_sync").isNull();
    }

    private static String describeStage(Value member) {
        Value progress = member.get("full_sync");
        if (!progress.get("copy_bytes").isNull()) {
            long totalBytes = progress.get("copy_bytes").integer();
            return ", and has copied " + 100 * progress.get("copied_bytes").integer() / totalBytes + " % of "
                    + Math.ceilDiv(totalBytes, 1 << 20) + " MB";
        }
        return switch (progress.get("stage").text()) {
            case "copying" -> ", and waits for its copy";
            case "loading" -> ", and loads its data";
            default -> ", and applies the latest writes";
        };
    }
}
