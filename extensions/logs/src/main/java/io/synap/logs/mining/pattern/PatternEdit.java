package io.synap.logs.mining.pattern;

import io.synap.extension.text.SnakeCaseJson;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A user's edit of patterns, as read by {@link LogPatternRegistry#applyUserEdit}. Immutable.
 *
 * @param ids one pattern id, or several for a merge
 * @param name null to leave it unchanged
 * @param ignored null to leave it unchanged
 * @param variable the 1-based index of the variable to split at
 */
public record PatternEdit(
        Action action,
        List<String> ids,
        @Nullable String name,
        @Nullable Boolean ignored,
        int variable) {
    /** The most patterns that can be merged into one. */
    public static final int PARTS_MAX = 50;

    /** The type of edit. */
    public enum Action {
        UPDATE,
        MERGE,
        UNDO_MERGE,
        SPLIT,
        UNDO_SPLIT
    }

    public static PatternEdit update(String id, @Nullable String name, @Nullable Boolean ignored) {
        return new PatternEdit(Action.UPDATE, List.of(id), name, ignored, 0);
    }

    /** The merged pattern has the id and the name of the first one. */
    public static PatternEdit merge(List<String> ids) {
        return new PatternEdit(Action.MERGE, ids, null, null, 0);
    }

    public static PatternEdit undoMerge(String id) {
        return new PatternEdit(Action.UNDO_MERGE, List.of(id), null, null, 0);
    }

    public static PatternEdit split(String id, int variable) {
        return new PatternEdit(Action.SPLIT, List.of(id), null, null, variable);
    }

    public static PatternEdit undoSplit(String id) {
        return new PatternEdit(Action.UNDO_SPLIT, List.of(id), null, null, 0);
    }

    public byte[] toJson() {
        return SnakeCaseJson.write(this);
    }
}
