package io.synap.logs.mining.pattern;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The tokens of one log message, as input to template mining. Each token is an int code and a character range. Reused
 * for each message; confined to one thread.
 *
 * <p>The code's range gives the token type. A negative code is the hash of an ordinary word. 0 is {@link #VARIABLE} and
 * 1 is {@link #ANY}. A mark (punctuation) has its character as its code. Codes from {@link #KEYWORD_CODE_MIN} are keywords:
 * an HTTP method or status class. Codes from {@link #VALUE_CODE_MIN} are words that are probably values.
 *
 * <p>A list of variables collapses to one variable as it is added, so that list length does not affect the pattern.
 */
final class LogMessageTokens {
    private static final int FNV_PRIME = 0x01000193;

    /** The token limit, chosen so that a set of positions fits in a {@code long} bit mask. */
    static final int COUNT_MAX = 60;

    /** A value that looks like a variable, such as a number. */
    static final int VARIABLE = 0;

    /** Only in patterns: a position where words were seen to vary. It matches a word or a variable. */
    static final int ANY = 1;

    static final String PLACEHOLDER = "<*>";

    private static final String LIST_SEPARATORS = ",:;|-";

    /** The longest token sequence whose repetition is collapsed. */
    private static final int REPEAT_TOKENS_MAX = 8;

    /**
     * The hash seed for words with a numeric suffix. It exceeds every char, so XOR with another word's first letter
     * cannot cancel it.
     */
    private static final int NUMBERED_WORD_SEED = 1 << Character.SIZE;

    private static final int VALUE_CODE_MIN = 1 << 30;
    private static final int KEYWORD_CODE_MIN = 1 << 29;

    /** The most characters by which a variable's range is extended at once to cover a following unit or list item. */
    private static final int EXTENSION_CHARS_MAX = 40;

    private final int[] codes = new int[COUNT_MAX];
    private final int[] starts = new int[COUNT_MAX];
    private final int[] ends = new int[COUNT_MAX];
    /** Where the constant text of a token ends; a variable follows if this is before its end. */
    private final int[] constantEnds = new int[COUNT_MAX];

    private String line = "";
    private int count;
    /** No token after this index has a variable. */
    private int lastVariableIndex;
    /** Set for access log lines. It disables repeat collapsing, because their similar fields are not a list. */
    private boolean hasKeyword;

    static boolean isWord(int token) {
        return token < 0 || isProbableValue(token);
    }

    /** Whether the token is a word whose form or position suggests a value. */
    static boolean isProbableValue(int token) {
        return token >= VALUE_CODE_MIN;
    }

    /**
     * Strips the two type bits from a word's code, so that the word compares equal whether or not it was classified as
     * a value.
     */
    static int wordHash(int word) {
        return word & (VALUE_CODE_MIN - 1);
    }

    static int wordHash(String word) {
        return wordHash(textHash(0, word, 0, word.length()));
    }

    static int wordCode(String text, int start, int end) {
        return textHash(0, text, start, end) | Integer.MIN_VALUE;
    }

    private static int textHash(int seed, String text, int start, int end) {
        int hash = seed;
        for (int i = start; i < end; i++) {
            hash = (hash ^ text.charAt(i)) * FNV_PRIME;
        }
        return hash;
    }

    /** Whether the token is punctuation or a keyword. */
    static boolean isPunctuationOrKeyword(int token) {
        return token > ANY && token < VALUE_CODE_MIN;
    }

    static boolean isVariableOrWildcard(int token) {
        return token == VARIABLE || token == ANY;
    }

    static boolean isKeyword(int token) {
        return token >= KEYWORD_CODE_MIN && token < VALUE_CODE_MIN;
    }

    static boolean isSameConstant(int one, int other) {
        return wordHash(one) == wordHash(other) && !isVariableOrWildcard(one);
    }

    void reset(String message) {
        line = message;
        count = 0;
        hasKeyword = false;
    }

    boolean isFull() {
        return count == COUNT_MAX;
    }

    /**
     * Returns the code of the token at this distance from the end (1 is the last), or a space character if there are
     * fewer tokens.
     */
    int codeFromEnd(int distance) {
        return distance > count ? ' ' : codes[count - distance];
    }

    void addPunctuation(int start, int end) {
        char mark = line.charAt(start);
        add(mark, start, end, end);
        if (mark == ')' && codeFromEnd(2) == VARIABLE && codeFromEnd(3) == '(' && codeFromEnd(4) == VARIABLE) {
            // Drop a value that is restated in parentheses, as in "1190 bytes (1.16 KB)".
            count -= 3;
        }
        collapseRepeat();
    }

    /** Adds a word. Characters from {@code constantEnd} on, such as the 0 of eth0, can vary. */
    void addWord(int start, int constantEnd, int end) {
        int hash = textHash(constantEnd < end ? NUMBERED_WORD_SEED : 0, line, start, constantEnd);
        // The sign bit tags the code as an ordinary word.
        add(hash | Integer.MIN_VALUE, start, constantEnd, end);
        collapseRepeat();
    }

    /**
     * Adds a word or phrase that is probably a value. The template keeps its text until another value is seen at this
     * position.
     */
    void addProbableValue(int start, int end) {
        add(wordHash(textHash(0, line, start, end)) | VALUE_CODE_MIN, start, end, end);
        collapseRepeat();
    }

    /** Adds a method or a status class. It counts as a mark, so it never becomes a variable. */
    void addKeyword(int start, int constantEnd, int end) {
        hasKeyword = true;
        add(wordHash(textHash(0, line, start, constantEnd)) | KEYWORD_CODE_MIN, start, constantEnd, end);
    }

    /** Adds a route's slash without collapsing repeats, which are significant in a route. */
    void addRouteSlash(int index) {
        add('/', index, index + 1, index + 1);
    }

    /** Adds a segment of a route. */
    void addRouteSegment(int start, int end, boolean isParameter) {
        add(isParameter ? VARIABLE : wordCode(line, start, end), start, isParameter ? start : end, end);
    }

    void addVariable(int start, int end) {
        // Drop the separator between two variables, so that "1, 2, 3" becomes one variable.
        if (codeFromEnd(2) == VARIABLE
                && isPunctuationOrKeyword(codeFromEnd(1))
                && LIST_SEPARATORS.indexOf(codeFromEnd(1)) >= 0) {
            count--;
        }
        if (codeFromEnd(1) != VARIABLE) {
            add(VARIABLE, start, start, end);
            collapseRepeat();
        } else {
            extendLastVariable(end);
        }
    }

    /** Extends the character range of the last token, which must be a variable. */
    void extendLastVariable(int end) {
        if (end - ends[count - 1] <= EXTENSION_CHARS_MAX) {
            ends[count - 1] = end;
        }
    }

    private void add(int code, int start, int constantEnd, int end) {
        if (!isFull()) {
            lastVariableIndex = code == VARIABLE || constantEnd < end ? count : Math.min(lastVariableIndex, count - 1);
            codes[count] = code;
            starts[count] = start;
            constantEnds[count] = constantEnd;
            ends[count++] = end;
        }
    }

    /** Drops the last tokens if they contain a variable and repeat those before them. */
    private void collapseRepeat() {
        int token = codes[count - 1];
        for (int length = Math.max(1, count - lastVariableIndex);
                !hasKeyword && length <= REPEAT_TOKENS_MAX && 2 * length <= count;
                length++) {
            int from = count - length;
            if (codes[from - 1] == token
                    && Arrays.equals(codes, from - length, from, codes, from, count)
                    && hasVariable(from, count)) {
                count = from;
                return;
            }
        }
    }

    private boolean hasVariable(int from, int to) {
        for (int i = from; i < to; i++) {
            if (constantEnds[i] < ends[i] || codes[i] == VARIABLE) {
                return true;
            }
        }
        return false;
    }

    /** Whether the message has too few words to be a statement without its quoted text. */
    boolean hasFewTextWords() {
        int words = 0;
        for (int i = 0; i < count && words <= EnclosedText.OUTER_WORDS_MAX; i++) {
            words += EnclosedText.isTextWord(codes, count, i) ? 1 : 0;
        }
        return words <= EnclosedText.OUTER_WORDS_MAX;
    }

    /** Whether masking may have removed all that the message says, so that unrelated messages have these tokens too. */
    boolean isUnspecific() {
        for (int i = 1; i < count; i++) {
            if (codes[i - 1] == VARIABLE && (codes[i] == '"' || codes[i] == '\'')) {
                return true;
            }
        }
        return wordCount() == 0;
    }

    int wordCount() {
        int words = 0;
        for (int i = 0; i < count; i++) {
            words += isWord(codes[i]) ? 1 : 0;
        }
        return words;
    }

    /**
     * Returns copies of the token codes, each with one space-delimited group of tokens, such as LOCAL(0), replaced by a
     * single variable. {@link Version0Patterns} uses them to match patterns stored under the legacy mining rules.
     */
    List<int[]> simplifiedVariants() {
        List<int[]> variants = new ArrayList<>();
        for (int from = 0, next = 1; next <= count; next++) {
            if (next == count || startsAfterBlank(next)) {
                int to = isPunctuationOrKeyword(codes[next - 1]) && ",;:.".indexOf(codes[next - 1]) >= 0
                        ? next - 1
                        : next;
                if (to - from > 1 && hasVariable(from, to) && wordCount() > 2) {
                    int[] simpler = Arrays.copyOf(codes, count - (to - from - 1));
                    simpler[from] = VARIABLE;
                    System.arraycopy(codes, to, simpler, from + 1, count - to);
                    variants.add(simpler);
                }
                from = next;
            }
        }
        return variants;
    }

    /**
     * Merges the tokens of each multi-token value, such as LOCAL(0), so that positions match the pattern's. Afterwards
     * only {@link #text} is valid.
     *
     * @return false if the message lacks the pattern's constants
     */
    boolean tryMergeTokensToMatch(int[] pattern) {
        if (matchesTokenByToken(pattern)) {
            return true;
        }
        // Pattern position i covers the message tokens from spans[i] up to, but excluding, spans[i + 1].
        int[] spans = WildcardSpans.of(pattern, codes, count);
        if (spans == null) {
            return false;
        }
        int[] originalStarts = Arrays.copyOf(starts, count);
        int[] originalEnds = Arrays.copyOf(ends, count);
        for (int i = 0; i < pattern.length; i++) {
            boolean isEmpty = spans[i] == spans[i + 1];
            starts[i] = isEmpty ? 0 : originalStarts[spans[i]];
            ends[i] = isEmpty ? 0 : originalEnds[spans[i + 1] - 1];
        }
        return true;
    }

    private boolean matchesTokenByToken(int[] pattern) {
        boolean matches = count == pattern.length;
        for (int i = 0; matches && i < count; i++) {
            matches = pattern[i] == codes[i] || pattern[i] == ANY;
        }
        return matches;
    }

    /** The text of a token, cut to this length. */
    String text(int position, int charsMax) {
        return PatternStrings.truncate(line, starts[position], ends[position], charsMax);
    }

    /** Drops the reference to the message, which can be large. */
    void releaseMessage() {
        reset("");
    }

    private boolean startsAfterBlank(int index) {
        return index > 0 && VariableMasker.isBlank(line.charAt(starts[index] - 1));
    }

    int[] toArray() {
        return Arrays.copyOf(codes, count);
    }

    long hash() {
        return hash(codes, count);
    }

    /** Hashes a token sequence. Pattern ids derive from this function, so it must never change. */
    static long hash(int[] tokens, int count) {
        long hash = count + 1L;
        for (int i = 0; i < count; i++) {
            hash = (hash ^ tokens[i]) * 0x9E3779B97F4A7C15L;
            hash ^= hash >>> 29;
        }
        return hash;
    }

    /** Returns each token's template text, with a leading space where the message has whitespace. */
    String[] tokenTexts() {
        String[] pieces = new String[count];
        for (int i = 0; i < count; i++) {
            // A status class keeps its first digit, as in 5xx.
            String placeholder = isKeyword(codes[i]) ? "xx" : PLACEHOLDER;
            pieces[i] = (startsAfterBlank(i) ? " " : "")
                    + line.substring(starts[i], constantEnds[i])
                    + (codes[i] == VARIABLE || constantEnds[i] < ends[i] ? placeholder : "");
        }
        return pieces;
    }
}
