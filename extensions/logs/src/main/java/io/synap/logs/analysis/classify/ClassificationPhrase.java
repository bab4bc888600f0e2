package io.synap.logs.analysis.classify;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;

/**
 * A sequence of words to match in a line, with at most one {@code ...} gap. Immutable.
 *
 * @param text the phrase as written in the rule
 * @param tail the words after the gap
 */
record ClassificationPhrase(@JsonValue String text, List<String> head, List<String> tail) {
    private static final int WORDS_MAX = 12;
    private static final int GAP_WORDS_MAX = 4;

    /** @throws IllegalArgumentException with a message for the user */
    static ClassificationPhrase of(String text) {
        String[] parts = text.split("\\.\\.\\.", -1);
        List<String> head = new NormalizedWords(parts[0]).all();
        List<String> tail = parts.length > 1 ? new NormalizedWords(parts[1]).all() : List.of();
        if (parts.length > 2
                || head.isEmpty()
                || (parts.length == 2 && tail.isEmpty())
                || head.size() + tail.size() > WORDS_MAX) {
            throw new IllegalArgumentException(
                    "a phrase has 1 to " + WORDS_MAX + " words, and at most one ... between them");
        }
        return new ClassificationPhrase(text, head, tail);
    }

    /** Returns the exclusive end index if the phrase matches at {@code start}, otherwise -1. */
    int matchEnd(NormalizedWords words, int start) {
        if (!matchesAt(head, words, start)) {
            return -1;
        }
        int after = start + head.size();
        for (int index = after; index <= after + GAP_WORDS_MAX; index++) {
            if (matchesAt(tail, words, index)) {
                return index + tail.size();
            }
        }
        return -1;
    }

    private static boolean matchesAt(List<String> expected, NormalizedWords words, int start) {
        if (start + expected.size() > words.count()) {
            return false;
        }
        for (int i = 0; i < expected.size(); i++) {
            String word = expected.get(i);
            if (!word.equals(words.get(start + i))
                    && !(word.endsWith("xx") && word.equals(words.statusClass(start + i)))) {
                return false;
            }
        }
        return true;
    }
}
