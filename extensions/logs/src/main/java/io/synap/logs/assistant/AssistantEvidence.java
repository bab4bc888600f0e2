package io.synap.logs.assistant;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.analysis.anomaly.AnomalyFinding;
import io.synap.logs.analysis.correlation.CorrelationFinding;
import io.synap.logs.analysis.duration.BottleneckDetector;
import io.synap.logs.analysis.knowledge.KnowledgeSuggester;
import io.synap.logs.analysis.report.AnalysisReport;
import io.synap.logs.analysis.report.CompletedAnalysis;
import io.synap.logs.assistant.context.AnalysisPromptContext;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The unredacted evidence for an assistant query. Immutable.
 *
 * @param focus the relevant patterns, most important first
 */
record AssistantEvidence(
        AnalysisPromptContext context,
        List<Item> focus,
        List<AnomalyFinding> anomalies,
        List<CorrelationFinding> correlations,
        List<BottleneckDetector.Bottleneck> bottlenecks,
        Choice choice) {

    /** How the focus patterns were selected, with the sentence that introduces them in an answer. */
    enum Choice {
        ASKED(""),
        FITTING(" This comes closest to the question, by its words and their meaning:"),
        LOOSE(" The closest patterns have only a part of the question, and can be about something else:"),
        MOST_FREQUENT(" The most frequent problems come first:"),
        EARLIEST(" The problems that began first:"),
        NOTHING_FITS(" Nothing there fits the question; an overview follows.");

        final String sentence;

        Choice(String sentence) {
            this.sentence = sentence;
        }
    }

    /**
     * @param pattern has no id for a pasted entry, and no timestamps for a rare pattern of an analysis
     * @param finding the incident change that the pattern represents, or null
     */
    record Item(
            AnalysisReport.TopPattern pattern,
            List<KnowledgeSuggester.Suggestion> knowledge,
            @Nullable AnomalyFinding finding) {}

    List<KnowledgeSuggester.Suggestion> knowledge() {
        Set<String> ids = new HashSet<>();
        return focus.stream()
                .flatMap(item -> item.knowledge().stream())
                .filter(item -> ids.add(item.id()))
                .toList();
    }

    /** Returns the reply fields that cite the analysis, patterns and knowledge entries used. */
    ObjectNode sources() {
        ObjectNode json = SnakeCaseJson.object()
                .put("analysis", context.analysis().map(CompletedAnalysis::id).orElse(null));
        ArrayNode patterns = json.putArray("pattern_ids");
        focus.stream()
                .map(item -> item.pattern().patternId())
                .filter(id -> !id.isEmpty())
                .distinct()
                .forEach(patterns::add);
        ArrayNode entries = json.putArray("knowledge_ids");
        knowledge().forEach(suggestion -> entries.add(suggestion.id()));
        return json;
    }
}
