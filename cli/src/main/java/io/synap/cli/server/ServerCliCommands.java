package io.synap.cli.server;

import static io.synap.cli.command.CliResultPrinter.done;
import static io.synap.cli.command.CliResultPrinter.result;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliHttpClient;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.command.ConfirmationPrompt;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.CliResultBuilder;
import io.synap.client.wire.Value;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The CLI commands for server status and administration. Stateless. */
public final class ServerCliCommands {
    private static final Duration SNAPSHOT_DEADLINE = Duration.ofMinutes(30);
    private static final Duration ERASURE_DEADLINE = Duration.ofHours(24);
    private static final String ERASURE_WARNING =
            "This ends the undo window: no server can be restored to an earlier time afterwards.";
    private static final List<String> CLIENT_COLUMNS = List.of("id", "protocol", "addr", "name", "age", "idle");
    private static final Pattern SAMPLE = Pattern.compile("([a-zA-Z_:][\\w:]*)(?:\\{(.*)\\})? (\\S+)");

    private static final CliParameter<Long> CLIENT =
            CliParameter.number("--kill ID", "id", "Disconnect the client with this ID.");
    private static final CliParameter<String> METRIC = CliParameter.text(
                    "[TEXT]", "", "Only metrics whose names contain TEXT.")
            .withDefault("");
    private static final CliParameter<Boolean> WITH_BUCKETS =
            CliParameter.flag("--all", "", "Include the buckets of histograms.");
    private static final CliParameter<Boolean> RAW = CliParameter.flag("--raw", "", "Print the Prometheus format.");

    private ServerCliCommands() {}

    public static CliCommand info() {
        return new CliCommand("info", "Show information about the server, or one section of it.")
                .with(CliParameter.text("[SECTION]", "section", "A section such as memory, persistence or keyspace."))
                .calls("info", result());
    }

    public static CliCommand health() {
        return new CliCommand(
                        "health",
                        "Check the health of the server. Exit code 1 if it is not ready, 4 if it cannot be reached.")
                .runs(run -> result().okIf(health -> health.get("ready").flag())
                        .print(run, CliHttpClient.json(run, "GET", "/health", run.deadline())));
    }

    public static CliCommand metrics() {
        return new CliCommand("metrics", "Show the metrics of the server. Exit code 1 if none matches.")
                .with(METRIC, WITH_BUCKETS, RAW)
                .runs(ServerCliCommands::printMetrics);
    }

    public static CliCommand clients() {
        return new CliCommand("clients", "List client connections, or disconnect one.", CLIENT)
                .runs(run -> run.has(CLIENT)
                        ? done("disconnected").print(run, run.call("client.kill"))
                        : printClients(
                                run, run.call("client.list").get("clients").elements()));
    }

    public static CliCommand snapshot() {
        return new CliCommand("snapshot", "Take a snapshot, and wait until it is on disk.")
                .runs(run -> done(result -> result.get("message").text())
                        .print(
                                run,
                                CliHttpClient.json(
                                        run, "POST", "/api/v1/snapshot", run.deadlineOr(SNAPSHOT_DEADLINE))));
    }

    public static CliCommand erase() {
        return new CliCommand("erase", "Remove all deleted data from the disks. This ends the undo window.")
                .with(ConfirmationPrompt.YES)
                .runs(run -> {
                    run.output().note(ERASURE_WARNING);
                    if (!ConfirmationPrompt.isConfirmed(run, "Erase all deleted data from the disks?")) {
                        return ExitCodes.NEGATIVE;
                    }
                    Value result =
                            CliHttpClient.json(run, "POST", "/api/v1/erasures", run.deadlineOr(ERASURE_DEADLINE));
                    run.output().value(result, result.get("message").text());
                    return ExitCodes.OK;
                });
    }

    /** Columns that are empty for all clients are left out. */
    private static int printClients(CliInvocation run, List<Value> clients) {
        List<String> columns = CLIENT_COLUMNS.stream()
                .filter(column ->
                        clients.stream().anyMatch(client -> !client.get(column).isNull()))
                .toList();
        run.output().rows(columns, clients);
        return ExitCodes.OK;
    }

    private static int printMetrics(CliInvocation run) {
        String text = CliHttpClient.text(run, "GET", "/metrics", "", run.deadline());
        if (run.has(RAW)) {
            return CliResultPrinter.raw(run, text.getBytes(StandardCharsets.UTF_8));
        }
        String nameFilter = run.get(METRIC);
        List<Value> rows = text.lines()
                .map(SAMPLE::matcher)
                .filter(Matcher::matches)
                .filter(sample -> sample.group(1).contains(nameFilter))
                .filter(sample -> run.has(WITH_BUCKETS) || !sample.group(1).endsWith("_bucket"))
                .map(ServerCliCommands::row)
                .toList();
        run.output().rows(List.of("name", "labels", "value"), rows);
        return rows.isEmpty() ? ExitCodes.NEGATIVE : ExitCodes.OK;
    }

    private static Value row(Matcher sample) {
        String labels = sample.group(2) == null ? "" : sample.group(2);
        return new CliResultBuilder()
                .text("name", sample.group(1))
                .text("labels", labels)
                .value("value", number(sample.group(3)))
                .build();
    }

    private static Value number(String text) {
        return switch (text) {
            case "NaN", "+Inf", "-Inf" -> new Value.Text(text);
            default -> new Value.Fraction(Double.parseDouble(text));
        };
    }
}
