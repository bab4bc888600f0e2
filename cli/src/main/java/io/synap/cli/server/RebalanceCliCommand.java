package io.synap.cli.server;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliHttpClient;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.ExitCodes;
import io.synap.client.error.ClientFault;
import io.synap.client.error.IndeterminateException;
import io.synap.client.error.UnavailableException;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** {@code cluster rebalance}. The cluster runs the migrations; this command starts them and shows their progress. Stateless. */
final class RebalanceCliCommand {
    private static final String PATH = "/api/v1/cluster/rebalance";
    private static final Duration REQUEST_TIME_MAX = Duration.ofSeconds(30);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** The polling timeout while the cluster is unavailable. It exceeds the duration of a failover or restart. */
    private static final long UNAVAILABLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);

    private static final List<String> MOVE_COLUMNS = List.of("shard", "from", "to", "bytes", "state");
    private static final List<String> GROUP_COLUMNS =
            List.of("group", "shards", "bytes", "planned_shards", "planned_bytes");

    private static final CliParameter<List<Long>> WITHOUT =
            CliParameter.numbers("--without GROUP", "", "Migrate all shards away from this group.");
    private static final CliParameter<Boolean> DRY_RUN =
            CliParameter.flag("--dry-run", "", "Show the plan, and migrate nothing.");
    private static final CliParameter<Boolean> STATUS =
            CliParameter.flag("--status", "", "Show the running or the last rebalance.");
    private static final CliParameter<Boolean> CANCEL =
            CliParameter.flag("--cancel", "", "Cancel the running rebalance after its current migration.");

    private RebalanceCliCommand() {}

    static void addTo(CliCommandGroup cluster) {
        cluster.command(
                        "rebalance",
                        "Balance the data size across shard groups. Exit code 1 if that is not possible.",
                        WITHOUT,
                        DRY_RUN,
                        STATUS,
                        CANCEL)
                .runs(RebalanceCliCommand::run);
    }

    private static int run(CliInvocation invocation) {
        List<Long> drainedGroups = invocation.find(WITHOUT).orElse(List.of());
        boolean isDryRun = invocation.has(DRY_RUN);
        if (Stream.of(invocation.has(STATUS), invocation.has(CANCEL), isDryRun || !drainedGroups.isEmpty())
                        .filter(isSet -> isSet)
                        .count()
                > 1) {
            throw invocation.usageError("--status and --cancel take no other option");
        }
        if (invocation.has(STATUS)) {
            show(invocation, request(invocation, "GET", PATH, ""));
            return ExitCodes.OK;
        }
        if (invocation.has(CANCEL)) {
            Value last = request(invocation, "POST", PATH + "/cancel", "{}");
            invocation.output().done(last, summary(last));
            return ExitCodes.OK;
        }
        if (!haveLeaders(invocation, drainedGroups)) {
            return ExitCodes.NEGATIVE;
        }
        Value rebalance =
                request(invocation, "POST", PATH, "{\"without\":" + drainedGroups + ",\"dry_run\":" + isDryRun + "}");
        if (isDryRun) {
            show(invocation, rebalance);
            return exitCode(rebalance);
        }
        return awaitCompletion(invocation, rebalance);
    }

    /** Returns whether every shard group has a leader. Also validates the group numbers of {@code --without}. */
    private static boolean haveLeaders(CliInvocation invocation, List<Long> drainedGroups) {
        List<Value> groups = ShardingCliCommands.groups(invocation);
        for (Value group : groups) {
            if (group.get("leader").text().isEmpty()) {
                invocation.output().note("group " + group.get("group").integer() + " has no leader; nothing was moved");
                return false;
            }
        }
        List<Long> numbers =
                groups.stream().map(each -> each.get("group").integer()).toList();
        if (!numbers.containsAll(drainedGroups) || drainedGroups.containsAll(numbers)) {
            throw invocation.usageError("--without must name some of the groups " + numbers + ", but not all");
        }
        return true;
    }

    private static void show(CliInvocation invocation, Value rebalance) {
        if (!invocation.output().isJson()) {
            List<Value> moves = rebalance.get("moves").elements();
            List<Value> groups = rebalance.get("groups").elements();
            if (!moves.isEmpty()) {
                invocation.output().rows(columns(MOVE_COLUMNS, moves, "disk_bytes"), moves);
            }
            if (!groups.isEmpty()) {
                invocation.output().rows(columns(GROUP_COLUMNS, groups, "disk_bytes", "planned_disk_bytes"), groups);
            }
        }
        movesInState(rebalance, "failed")
                .forEach(each -> invocation.output().note(each.get("reason").text()));
        noteObstacles(invocation, rebalance);
        invocation.output().done(rebalance, summary(rebalance));
    }

    /** Adds the disk columns only if some row has data on disk. */
    private static List<String> columns(List<String> baseColumns, List<Value> rows, String... diskColumns) {
        return rows.stream().allMatch(row -> row.get("disk_bytes").integer() == 0)
                ? baseColumns
                : Stream.concat(baseColumns.stream(), Stream.of(diskColumns)).toList();
    }

    private static String summary(Value rebalance) {
        String state = rebalance.get("state").text();
        String waitsFor = rebalance.get("waits_for").text();
        return switch (state) {
            case "none" -> "the cluster has not been rebalanced";
            case "planned" -> describePlan(rebalance) + "; nothing was moved";
            default ->
                "rebalance " + rebalance.get("id").integer() + " is " + state + ": "
                        + rebalance.get("moved").integer() + " of " + totalMoves(rebalance) + " shards have moved"
                        + (waitsFor.isEmpty() ? "" : "; waiting: " + waitsFor);
        };
    }

    private static String describePlan(Value rebalance) {
        long diskBytes = rebalance.get("pending_disk_bytes").integer();
        return "shards to move: " + rebalance.get("pending").integer() + ", with "
                + rebalance.get("pending_bytes").integer() + " bytes"
                + (diskBytes == 0 ? "" : " in memory and " + diskBytes + " on disk");
    }

    private static int awaitCompletion(CliInvocation invocation, Value started) {
        Value last = started;
        if (isRunning(last)) {
            invocation
                    .output()
                    .note(describePlan(last) + "; the cluster continues without this command, until --cancel");
        }
        while (isRunning(last)) {
            Value next = poll(invocation);
            if (!next.get("id").equals(started.get("id"))) {
                invocation.output().note("another rebalance has replaced this one; --status shows it");
                return ExitCodes.NEGATIVE;
            }
            noteProgress(invocation, last, next);
            last = next;
        }
        noteObstacles(invocation, last);
        String suffix =
                last.get("state").text().equals("cancelled") ? "; it was cancelled" : "; other shards cannot be moved";
        invocation
                .output()
                .done(
                        last,
                        "moved shards: " + last.get("moved").integer()
                                + (last.get("even").flag() ? "" : suffix));
        return exitCode(last);
    }

    /**
     * Prints the migrations that finished or failed between two polls, and the reason for waiting if it has changed.
     */
    private static void noteProgress(CliInvocation invocation, Value before, Value after) {
        List<Value> done = movesInState(after, "done");
        for (int index = movesInState(before, "done").size(); index < done.size(); index++) {
            Value move = done.get(index);
            invocation
                    .output()
                    .note("shard " + move.get("shard").integer() + " has moved from group "
                            + move.get("from").integer() + " to "
                            + move.get("to").integer() + " (" + (index + 1)
                            + " of " + totalMoves(after) + ")");
        }
        movesInState(after, "failed").stream()
                .skip(movesInState(before, "failed").size())
                .forEach(each -> invocation.output().note(each.get("reason").text()));
        String waitsFor = after.get("waits_for").text();
        if (!waitsFor.isEmpty() && !waitsFor.equals(before.get("waits_for").text())) {
            invocation.output().note("waiting: " + waitsFor);
        }
    }

    /** Prints the reasons that the server reports for being unable to balance the data further. */
    private static void noteObstacles(CliInvocation invocation, Value rebalance) {
        rebalance
                .get("obstacles")
                .elements()
                .forEach(each -> invocation.output().note(each.text()));
    }

    private static Value poll(CliInvocation invocation) {
        long deadline = System.nanoTime() + UNAVAILABLE_NANOS_MAX;
        while (true) {
            LockSupport.parkNanos(POLL_NANOS);
            try {
                return request(invocation, "GET", PATH, "");
            } catch (UnavailableException | IndeterminateException e) {
                if (e.is(ClientFault.INTERRUPTED) || System.nanoTime() - deadline > 0) {
                    throw e;
                }
            }
        }
    }

    /** Uses HTTP, which is not interrupted by a leader change in the server's shard group. */
    private static Value request(CliInvocation invocation, String method, String path, String body) {
        return CliHttpClient.json(invocation, method, path, body, invocation.deadlineOr(REQUEST_TIME_MAX));
    }

    private static List<Value> movesInState(Value rebalance, String state) {
        return rebalance.get("moves").elements().stream()
                .filter(each -> each.get("state").text().equals(state))
                .toList();
    }

    private static long totalMoves(Value rebalance) {
        return rebalance.get("moved").integer() + rebalance.get("pending").integer();
    }

    private static boolean isRunning(Value rebalance) {
        return rebalance.get("state").text().equals("running");
    }

    /** Returns success if the server reports the data as evenly distributed. */
    private static int exitCode(Value rebalance) {
        return rebalance.get("even").flag() ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }
}
