package io.synap.logs.analysis.classify;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A line tokenized for rule matching: lower-cased and without plural s. Splits at punctuation and at camel case, as in
 * {@code NullPointerException}. Expands {@code cannot} and {@code can't} to {@code can not}. Immutable.
 */
final class NormalizedWords {
    /** Words beyond this limit are ignored. */
    private static final int COUNT_MAX = 200;

    private final String text;
    private final List<Word> words = new ArrayList<>();

    private record Word(String text, int start, int end) {}

    NormalizedWords(String text) {
        this.text = text;
        int index = 0;
        while (index < text.length() && words.size() < COUNT_MAX) {
            index = Character.isLetterOrDigit(text.charAt(index)) ? readWord(index) : index + 1;
        }
    }

    /** Adds the word that starts here, and returns its end. */
    private int readWord(int start) {
        int end = start + 1;
        while (end < text.length() && Character.isLetterOrDigit(text.charAt(end)) && !startsWord(end)) {
            end++;
        }
        String word = text.substring(start, end).toLowerCase(Locale.ROOT);
        boolean isContraction = word.endsWith("n") && (text.startsWith("'t", end) || text.startsWith("’t", end));
        if (isContraction || word.equals("cannot")) {
            end += isContraction ? 2 : 0;
            add(word.startsWith("can") ? "can" : word.substring(0, word.length() - 1), start, end);
            add("not", start, end);
        } else {
            add(word, start, end);
        }
        return end;
    }

    private boolean startsWord(int index) {
        return Character.isUpperCase(text.charAt(index))
                && (Character.isLowerCase(text.charAt(index - 1))
                        || (index + 1 < text.length() && Character.isLowerCase(text.charAt(index + 1))));
    }

    private void add(String word, int start, int end) {
        boolean isPlural = word.length() > 3 && word.endsWith("s") && !word.endsWith("ss");
        words.add(new Word(isPlural ? word.substring(0, word.length() - 1) : word, start, end));
    }

    int count() {
        return words.size();
    }

    String get(int index) {
        return words.get(index).text();
    }

    /** Returns the HTTP status class of a three-digit word, such as {@code 4xx} for 404, or else an empty string. */
    String statusClass(int index) {
        String word = get(index);
        return word.length() == 3 && word.chars().allMatch(Character::isDigit) ? word.charAt(0) + "xx" : "";
    }

    List<String> all() {
        return words.stream().map(Word::text).toList();
    }

    /** Returns the original text of the words in [from, to). */
    String original(int from, int to) {
        return text.substring(words.get(from).start(), words.get(to - 1).end());
    }
}
