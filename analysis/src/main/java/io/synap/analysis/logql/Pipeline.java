package io.synap.analysis.logql;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A selector with the stages that follow it. Immutable. */
public final class Pipeline {
    private final Selector selector;
    private final List<Stage> stages;

    Pipeline(Selector selector, List<Stage> stages) {
        this.selector = selector;
        this.stages = List.copyOf(stages);
    }

    public Selector selector() {
        return selector;
    }

    /** Whether a stage can drop or change a line. */
    public boolean hasStages() {
        return !stages.isEmpty();
    }

    /** What to read for this pipeline. */
    public Lines.Scan scan(long fromNanos, long toNanos) {
        List<String> substrings = stages.stream()
                .takeWhile(stage -> stage.kind() != Stage.Kind.CHANGES_TEXT)
                .filter(stage -> stage.kind() == Stage.Kind.FILTERS_TEXT)
                .flatMap(stage -> stage.needs().stream())
                .toList();
        return new Lines.Scan(selector, fromNanos, toNanos, substrings);
    }

    /** Runs the stages on a line of a stream that the {@link #selector} accepts. Returns null if they drop it. */
    public @Nullable Line apply(Line line) {
        Entry entry = process(line);
        return entry == null ? null : entry.line();
    }

    @Nullable
    Entry process(Line line) {
        Entry entry = new Entry(line);
        for (Stage stage : stages) {
            if (!stage.passes().test(entry)) {
                return null;
            }
        }
        return entry;
    }

    /** The labels that the stages depend on; empty if they need the text. */
    Optional<Set<String>> labelsRead() {
        return stages.stream().allMatch(stage -> stage.kind() == Stage.Kind.ONLY_LABELS)
                ? Optional.of(
                        stages.stream().flatMap(stage -> stage.needs().stream()).collect(Collectors.toSet()))
                : Optional.empty();
    }

    /** For a query that keeps no label. As in Loki, parsers that nothing depends on do not run, and so cannot fail. */
    Pipeline withoutUnusedParsers() {
        List<Stage> others = stages.stream()
                .filter(stage -> stage.kind() != Stage.Kind.PARSES)
                .toList();
        return others.stream().allMatch(stage -> stage.kind() == Stage.Kind.FILTERS_TEXT)
                ? new Pipeline(selector, others)
                : this;
    }
}
