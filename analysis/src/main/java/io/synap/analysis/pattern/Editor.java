package io.synap.analysis.pattern;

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
 * Applies an {@link Edit} to a registry's patterns. It checks everything before it changes anything. Confined to the
 * registry's thread.
 */
final class Editor {
    /** Edited patterns are never evicted. */
    static final int EDITED_MAX = 400;

    private final Pages pages;
    private final List<Page> edited;

    Editor(Pages pages) {
        this.pages = pages;
        this.edited = pages.all().stream().filter(Page::isEdited).toList();
    }

    void apply(Edit edit) {
        Page page = find(edit.ids().getFirst());
        Edits edits = page.edits();
        switch (edit.action()) {
            case UPDATE ->
                set(Map.of(
                        page,
                        new Edits(
                                Objects.requireNonNullElse(edit.name(), edits.name()),
                                Objects.requireNonNullElse(edit.ignored(), edits.ignored()),
                                edits.mergedInto(),
                                edits.mergedTemplate(),
                                edits.splitVariable())));
            case MERGE -> merge(page, edit.ids());
            case UNDO_MERGE -> {
                require(edits.inMerge(), page, "was not merged by a user; name the variable at which to split it");
                merge(parts(page), "", "");
            }
            case SPLIT -> split(page, edit.variable());
            case UNDO_SPLIT -> undoSplit(page);
        }
    }

    /** The tracked pattern with this id or former id; for a part of a merged pattern, its first part. */
    private Page find(String id) {
        long hash = Longs.ofId(StoredPatterns.checkId(id));
        Page page = pages.get(hash);
        if (page == null) {
            page = pages.all().stream()
                    .filter(each -> each.hasReplaced(hash))
                    .findFirst()
                    .orElseThrow(() -> StoredPatterns.notFound(id));
        }
        return page.edits().inMerge()
                ? Objects.requireNonNull(pages.get(Longs.ofId(page.edits().mergedInto())))
                : page;
    }

    private List<Page> parts(Page first) {
        String id = first.edits().mergedInto();
        return id.isEmpty()
                ? List.of(first)
                : edited.stream()
                        .filter(each -> each.edits().mergedInto().equals(id))
                        .toList();
    }

    private void merge(Page first, List<String> ids) {
        Set<Page> parts = new LinkedHashSet<>(List.of(first));
        ids.forEach(id -> parts.addAll(parts(find(id))));
        require(parts.size() > 1, first, "is the only one that these ids lead to");
        if (parts.size() > Edit.PARTS_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED, "a merged pattern has at most " + Edit.PARTS_MAX + " parts");
        }
        parts.forEach(each -> require(each.edits().splitVariable() == 0, each, "is split; undo that first"));
        String template = Pieces.commonTemplate(parts.stream().map(Page::pieces).toList());
        merge(List.copyOf(parts), Longs.toId(first.id), template);
    }

    private void merge(List<Page> parts, String id, String template) {
        Map<Page, Edits> next = new LinkedHashMap<>();
        parts.forEach(each -> next.put(each, each.edits().merged(id, template)));
        set(next);
    }

    private void split(Page page, int variable) {
        int variables = Long.bitCount(Pieces.variables(page.pieces()));
        int before = page.edits().splitVariable();
        require(!page.edits().inMerge(), page, "is merged; undo that first, by a split without a variable");
        require(before == 0 || before == variable, page, "is split at variable " + before + "; undo that first");
        require(variable >= 1 && variable <= variables, page, "has no variable " + variable + "; it has " + variables);
        set(Map.of(page, page.edits().split(variable)));
    }

    private void undoSplit(Page page) {
        require(page.edits().splitVariable() != 0, page, "is not split");
        List<Page> values = new ArrayList<>(pages.splitFrom(page));
        for (Page each : values) {
            require(!each.edits().inMerge(), each, "is merged; undo that first");
            require(each.edits().splitVariable() == 0, each, "is split; undo that first");
        }
        set(Map.of(page, page.edits().split(0)));
        for (Page each : values) {
            page.absorb(each);
            pages.remove(each);
        }
        pages.measure(page);
    }

    private void set(Map<Page, Edits> next) {
        long added = next.entrySet().stream()
                .filter(each -> !each.getKey().isEdited() && !each.getValue().equals(Edits.NONE))
                .count();
        if (added > 0 && edited.size() + added > EDITED_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "a project has at most " + EDITED_MAX
                            + " patterns that are named, ignored, merged or split; undo other edits first");
        }
        next.forEach((page, edits) -> {
            var _ = pages.change(page);
            page.edit(edits);
            pages.measure(page);
        });
    }

    private static void require(boolean holds, Page page, String otherwise) {
        if (!holds) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT, "the pattern " + Longs.toId(page.id) + " " + otherwise);
        }
    }
}
