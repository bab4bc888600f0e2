package io.synap.cli.server;

import static io.synap.cli.command.CliResultPrinter.done;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.CliResultBuilder;
import io.synap.client.wire.Value;
import java.util.ArrayList;
import java.util.List;

/** The {@code replica} commands, which manage primary-replica replication. Stateless. */
public final class ReplicaCliCommands {
    private static final List<String> COLUMNS =
            List.of("server", "role", "state", "operations", "behind", "bytes", "seconds", "unsynced");

    private static final CliParameter<String> ADDRESS = CliParameter.text(
            "HOST:PORT", "address", "The primary's host and its replication.port, such as db1:15600.");
    private static final CliParameter<Boolean> REPLACE = CliParameter.flag(
            "--replace",
            "replace",
            "Replace local data whose history is unrelated to the primary's; the old data is moved to a backup"
                    + " directory.");

    private ReplicaCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup replica = new CliCommandGroup("replica", "Show replication, and change the role of a server.");
        replica.command(
                        "list",
                        "Show the role of the server, its primary and its replicas. Exit code 1 if one of them is"
                                + " not connected, or is in a full synchronization.")
                .runs(ReplicaCliCommands::list);
        replica.command("follow", "Make the server a replica of another one.", ADDRESS, REPLACE)
                .calls(
                        "replication.follow",
                        done(result -> result.get("changed").flag()
                                ? "the server restarts as a replica; './synap replica list' shows its progress"
                                : "it follows this primary already"));
        replica.command("promote", "Promote a replica to primary. Stop the former primary first.")
                .calls(
                        "replication.promote",
                        done(result ->
                                result.get("changed").flag() ? "the server is a primary" : "it is a primary already"));
        return replica;
    }

    private static int list(CliInvocation run) {
        Value info = run.call("replication.info");
        List<Value> links = new ArrayList<>();
        Value primary = info.get("primary");
        if (!primary.isNull()) {
            links.add(new CliResultBuilder()
                    .value("server", primary.get("address"))
                    .text("role", "primary")
                    .value("state", primary.get("stage"))
                    .build());
        }
        info.get("replicas").elements().forEach(each -> links.add(replicaRow(each)));
        if (run.output().isJson()) {
            run.output().result(info);
        } else {
            List<Value> rows = new ArrayList<>(links);
            rows.addFirst(new CliResultBuilder()
                    .text("server", "this server")
                    .value("role", info.get("role"))
                    .value("operations", info.get("operations"))
                    .build());
            run.output().rows(COLUMNS, rows);
            String problem = primary.isNull() ? "" : primary.get("problem").text();
            if (!problem.isEmpty()) {
                run.output().note("the primary cannot be followed: " + problem);
            }
        }
        boolean allStreaming =
                links.stream().allMatch(link -> link.get("state").text().equals("streaming"));
        return allStreaming ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }

    private static Value replicaRow(Value replica) {
        Value applied = replica.get("lag").get("applied");
        return new CliResultBuilder()
                .value("server", replica.get("name"))
                .text("role", "replica")
                .value("state", replica.get("stage"))
                .value("operations", replica.get("operations"))
                .value("behind", applied.get("operations"))
                .value("bytes", applied.get("bytes"))
                .value("seconds", applied.get("seconds"))
                .value("unsynced", replica.get("lag").get("synced").get("operations"))
                .build();
    }
}
