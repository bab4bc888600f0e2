package io.synap.logs.query.semantic;

import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The semantic search command. Thread-safe. */
public final class SemanticSearchCommands {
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
                    ProjectPermission.READ,
                    "Finds the patterns that answer a question, by their words and their meaning.")
            .at("GET", LogCommand.PROJECT + "/pattern-search")
            .takes("project:string question:string limit?:integer")
            .answers("matches:array encoder:string patterns:integer patterns_without_vector:integer timed_out:boolean");

    public static final List<LogCommand> COMMANDS = List.of(FIND);

    private final SemanticPatternSearch search;

    public SemanticSearchCommands(SemanticPatternSearch search) {
        this.search = search;
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(FIND, this::find);
    }

    private ExtensionReply find(ExtensionRequest request) {
        int limit = (int) request.integer("limit", 10, 1, SemanticPatternSearch.LIMIT_MAX);
        SemanticPatternSearch.Result found = search.find(request.project(), request.text("question"), limit);
        List<Row> rows =
                found.matches().stream().map(SemanticSearchCommands::row).toList();
        return ExtensionReply.of(
                new Answer(rows, found.encoder(), found.patterns(), found.patternsWithoutVector(), found.timedOut()));
    }

    private static Row row(SemanticPatternSearch.Match match) {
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
