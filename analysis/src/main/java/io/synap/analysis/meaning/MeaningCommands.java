package io.synap.analysis.meaning;

import io.synap.analysis.command.Handler;
import io.synap.analysis.command.LogCommand;
import io.synap.analysis.command.Reply;
import io.synap.analysis.command.Request;
import io.synap.analysis.command.Right;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The semantic search command. Thread-safe. */
public final class MeaningCommands {
    private record Row(
            String id,
            String template,
            @Nullable String name,
            long count,
            String severity,
            double score,
            @Nullable Integer wordsRank,
            @Nullable Integer meaningRank,
            double similarity) {}

    private record Answer(
            List<Row> matches, String encoder, long patterns, long patternsWithoutVector, boolean timedOut) {}

    private static final LogCommand FIND = LogCommand.of(
                    "logs.find_patterns",
                    Right.READ,
                    "Finds the patterns that answer a question, by their words and their meaning.")
            .at("GET", LogCommand.PROJECT + "/pattern-search")
            .takes("project:string question:string limit?:integer")
            .answers("matches:array encoder:string patterns:integer patterns_without_vector:integer timed_out:boolean");

    public static final List<LogCommand> COMMANDS = List.of(FIND);

    private final PatternSearch search;

    public MeaningCommands(PatternSearch search) {
        this.search = search;
    }

    public Map<LogCommand, Handler> handlers() {
        return Map.of(FIND, this::find);
    }

    private Reply find(Request request) {
        int limit = (int) request.integer("limit", 10, 1, PatternSearch.LIMIT_MAX);
        PatternSearch.Result found = search.find(request.project(), request.text("question"), limit);
        List<Row> rows = found.matches().stream().map(MeaningCommands::row).toList();
        return Reply.of(
                new Answer(rows, found.encoder(), found.patterns(), found.patternsWithoutVector(), found.timedOut()));
    }

    private static Row row(PatternSearch.Match match) {
        return new Row(
                match.id(),
                match.pattern().template(),
                match.pattern().name(),
                match.pattern().count(),
                match.pattern().severity(),
                rounded(match.score()),
                match.wordsRank(),
                match.meaningRank(),
                rounded(match.similarity()));
    }

    private static double rounded(double value) {
        return Math.round(value * 1000) / 1000.0;
    }
}
