package io.synap.logs.query.semantic;

import static io.synap.logs.descriptor.LogPatternDescriptors.PATTERN_LIMIT;
import static io.synap.logs.descriptor.LogPatternDescriptors.QUESTION;

import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.descriptor.LogPatternDescriptors;
import java.util.List;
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

    private record Response(
            List<Row> matches, String encoder, long patterns, long patternsWithoutVector, boolean timedOut) {}

    private final SemanticPatternSearch search;

    public SemanticSearchCommands(SemanticPatternSearch search) {
        this.search = search;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(LogPatternDescriptors.FIND_PATTERNS, this::find);
    }

    private ExtensionReply find(ExtensionRequest request) {
        int limit = (int) request.integer(PATTERN_LIMIT, 10);
        SemanticPatternSearch.Result result = search.find(request.project(), request.text(QUESTION), limit);
        List<Row> rows =
                result.matches().stream().map(SemanticSearchCommands::row).toList();
        return ExtensionReply.of(new Response(
                rows, result.encoder(), result.patterns(), result.patternsWithoutVector(), result.timedOut()));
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
