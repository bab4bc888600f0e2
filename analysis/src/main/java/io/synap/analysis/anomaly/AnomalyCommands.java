package io.synap.analysis.anomaly;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.anomaly.Finding.Kind;
import io.synap.analysis.command.Handler;
import io.synap.analysis.command.LogCommand;
import io.synap.analysis.command.Request;
import io.synap.analysis.command.Right;
import io.synap.analysis.records.Selection;
import io.synap.analysis.store.LogStore;
import java.time.Duration;
import java.time.ZoneId;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The command that finds anomalies. Thread-safe. */
public final class AnomalyCommands {
    private static final LogCommand FIND = Calculations.declare(
            LogCommand.of("logs.find_anomalies", Right.READ, "Finds what is unusual in the records of a project.")
                    .at("POST", LogCommand.PROJECT + "/anomalies")
                    .takes("sensitivity?:string kinds?:array window_ms?:integer history_ms?:integer session?:string")
                    .answers("findings:array total:integer kinds:object records:integer window_ms:integer"));

    public static final List<LogCommand> COMMANDS = List.of(FIND);

    /** Enough for a baseline by the day of the week. */
    private static final long HISTORY_MILLIS = 28 * Windows.DAY_MILLIS;

    private final LogStore store;
    private final Calculations calculations;

    public AnomalyCommands(LogStore store, Calculations calculations) {
        this.store = store;
        this.calculations = calculations;
    }

    public Map<LogCommand, Handler> handlers() {
        return Map.of(FIND, calculations.handler(this::find));
    }

    private ObjectNode find(Request request, Duration time) {
        Selection.Progress whole = Selection.Progress.within(time);
        Selection.Progress reading =
                Selection.Progress.within(time.multipliedBy(3).dividedBy(4));
        long to = request.time("to", Long.MAX_VALUE);
        Anomalies.Options options = new Anomalies.Options(
                Sensitivity.of(request.text("sensitivity", "medium")),
                kinds(request),
                request.integer("window_ms", 0, 1000, Windows.DAY_MILLIS),
                request.text("session", "trace_id").replaceFirst("^attributes\\.", ""),
                ZoneId.of(store.catalogue().project(request.project()).timeZone()),
                request.time("from", Long.MIN_VALUE),
                // Nothing is missing in the future.
                to > store.clock().millis() ? Long.MAX_VALUE : to,
                Calculations.limit(request));
        long history = request.integer("history_ms", HISTORY_MILLIS, 0, 366 * Windows.DAY_MILLIS);
        ObjectNode filters = request.arguments().deepCopy();
        if (request.has("from")) {
            filters.put("from", Math.max(options.fromMillis(), Long.MIN_VALUE + history) - history);
        }
        boolean isBehind = Selection.isBehind(store, request.project());
        Selection selection = new Selection(store, request.project(), filters);
        Anomalies anomalies = new Anomalies(selection.patterns(), options);
        boolean hasReadAll = selection.forEachNewestFirst(anomalies::add, reading);
        Anomalies.Result result = anomalies.result(whole);
        return Calculations.answer(result, result.limitsReached(), hasReadAll, isBehind);
    }

    private static Set<Kind> kinds(Request request) {
        Set<Kind> kinds = EnumSet.noneOf(Kind.class);
        for (String text : Calculations.texts(request, "kinds", Kind.values().length)) {
            kinds.add(Stream.of(Kind.values())
                    .filter(each -> each.text().equals(text))
                    .findFirst()
                    .orElseThrow(() -> Request.invalid("kinds can have "
                            + Stream.of(Kind.values()).map(Kind::text).collect(Collectors.joining(", ")))));
        }
        return kinds.isEmpty() ? EnumSet.allOf(Kind.class) : kinds;
    }
}
