package io.synap.protocol.text;

import java.util.Collection;
import java.util.List;

/** Describes a name that a request or a file must not have. Stateless. */
public final class UnknownNameMessages {
    private static final int SHOWN_CODE_POINTS_MAX = 64;

    private UnknownNameMessages() {}

    /** The message for a top-level field. */
    public static String ofField(String name, Collection<String> known) {
        return of("field", "", name, known);
    }

    /**
     * Returns a message with the name, the nearest known name if one is similar, and all known names.
     *
     * @param kind such as "query parameter"
     * @param prefix the path of the enclosing object, such as {@code messages[2].}; empty at the top level
     */
    public static String of(String kind, String prefix, String name, Collection<String> known) {
        String shown = name.codePointCount(0, name.length()) > SHOWN_CODE_POINTS_MAX
                ? name.substring(0, name.offsetByCodePoints(0, SHOWN_CODE_POINTS_MAX)) + "…"
                : name;
        List<String> nearest = SpellingSuggester.suggest(shown, known);
        return "unknown " + kind + " '" + prefix + shown + "'"
                + (nearest.isEmpty() ? "" : "; nearest is '" + nearest.getFirst() + "'")
                + "; known are " + known.stream().sorted().toList();
    }
}
