package io.synap.cli.logs;

import static io.synap.cli.command.CliResultPrinter.done;
import static io.synap.cli.command.CliResultPrinter.result;
import static io.synap.cli.logs.LogProjectCliCommands.PROJECT;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliParameter;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import java.util.List;
import java.util.Map;

/** The CLI commands for AI providers. Stateless. */
final class AiProviderCliCommands {
    private AiProviderCliCommands() {}

    static CliCommandGroup group() {
        CliCommandGroup ai = new CliCommandGroup("ai", "Choose and check the AI providers of projects.");
        TableColumns available = new TableColumns("provider", "type", "model");
        ai.command("show", "Show the providers of a project, and those of the server.", PROJECT)
                .calls("logs.get_ai", (run, settings) -> {
                    if (!run.output().isJson()) {
                        List<String> order = settings.get("providers").elements().stream()
                                .map(Value::text)
                                .toList();
                        run.output()
                                .result(new Value.Text(
                                        "asks " + (order.isEmpty() ? "no provider" : String.join(", then ", order))));
                    }
                    return LogProjectCliCommands.print(run, settings, List.of(Map.entry("available", available)));
                });
        ai.command("use", "Choose the providers of a project, in fallback order.", PROJECT)
                .with(CliParameter.texts("PROVIDER[:MODEL]...", "providers", ""))
                .calls("logs.set_ai", done("OK"));
        ai.command("off", "Disable AI providers for a project.", PROJECT).calls("logs.set_ai", done("OK"));
        ai.command("default", "Reset a project to the server's default providers.", PROJECT)
                .calls("logs.reset_ai", done("OK"));
        ai.command("test", "Send a test prompt without log data to a project's providers.", PROJECT)
                .runs(run -> result().print(
                                run, run.callWithin(LogAssistantCliCommands.DEADLINE, "logs.test_ai", run.request())));
        TableColumns breakers = new TableColumns("provider", "state", "failures", "last_error");
        ai.command("breakers", "Show the circuit breakers of the providers.")
                .calls(
                        "logs.list_breakers",
                        (run, response) ->
                                LogProjectCliCommands.print(run, response, List.of(Map.entry("breakers", breakers))));
        ai.command("reset-breakers", "Close the circuit breakers.")
                .with(CliParameter.text("--provider NAME", "provider", "Reset only this provider's circuit breaker."))
                .calls("logs.reset_breakers", done("OK"));
        ai.command("clear-cache", "Remove all cached answers.").calls("logs.clear_cache", result());
        return ai;
    }
}
