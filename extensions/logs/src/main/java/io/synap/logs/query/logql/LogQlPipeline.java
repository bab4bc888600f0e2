package io.synap.logs.query.logql;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A selector with the stages that follow it. Immutable. */
public final class LogQlPipeline {
    private final LogStreamSelector selector;
    private final List<LogQlStage> stages;

    LogQlPipeline(LogStreamSelector selector, List<LogQlStage> stages) {
        this.selector = selector;
        this.stages = List.copyOf(stages);
    }

    public LogStreamSelector selector() {
        return selector;
    }

    /** Whether a stage can drop or change a line. */
    public boolean hasStages() {
        return !stages.isEmpty();
    }

    /** Returns the scan for this pipeline, with its line filters pushed down as substring hints. */
    public LogQlLineSource.Scan scan(long fromNanos, long toNanos) {
        List<String> substrings = stages.stream()
                .takeWhile(stage -> stage.kind() != LogQlStage.Kind.CHANGES_TEXT)
                .filter(stage -> stage.kind() == LogQlStage.Kind.FILTERS_TEXT)
                .flatMap(stage -> stage.requirements().stream())
                .toList();
        return new LogQlLineSource.Scan(selector, fromNanos, toNanos, substrings);
    }

    /** Runs the stages on a line of a stream that the {@link #selector} accepts. Returns null if they drop it. */
    public @Nullable LabeledLogLine apply(LabeledLogLine line) {
        LogQlPipelineLine entry = process(line);
        return entry == null ? null : entry.line();
    }

    @Nullable
    LogQlPipelineLine process(LabeledLogLine line) {
        LogQlPipelineLine entry = new LogQlPipelineLine(line);
        for (LogQlStage stage : stages) {
            if (!stage.processor().test(entry)) {
                return null;
            }
        }
        return entry;
    }

    /** The labels that the stages depend on; empty if they need the text. */
    Optional<Set<String>> labelsRead() {
        return stages.stream().allMatch(stage -> stage.kind() == LogQlStage.Kind.ONLY_LABELS)
                ? Optional.of(stages.stream()
                        .flatMap(stage -> stage.requirements().stream())
                        .collect(Collectors.toSet()))
                : Optional.empty();
    }

    /**
     * Drops parsers that no stage depends on, for a query that keeps no labels. As in Loki, such parsers do not run and
     * so cannot fail.
     */
    LogQlPipeline withoutUnusedParsers() {
        List<LogQlStage> others = stages.stream()
                .filter(stage -> stage.kind() != LogQlStage.Kind.PARSES)
                .toList();
        return others.stream().allMatch(stage -> stage.kind() == LogQlStage.Kind.FILTERS_TEXT)
                ? new LogQlPipeline(selector, others)
                : this;
    }
}
