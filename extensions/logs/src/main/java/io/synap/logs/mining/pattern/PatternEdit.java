package io.synap.logs.mining.pattern;

import io.synap.extension.text.SnakeCaseJson;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A user's edit of patterns, as {@link LogPatternRegistry#edit} reads it. Immutable.
 *
 * @param ids one, but for a merge
 * @param name null to keep it
 * @param ignored null to keep it
 * @param variable from 1
 */
public record PatternEdit(
        Action action,
        List<String> ids,
        @Nullable String name,
        @Nullable Boolean ignored,
        int variable) {
    /** A merged pattern has at most so many parts. */
    public static final int PARTS_MAX = 50;

    /** Its kind. */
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
