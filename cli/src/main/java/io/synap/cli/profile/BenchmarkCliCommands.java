package io.synap.cli.profile;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliHttpClient;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.PollDelay;
import io.synap.cli.output.CliOutput;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/** The CLI commands for the server's built-in benchmark. Stateless. */
public final class BenchmarkCliCommands {
    private static final CliParameter<String> ID =
            CliParameter.text("[ID]", "id", "Run ID; default: the latest run.").withDefault("latest");

    private BenchmarkCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup group = new CliCommandGroup("benchmark", "Run the server's built-in benchmark.");
        group.command(
                        "run",
                        "Run the benchmark and wait. Exit code 1 if it fails, or is 25 percent slower than before.")
                .with(
                        CliParameter.choices(
                                "--family WORD",
                                "families",
                                "kv, queue, stream or pubsub; can be repeated. By default all.",
                                "kv",
                                "queue",
                                "stream",
                                "pubsub"),
                        CliParameter.time(
                                "--for TIME", "duration_ms", "Time for each operation, up to 10s; default 2s."),
                        CliParameter.number("--clients COUNT", "clients", "Client threads, up to 8; default 1."),
                        CliParameter.size(
                                "--value-size SIZE", "value_bytes", "Value size, up to 4096 bytes; default 64."))
                .runs(BenchmarkCliCommands::run);
        group.command("list", "List the last runs.")
                .calls(
                        "benchmark.list",
                        CliResultPrinter.rows(
                                "benchmarks",
                                new TableColumns("id")
                                        .instant("started", "started_ms")
                                        .column("status")
                                        .column("families")
                                        .column("clients")
                                        .column("value_bytes")));
        group.command("show", "Show a run.", ID).calls("benchmark.get", BenchmarkCliCommands::print);
        group.command("report", "Print the HTML report of a run.", ID).runs(BenchmarkCliCommands::report);
        group.command("cancel", "Cancel a run.", ID).calls("benchmark.cancel", BenchmarkCliCommands::print);
        return group;
    }

    private static int run(CliInvocation run) {
        Value state = run.call("benchmark.start");
        String id = state.get("id").text();
        while (state.get("status").text().equals("running")) {
            PollDelay.sleep(Duration.ofMillis(200));
            state = run.call("benchmark.get", new CliRequestBuilder().text("id", id));
        }
        var _ = print(run, state);
        boolean isSlower = state.get("results").elements().stream()
                .flatMap(result -> result.get("verdict").textIfAny().stream())
                .anyMatch(List.of("regression", "critical")::contains);
        return state.get("status").text().equals("completed") && !isSlower ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }

    private static int report(CliInvocation run) {
        String path =
                "/api/v1/benchmarks/" + run.call("benchmark.get").get("id").text() + "/report";
        return CliResultPrinter.raw(
                run, CliHttpClient.text(run, "GET", path, "", run.deadline()).getBytes(StandardCharsets.UTF_8));
    }

    private static int print(CliInvocation run, Value state) {
        CliOutput output = run.output();
        if (output.isJson()) {
            output.result(state);
            return ExitCodes.OK;
        }
        new TableColumns("operation")
                .column("per second", "per_second")
                .column("p50 ms", "p50_ms")
                .column("p99 ms", "p99_ms")
                .column("max ms", "max_ms")
                .column("slower %", "slower_percent")
                .column("verdict")
                .print(output, state.get("results").elements());
        output.note(state.get("id").text() + ": " + state.get("status").text()
                + state.get("error")
                        .textIfAny()
                        .map(error -> ", because " + error)
                        .orElse(""));
        output.note(state.get("measures").text());
        return ExitCodes.OK;
    }
}
