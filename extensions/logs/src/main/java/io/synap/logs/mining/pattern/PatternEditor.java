package io.synap.logs.mining.pattern;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Applies an {@link PatternEdit} to a registry's patterns. It checks everything before it changes anything. Confined to the
 * registry's thread.
 */
final class PatternEditor {
    /** Edited patterns are never evicted. */
    static final int EDITED_MAX = 400;

    private final PatternRegistryTable trackedPatterns;
    private final List<PatternRegistryEntry> edited;

    PatternEditor(PatternRegistryTable trackedPatterns) {
        this.trackedPatterns = trackedPatterns;
        this.edited = trackedPatterns.all().stream()
                .filter(PatternRegistryEntry::isEdited)
                .toList();
    }

    void apply(PatternEdit edit) {
        PatternRegistryEntry trackedPattern = find(edit.ids().getFirst());
        PatternOverrides edits = trackedPattern.edits();
        switch (edit.action()) {
            case UPDATE ->
                set(Map.of(
                        trackedPattern,
                        new PatternOverrides(
                                Objects.requireNonNullElse(edit.name(), edits.name()),
                                Objects.requireNonNullElse(edit.ignored(), edits.ignored()),
                                edits.mergedInto(),
                                edits.mergedTemplate(),
                                edits.splitVariable())));
            case MERGE -> merge(trackedPattern, edit.ids());
            case UNDO_MERGE -> {
                require(
                        edits.inMerge(),
                        trackedPattern,
                        "was not merged by a user; name the variable at which to split it");
                merge(parts(trackedPattern), "", "");
            }
            case SPLIT -> split(trackedPattern, edit.variable());
            case UNDO_SPLIT -> undoSplit(trackedPattern);
        }
    }

    /** The tracked pattern with this id or former id; for a part of a merged pattern, its first part. */
    private PatternRegistryEntry find(String id) {
        long hash = SmallHashSets.ofId(StoredPatternReader.checkId(id));
        PatternRegistryEntry trackedPattern = trackedPatterns.get(hash);
        if (trackedPattern == null) {
            trackedPattern = trackedPatterns.all().stream()
                    .filter(each -> each.hasReplaced(hash))
                    .findFirst()
                    .orElseThrow(() -> StoredPatternReader.notFound(id));
        }
        return trackedPattern.edits().inMerge()
                ? Objects.requireNonNull(trackedPatterns.get(
                        SmallHashSets.ofId(trackedPattern.edits().mergedInto())))
                : trackedPattern;
    }

    private List<PatternRegistryEntry> parts(PatternRegistryEntry first) {
        String id = first.edits().mergedInto();
        return id.isEmpty()
                ? List.of(first)
                : edited.stream()
                        .filter(each -> each.edits().mergedInto().equals(id))
                        .toList();
    }

    private void merge(PatternRegistryEntry first, List<String> ids) {
        Set<PatternRegistryEntry> parts = new LinkedHashSet<>(List.of(first));
        ids.forEach(id -> parts.addAll(parts(find(id))));
        require(parts.size() > 1, first, "is the only one that these ids lead to");
        if (parts.size() > PatternEdit.PARTS_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED, "a merged pattern has at most " + PatternEdit.PARTS_MAX + " parts");
        }
        parts.forEach(each -> require(each.edits().splitVariable() == 0, each, "is split; undo that first"));
        String template = TokenizedTemplate.commonTemplate(
                parts.stream().map(PatternRegistryEntry::pieces).toList());
        merge(List.copyOf(parts), SmallHashSets.toId(first.id), template);
    }

    private void merge(List<PatternRegistryEntry> parts, String id, String template) {
        Map<PatternRegistryEntry, PatternOverrides> next = new LinkedHashMap<>();
        parts.forEach(each -> next.put(each, each.edits().merged(id, template)));
        set(next);
    }

    private void split(PatternRegistryEntry trackedPattern, int variable) {
        int variables = Long.bitCount(TokenizedTemplate.variables(trackedPattern.pieces()));
        int before = trackedPattern.edits().splitVariable();
        require(
                !trackedPattern.edits().inMerge(),
                trackedPattern,
                "is merged; undo that first, by a split without a variable");
        require(
                before == 0 || before == variable,
                trackedPattern,
                "is split at variable " + before + "; undo that first");
        require(
                variable >= 1 && variable <= variables,
                trackedPattern,
                "has no variable " + variable + "; it has " + variables);
        set(Map.of(trackedPattern, trackedPattern.edits().split(variable)));
    }

    private void undoSplit(PatternRegistryEntry trackedPattern) {
        require(trackedPattern.edits().splitVariable() != 0, trackedPattern, "is not split");
        List<PatternRegistryEntry> values = new ArrayList<>(trackedPatterns.splitFrom(trackedPattern));
        for (PatternRegistryEntry each : values) {
            require(!each.edits().inMerge(), each, "is merged; undo that first");
            require(each.edits().splitVariable() == 0, each, "is split; undo that first");
        }
        set(Map.of(trackedPattern, trackedPattern.edits().split(0)));
        for (PatternRegistryEntry each : values) {
            trackedPattern.absorb(each);
            trackedPatterns.remove(each);
        }
        trackedPatterns.measure(trackedPattern);
    }

    private void set(Map<PatternRegistryEntry, PatternOverrides> next) {
        long added = next.entrySet().stream()
                .filter(each -> !each.getKey().isEdited() && !each.getValue().equals(PatternOverrides.NONE))
                .count();
        if (added > 0 && edited.size() + added > EDITED_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "a project has at most " + EDITED_MAX
                            + " patterns that are named, ignored, merged or split; undo other edits first");
        }
        next.forEach((trackedPattern, edits) -> {
            var _ = trackedPatterns.change(trackedPattern);
            trackedPattern.edit(edits);
            trackedPatterns.measure(trackedPattern);
        });
    }

    private static void require(boolean holds, PatternRegistryEntry trackedPattern, String otherwise) {
        if (!holds) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "the pattern " + SmallHashSets.toId(trackedPattern.id) + " " + otherwise);
        }
    }
}
