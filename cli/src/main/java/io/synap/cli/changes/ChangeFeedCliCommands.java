package io.synap.cli.changes;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.command.CliSubscriptionPrinter;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.AnsiStyle;
import io.synap.cli.output.CliEventLineBuilder;
import io.synap.cli.output.CliOutput;
import io.synap.client.wire.Value;
import java.util.List;
import java.util.Locale;

/** The CLI commands for the change feed. Stateless. */
public final class ChangeFeedCliCommands {
    private static final CliParameter<String> CURSOR =
            CliParameter.text("--cursor CURSOR", "", "Continue after the change with this cursor.");
    private static final CliParameter<Boolean> FIRST =
            CliParameter.flag("--first", "", "Start with the oldest stored change.");
    private static final List<CliParameter<?>> SELECTION = List.of(
            CliParameter.choices(
                    "--family FAMILY",
                    "families",
                    "Only changes of kv, queue, stream, topic or system; can be repeated.",
                    "KV",
                    "QUEUE",
                    "STREAM",
                    "TOPIC",
                    "SYSTEM"),
            CliParameter.texts(
                    "--match PATTERN", "match", "Only names that match a pattern such as user:*; can be repeated."),
            CURSOR,
            FIRST);

    private ChangeFeedCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup changes = new CliCommandGroup(
                "changes", "Read the change feed (change data capture): all changes of the data, in order.");
        changes.command("tail", "Print changes as they happen.")
                .with(SELECTION)
                .with(CliSubscriptionPrinter.STOP_OPTIONS)
                .runs(run -> CliSubscriptionPrinter.print(
                        run,
                        "changes.subscribe",
                        request(run),
                        "following the changes; press Ctrl-C to stop",
                        (style, event) -> event.type().equals("gap")
                                ? CliEventLineBuilder.gapLine(style)
                                : describe(style, new Value.Structure(event.members()))));
        changes.command(
                        "read",
                        "Print a page of changes and the cursor of the next page. Without --cursor or --first it"
                                + " prints only the current cursor.")
                .with(SELECTION)
                .with(CliParameter.number("--limit N", "limit", "Maximum number of changes; default: 100.")
                        .withDefault(100L))
                .runs(ChangeFeedCliCommands::read);
        return changes;
    }

    private static CliRequestBuilder request(CliInvocation run) {
        CliRequestBuilder request = run.request();
        if (run.has(FIRST)) {
            return request.text("cursor", "first");
        }
        run.find(CURSOR).ifPresent(cursor -> request.text("cursor", cursor));
        return request;
    }

    private static int read(CliInvocation run) {
        CliOutput output = run.output();
        Value page = run.call("changes.read", request(run));
        if (output.isJson()) {
            output.result(page);
            return ExitCodes.OK;
        }
        for (Value change : page.get("data").elements()) {
            output.styledEvent(change, describe(output.style(), change));
        }
        output.flush();
        output.note("cursor " + page.get("metadata").get("cursor").text());
        return ExitCodes.OK;
    }

    private static String describe(AnsiStyle style, Value change) {
        return new CliEventLineBuilder(style)
                .time(change.get("timestamp"))
                .word(String.format(Locale.ROOT, "%-6s", change.get("family").text()))
                .kind(change.get("operation").text())
                .name(change.get("name"))
                .detail("to", change.get("to"))
                .detail("from", change.get("from"))
                .detail("group", change.get("group"))
                .detail("count", change.get("count"))
                .content(change.get("value"))
                .toString();
    }
}
