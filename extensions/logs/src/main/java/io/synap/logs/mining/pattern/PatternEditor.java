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
 * Applies a {@link PatternEdit} to a registry's patterns. The whole edit is validated before anything changes. Confined
 * to the registry's thread.
 *
 * <p>A user's merge keeps the original patterns as parts that point to the first part's id, so it can be undone. A
 * split gives each value of one variable a child pattern.
 */
final class PatternEditor {
    /** The limit on edited patterns, needed because they are never evicted. */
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
        PatternOverrides overrides = trackedPattern.overrides();
        switch (edit.action()) {
            case UPDATE ->
                applyOverrides(Map.of(
                        trackedPattern,
                        new PatternOverrides(
                                Objects.requireNonNullElse(edit.name(), overrides.name()),
                                Objects.requireNonNullElse(edit.ignored(), overrides.ignored()),
                                overrides.mergedInto(),
                                overrides.mergedTemplate(),
                                overrides.splitVariable())));
            case MERGE -> merge(trackedPattern, edit.ids());
            case UNDO_MERGE -> {
                require(
                        overrides.inMerge(),
                        trackedPattern,
                        "was not merged by a user; name the variable at which to split it");
                // An empty target id and template detach the parts.
                setMergeTarget(parts(trackedPattern), "", "");
            }
            case SPLIT -> split(trackedPattern, edit.variable());
            case UNDO_SPLIT -> undoSplit(trackedPattern);
        }
    }

    /** Removes a pattern. If it is a part of a merged pattern, the other parts keep that pattern's id and edits. */
    void remove(PatternRegistryEntry removed) {
        List<PatternRegistryEntry> others = new ArrayList<>(parts(removed));
        others.remove(removed);
        if (!others.isEmpty()) {
            PatternRegistryEntry first = find(removed.overrides().mergedInto());
            if (first.equals(removed)) {
                first = others.getFirst();
                applyOverrides(Map.of(first, removed.overrides()));
                first.addFormerId(removed.id);
            }
            String template = TokenizedTemplate.commonTemplate(
                    others.stream().map(PatternRegistryEntry::tokenizedTemplate).toList());
            boolean staysMerged = others.size() > 1;
            setMergeTarget(others, staysMerged ? SmallHashSets.toId(first.id) : "", staysMerged ? template : "");
        }
        trackedPatterns.remove(removed);
    }

    /** The tracked pattern with this id or former id; for a part of a merged pattern, its first part. */
    private PatternRegistryEntry find(String id) {
        long hash = SmallHashSets.ofId(StoredPatternReader.checkId(id));
        PatternRegistryEntry trackedPattern = trackedPatterns.get(hash);
        if (trackedPattern == null) {
            trackedPattern = trackedPatterns.all().stream()
                    .filter(entry -> entry.hasFormerId(hash))
                    .findFirst()
                    .orElseThrow(() -> StoredPatternReader.notFound(id));
        }
        return trackedPattern.overrides().inMerge()
                ? Objects.requireNonNull(trackedPatterns.get(
                        SmallHashSets.ofId(trackedPattern.overrides().mergedInto())))
                : trackedPattern;
    }

    private List<PatternRegistryEntry> parts(PatternRegistryEntry first) {
        String id = first.overrides().mergedInto();
        return id.isEmpty()
                ? List.of(first)
                : edited.stream()
                        .filter(entry -> entry.overrides().mergedInto().equals(id))
                        .toList();
    }

    private void merge(PatternRegistryEntry first, List<String> ids) {
        Set<PatternRegistryEntry> parts = new LinkedHashSet<>(List.of(first));
        ids.forEach(id -> parts.addAll(parts(find(id))));
        require(parts.size() > 1, first, "is the only one that these ids resolve to");
        if (parts.size() > PatternEdit.PARTS_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED, "a merged pattern has at most " + PatternEdit.PARTS_MAX + " parts");
        }
        parts.forEach(entry -> require(entry.overrides().splitVariable() == 0, entry, "is split; undo that first"));
        String template = TokenizedTemplate.commonTemplate(
                parts.stream().map(PatternRegistryEntry::tokenizedTemplate).toList());
        setMergeTarget(List.copyOf(parts), SmallHashSets.toId(first.id), template);
    }

    private void setMergeTarget(List<PatternRegistryEntry> parts, String id, String template) {
        Map<PatternRegistryEntry, PatternOverrides> updates = new LinkedHashMap<>();
        parts.forEach(entry -> updates.put(entry, entry.overrides().withMerge(id, template)));
        applyOverrides(updates);
    }

    /**
     * Splits a pattern at a variable.
     *
     * @param variable the variable's number, counted from 1; the stored value 0 means not split
     */
    private void split(PatternRegistryEntry trackedPattern, int variable) {
        int variables = Long.bitCount(TokenizedTemplate.variables(trackedPattern.tokenizedTemplate()));
        int currentVariable = trackedPattern.overrides().splitVariable();
        require(
                !trackedPattern.overrides().inMerge(),
                trackedPattern,
                "is merged; undo that first, by a split without a variable");
        require(
                currentVariable == 0 || currentVariable == variable,
                trackedPattern,
                "is split at variable " + currentVariable + "; undo that first");
        require(
                variable >= 1 && variable <= variables,
                trackedPattern,
                "has no variable " + variable + "; it has " + variables);
        applyOverrides(Map.of(trackedPattern, trackedPattern.overrides().withSplit(variable)));
    }

    private void undoSplit(PatternRegistryEntry trackedPattern) {
        require(trackedPattern.overrides().splitVariable() != 0, trackedPattern, "is not split");
        List<PatternRegistryEntry> children = new ArrayList<>(trackedPatterns.splitChildren(trackedPattern));
        for (PatternRegistryEntry entry : children) {
            require(!entry.overrides().inMerge(), entry, "is merged; undo that first");
            require(entry.overrides().splitVariable() == 0, entry, "is split; undo that first");
        }
        applyOverrides(Map.of(trackedPattern, trackedPattern.overrides().withSplit(0)));
        for (PatternRegistryEntry entry : children) {
            trackedPattern.absorb(entry);
            trackedPatterns.remove(entry);
        }
        trackedPatterns.updateHeapUsage(trackedPattern);
    }

    /** Replaces each pattern's overrides (its user edits), unless that would exceed {@link #EDITED_MAX}. */
    private void applyOverrides(Map<PatternRegistryEntry, PatternOverrides> updates) {
        long added = updates.entrySet().stream()
                .filter(entry -> !entry.getKey().isEdited() && !entry.getValue().equals(PatternOverrides.NONE))
                .count();
        if (added > 0 && edited.size() + added > EDITED_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "a project has at most " + EDITED_MAX
                            + " patterns that are named, ignored, merged or split; undo other edits first");
        }
        updates.forEach((trackedPattern, overrides) -> {
            var _ = trackedPatterns.openForUpdate(trackedPattern);
            trackedPattern.setOverrides(overrides);
            trackedPatterns.updateHeapUsage(trackedPattern);
        });
    }

    private static void require(boolean condition, PatternRegistryEntry trackedPattern, String problem) {
        if (!condition) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT, "the pattern " + SmallHashSets.toId(trackedPattern.id) + " " + problem);
        }
    }
}
