package io.synap.protocol.text;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Finds the words that are most similar to a mistyped one, by edit distance. Stateless. */
public final class SpellingSuggester {
    private static final int WORDS_MAX = 3;

    private record Candidate(String word, int distance) {}

    private SpellingSuggester() {}

    /**
     * At most three words, the nearest first. A word qualifies if at most a third of the letters differ, or if it
     * starts with the typed text.
     */
    public static List<String> suggest(String typed, Collection<String> words) {
        String input = typed.toLowerCase(Locale.ROOT);
        int distanceMax = Math.max(1, input.length() / 3);
        return words.stream()
                .distinct()
                .map(word -> new Candidate(word, rank(input, word.toLowerCase(Locale.ROOT))))
                .filter(candidate -> candidate.distance() <= distanceMax)
                .sorted(Comparator.comparingInt(Candidate::distance).thenComparing(Candidate::word))
                .limit(WORDS_MAX)
                .map(Candidate::word)
                .toList();
    }

    private static int rank(String input, String word) {
        boolean isPrefix = input.replace("-", "").length() >= 2 && word.startsWith(input);
        return isPrefix ? Math.min(1, distance(input, word)) : distance(input, word);
    }

    /**
     * Returns the restricted Damerau-Levenshtein distance: the number of insertions, deletions, substitutions and
     * adjacent transpositions.
     */
    static int distance(String left, String right) {
        int[][] distances = new int[left.length() + 1][right.length() + 1];
        for (int i = 0; i <= left.length(); i++) {
            for (int j = 0; j <= right.length(); j++) {
                distances[i][j] = i == 0 || j == 0 ? i + j : computeCell(distances, left, right, i, j);
            }
        }
        return distances[left.length()][right.length()];
    }

    private static int computeCell(int[][] distances, String left, String right, int i, int j) {
        boolean same = left.charAt(i - 1) == right.charAt(j - 1);
        int best = Math.min(
                distances[i - 1][j - 1] + (same ? 0 : 1), Math.min(distances[i - 1][j], distances[i][j - 1]) + 1);
        boolean swapped = i > 1
                && j > 1
                && left.charAt(i - 1) == right.charAt(j - 2)
                && left.charAt(i - 2) == right.charAt(j - 1);
        return swapped ? Math.min(best, distances[i - 2][j - 2] + 1) : best;
    }
}
