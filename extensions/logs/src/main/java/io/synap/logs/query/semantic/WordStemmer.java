package io.synap.logs.query.semantic;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Splits texts into words, and finds the stems of English words. Stateless. */
final class WordStemmer {
    /** The suffixes to strip. Only the first match is removed. */
    private static final List<String> SUFFIXES = List.of(
            "ization", "ation", "ating", "ated", "ate", "izing", "ized", "ize", "ment", "ion", "ing", "ure", "ed");

    private static final int STEM_CHARS_MIN = 3;

    private WordStemmer() {}

    /**
     * Splits text into runs of letters or digits, preserving case. A camel-case name such as {@code IOException} yields
     * two words.
     */
    static List<String> split(String text) {
        List<String> words = new ArrayList<>();
        String plain = text.replace("n't", " not").replace("n’t", " not");
        int start = 0;
        for (int i = 0; i <= plain.length(); i++) {
            boolean isSeparator = i == plain.length() || !Character.isLetterOrDigit(plain.charAt(i));
            if (isSeparator || (i > start && startsWord(plain, i))) {
                if (i > start) {
                    words.add(plain.substring(start, i));
                }
                start = isSeparator ? i + 1 : i;
            }
        }
        return words;
    }

    private static boolean startsWord(String text, int index) {
        char before = text.charAt(index - 1);
        char here = text.charAt(index);
        if (Character.isDigit(before) != Character.isDigit(here) || Character.isIdeographic(here)) {
            return true;
        }
        return Character.isUpperCase(here)
                && (Character.isLowerCase(before)
                        || (index + 1 < text.length() && Character.isLowerCase(text.charAt(index + 1))));
    }

    static List<String> stems(String text) {
        return split(text).stream().map(WordStemmer::stem).toList();
    }

    /** Returns the lower-case stem, which need not be a word: "deleted" and "deletion" both give "delet". */
    static String stem(String word) {
        String stem = word.toLowerCase(Locale.ROOT);
        if (stem.length() <= STEM_CHARS_MIN) {
            return stem;
        }
        if (stem.endsWith("ies") || stem.endsWith("ied")) {
            return stem.substring(0, stem.length() - 3) + "y";
        }
        if (stem.endsWith("ully") || stem.endsWith("ally") || stem.endsWith("edly")) {
            stem = stem.substring(0, stem.length() - 2);
        } else if (stem.endsWith("s") && !stem.endsWith("ss") && !stem.endsWith("us")) {
            stem = stem.substring(0, stem.length() - 1);
        }
        for (String suffix : SUFFIXES) {
            if (stem.endsWith(suffix) && stem.length() - suffix.length() >= STEM_CHARS_MIN) {
                stem = stem.substring(0, stem.length() - suffix.length());
                break;
            }
        }
        int last = stem.length() - 1;
        boolean dropsLast = last >= STEM_CHARS_MIN
                && Character.isLetter(stem.charAt(last))
                && (stem.charAt(last) == 'e' || stem.charAt(last) == stem.charAt(last - 1));
        return dropsLast ? stem.substring(0, last) : stem;
    }
}
