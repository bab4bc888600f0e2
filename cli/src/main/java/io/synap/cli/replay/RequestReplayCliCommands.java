package io.synap.cli.replay;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/** The CLI commands that inspect and replay captured HTTP requests (snapshots). Stateless. */
public final class RequestReplayCliCommands {
    /** Exceeds the server's maximum replay timeout. */
    private static final Duration DEADLINE = Duration.ofMinutes(3);

    private static final CliParameter<String> ID = CliParameter.text("ID", "id", "");
    private static final CliParameter<String> PROJECT = CliParameter.text("PROJECT", "project", "");
    private static final CliParameter<String> TARGET =
            CliParameter.text("--target URL", "target", "Base URL of the service.");
    private static final CliParameter<List<String>> IGNORE =
            CliParameter.texts("--ignore PATH", "ignore", "JSON path to exclude from the comparison; can be repeated.");
    private static final CliParameter<Map<String, String>> HEADERS =
            CliParameter.pairs("--header NAME=VALUE", "", "Set a header; can be repeated.");
    private static final CliParameter<List<String>> REMOVED =
            CliParameter.texts("--remove-header NAME", "", "Leave out a header; can be repeated.");
    private static final CliParameter<String> BODY =
            CliParameter.content("--body BODY", "", "Override the request body: text, @FILE, or - for standard input.");

    private RequestReplayCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup replay = new CliCommandGroup("replay", "Inspect and replay captured HTTP requests.");
        replay.command(
                        "list",
                        "List snapshots, the newest first.",
                        CliParameter.text("[PROJECT]", "project", ""),
                        CliParameter.text("--search WORDS", "search", "Only snapshots that contain all these words."),
                        CliParameter.fields(
                                "--filter NAME=VALUE", "filter", "A filter such as status__gte=500; can be repeated."))
                .lists(
                        "replay.list",
                        new TableColumns("id")
                                .instant("time", "time_ms")
                                .column("method")
                                .column("path")
                                .column("status")
                                .column("duration_ms"));
        replay.command("show", "Show a snapshot.", ID).calls("replay.get", CliResultPrinter.result());
        replay.command("delete", "Remove a snapshot.", ID).calls("replay.delete", CliResultPrinter.done("OK"));
        replay.command("send", "Replay a snapshot. The exit code is 1 if the response structure differs.", ID, TARGET)
                .with(HEADERS, REMOVED, BODY, IGNORE)
                .with(
                        CliParameter.pairs("--query NAME=VALUE", "query", "Set a query parameter; can be repeated."),
                        CliParameter.text("--path PATH", "path", "Override the request path."),
                        CliParameter.choice(
                                "--redacted WORD",
                                "redacted",
                                "How to handle redacted values: refuse, omit or send.",
                                "refuse",
                                "omit",
                                "send"))
                .runs(RequestReplayCliCommands::send);
        replay.command("settings", "Show a project's capture rules and snapshot counts.", PROJECT)
                .calls("replay.get_settings", CliResultPrinter.result());
        replay.command(
                        "configure",
                        "Set the capture rules, the default target or the ignored paths.",
                        PROJECT,
                        TARGET,
                        IGNORE)
                .with(CliParameter.json(
                        "--rules JSON", "rules", "Capture rules, such as [{\"status\":\"5xx\"},{\"sample\":0.01}]."))
                .calls("replay.configure", CliResultPrinter.done("OK"));
        return replay;
    }

    private static int send(CliInvocation run) {
        CliRequestBuilder request = run.request();
        CliRequestBuilder headers = request.object("headers");
        run.find(HEADERS).ifPresent(all -> all.forEach(headers::text));
        run.find(REMOVED).ifPresent(all -> all.forEach(name -> headers.json(name, "null")));
        run.find(BODY)
                .ifPresent(body -> request.text("body", Base64.getEncoder().encodeToString(run.content(body)))
                        .text("body_encoding", "base64"));
        Value result = run.callWithin(DEADLINE, "replay.send", request);
        run.output().result(run.output().isJson() ? result : result.get("comparison"));
        return result.get("comparison").get("same_structure").flag() ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }
}
