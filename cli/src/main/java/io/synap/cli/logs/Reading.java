package io.synap.cli.logs;

import io.synap.cli.command.CommandGroup;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.FollowOptions;
import io.synap.cli.command.Invocation;
import io.synap.cli.command.Pages;
import io.synap.cli.command.Parameter;
import io.synap.cli.command.RequestBuilder;
import io.synap.cli.output.Columns;
import io.synap.cli.output.EventText;
import io.synap.cli.output.JsonReading;
import io.synap.cli.output.Output;
import io.synap.cli.output.PlainText;
import io.synap.cli.output.Style;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/** The commands that print records. Stateless. */
final class Reading {
    private static final Parameter<String> ANY_PROJECT =
            Parameter.text("[PROJECT]", "project", "Default: all projects.");
    static final Parameter<Map<String, String>> WHERE = Parameter.pairs(
            "--where FIELD=VALUE",
            "",
            "A filter such as logger=db, message__like=%%refused%% or attributes.status__gte=500; can be repeated.");
    static final Parameter<Boolean> RAW = Parameter.flag("--raw", "", "Print only the text of each record.");
    private static final Parameter<Boolean> FIRST = Parameter.flag("--first", "", "Start with the oldest record.");
    private static final Parameter<Duration> SINCE =
            Parameter.time("--since TIME", "", "Start this long ago, such as 10m.");
    static final Parameter<Instant> FROM =
            Parameter.instant("--from TIME", "from", "Start at this time, such as 2026-03-01T10:00:00Z.");
    private static final List<Parameter<?>> SELECTION = List.of(
            level("level__gte"),
            LogCommands.SEARCH,
            Parameter.text("--source ID", "source", "Only records of this source or file."),
            Parameter.text("--pattern ID", "pattern_id", "Only records of this pattern."),
            WHERE,
            SINCE,
            FROM,
            FIRST,
            RAW);

    private Reading() {}

    static Parameter<String> level(String field) {
        return Parameter.choice(
                "--level LEVEL",
                field,
                "Only this level and more severe ones.",
                "trace",
                "debug",
                "info",
                "warn",
                "error",
                "fatal");
    }

    static void addTo(CommandGroup logs) {
        logs.command("read", "Print the latest records, in the order of their arrival.", ANY_PROJECT)
                .with(SELECTION)
                .with(Parameter.instant("--to TIME", "to", "End before this time."), Pages.LIMIT)
                .runs(Reading::read);
        logs.command("tail", "Print records as they arrive.", LogCommands.PROJECT)
                .with(SELECTION)
                .with(Parameter.text("--cursor CURSOR", "cursor", "Continue after the record with this cursor."))
                .with(FollowOptions.ALL)
                .runs(Reading::tail);
    }

    /** The options that select the records of a calculation. {@link #request} reads them. */
    static List<Parameter<?>> filters() {
        return List.of(
                level("level__gte"),
                LogCommands.SEARCH,
                WHERE,
                SINCE,
                FROM,
                Parameter.instant("--to TIME", "to", "End before this time."));
    }

    static RequestBuilder request(Invocation run, Instant now) {
        if (run.has(SINCE) && run.has(FROM)) {
            throw run.misused("use either --since or --from");
        }
        RequestBuilder filters = where(run);
        run.find(SINCE).ifPresent(ago -> filters.number("from", now.minus(ago).toEpochMilli()));
        return run.request().and(filters);
    }

    static RequestBuilder where(Invocation run) {
        RequestBuilder filters = new RequestBuilder();
        // With an operator, the server refuses a field that it does not know.
        run.find(WHERE)
                .orElse(Map.of())
                .forEach((name, value) -> filters.text(name.contains("__") ? name : name + "__eq", value));
        return filters;
    }

    private static int read(Invocation run) {
        Output output = run.output();
        Instant now = Instant.now();
        boolean ascending = run.has(FIRST) || run.get(Pages.LIMIT) == 0;
        Consumer<Value> print = record -> print(run, output, record, record);
        List<Value> newestFirst = new ArrayList<>();
        boolean hasMore = Pages.forEach(
                run,
                run.has(ANY_PROJECT) ? "logs.list_records" : "logs.list_all_records",
                () -> request(run, now).text("order", ascending ? "asc" : "desc"),
                ascending ? print : newestFirst::add);
        newestFirst.reversed().forEach(print);
        output.flush();
        Pages.noteIf(hasMore, output);
        return ExitCodes.OK;
    }

    private static int tail(Invocation run) {
        Output output = run.output();
        RequestBuilder request = request(run, Instant.now());
        if (run.has(FIRST)) {
            request.text("from", "first");
        }
        return FollowOptions.follow(run, run.client().events("logs.subscribe", request.make()), event -> {
            boolean isRecord = event.type().equals("log-update");
            if (isRecord) {
                print(run, output, FollowOptions.valueOf(event), event.get("record"));
            } else if (event.type().equals("gap")) {
                output.described(
                        FollowOptions.valueOf(event),
                        new EventText(output.style())
                                .kind("gap")
                                .word("records are missing here")
                                .toString());
            } else {
                FollowOptions.noteOpened(output, event, "following the project; Ctrl-C ends it");
            }
            output.flush();
            return isRecord;
        });
    }

    static void print(Invocation run, Output output, Value whole, Value stored) {
        if (output.isJson()) {
            output.event(whole, "");
            return;
        }
        Value record = stored instanceof Value.Json(var document) ? JsonReading.parse(document) : stored;
        String body = record.get("body").text();
        if (run.has(RAW)) {
            output.event(whole, body);
            return;
        }
        Style style = output.style();
        String level =
                String.format(Locale.ROOT, "%-5s", record.get("level").text().replace("unknown", "-"));
        EventText line = new EventText(style)
                .word(style.faint(Columns.timestamp(record.get("time_ms").integer())))
                .word(
                        switch (level.strip()) {
                            case "error", "fatal" -> style.red(level);
                            case "warn" -> style.yellow(level);
                            default -> PlainText.escaped(level, false);
                        })
                .name(run.has(ANY_PROJECT) || run.has(LogCommands.PROJECT) ? Value.nothing() : record.get("project"))
                .name(record.get("source"))
                // Further lines are indented, so that none looks like a record.
                .word(PlainText.escaped(body, true).replace("\n", "\n    "));
        output.described(whole, line.toString());
    }
}
