package io.synap.extension.tokenbudget;

/**
 * Estimates the LLM token count of a text without a vocabulary. It overestimates common words so as not to
 * underestimate rare ones. Thread-safe.
 */
public final class LlmTokenEstimator {
    /** Setting this bit converts an ASCII letter to lower case. */
    private static final int LOWER_CASE_BIT = 0x20;

    /** Costs are in tenths of a token. */
    private static final int TOKEN_COST = 10;

    /** Longer runs of letters are seldom words. */
    private static final int WORD_CHARS_MAX = 10;

    /** For each letter from a to z, the letters that often follow it in English. */
    private static final String[] COMMON_SUCCESSORS =
            ("bcdgilmnprstuvy aeilou acehklotu aeios acdelmnrstvx aefiloru aehir aeiot"
                            + " acdefglmnorstv o e adeilosuy abeimop acdegiost bcdfklmnoprstuvw aeilopru u acdeimnorsty"
                            + " acehiopstu aehiorstuy belmnprst aei aehio cp ps e")
                    .split(" ", -1);

    private LlmTokenEstimator() {}

    public static int count(String text) {
        long cost = 0;
        int runIndex = 0;
        for (int i = 0; i < text.length(); i++) {
            runIndex = runIndex(text, i, runIndex);
            cost += cost(text, i, runIndex);
        }
        return (int) Math.min(Integer.MAX_VALUE, Math.ceilDiv(cost, TOKEN_COST));
    }

    /** Returns the longest prefix with at most {@code tokensMax} tokens, without splitting a surrogate pair. */
    public static String prefix(String text, int tokensMax) {
        long cost = 0;
        int runIndex = 0;
        for (int i = 0; i < text.length(); i++) {
            runIndex = runIndex(text, i, runIndex);
            cost += cost(text, i, runIndex);
            if (cost > (long) tokensMax * TOKEN_COST) {
                return text.substring(0, i > 0 && Character.isHighSurrogate(text.charAt(i - 1)) ? i - 1 : i);
            }
        }
        return text;
    }

    /**
     * Truncates a text that exceeds the limit, and appends the omitted character count. That marker takes up to 12
     * tokens.
     */
    public static String truncate(String text, int tokensMax) {
        if (prefix(text, tokensMax).length() == text.length()) {
            return text;
        }
        String prefix = prefix(text, tokensMax - count(truncationMarker(text.length())) - 1);
        return prefix + truncationMarker(text.length() - prefix.length());
    }

    private static String truncationMarker(int omittedChars) {
        return "[+" + omittedChars + " chars]";
    }

    /** This character's index within its number or word. */
    private static int runIndex(String text, int index, int previousRunIndex) {
        char current = text.charAt(index);
        char previous = index == 0 ? 0 : text.charAt(index - 1);
        boolean continuesRun = isDigit(current)
                ? isDigit(previous)
                : isUpper(previous) ? isLetter(current) : isLower(previous) && isLower(current);
        return continuesRun ? previousRunIndex + 1 : 0;
    }

    /**
     * Returns the heuristic cost of one character in tenths of a token. Characters that tokenizers tend to merge with
     * their predecessor, as in common letter pairs, JSON punctuation and runs of spaces, cost less than a token.
     */
    private static int cost(String text, int index, int runIndex) {
        char current = text.charAt(index);
        char previous = index == 0 ? 0 : text.charAt(index - 1);
        if (isDigit(current)) {
            // Numbers take one token per three digits.
            return runIndex % 3 == 0 ? TOKEN_COST : 0;
        }
        if (isLetter(current)) {
            if (runIndex == 0) {
                // Tokenizers often merge the preceding separator into a word's first token.
                return previous == ' ' ? 2 : previous == '_' || previous == '.' ? 6 : TOKEN_COST;
            }
            boolean isCommon =
                    COMMON_SUCCESSORS[(previous | LOWER_CASE_BIT) - 'a'].indexOf(current | LOWER_CASE_BIT) >= 0;
            return !isCommon ? 8 : runIndex >= WORD_CHARS_MAX || isUpper(current) ? 5 : 2;
        }
        if (current < 0x80) {
            boolean isJsonPunctuation =
                    current == '"' ? ":,{[".indexOf(previous) >= 0 : previous == '"' && ":,}]".indexOf(current) >= 0;
            return isJsonPunctuation ? 1 : current == ' ' && previous == ' ' ? 3 : TOKEN_COST;
        }
        // Assume one token per UTF-8 byte, except for lower-case Cyrillic letters, which have their own tokens.
        return TOKEN_COST
                * (current >= 0x430 && current < 0x450 ? 1 : current < 0x800 || Character.isSurrogate(current) ? 2 : 3);
    }

    private static boolean isDigit(char current) {
        return current >= '0' && current <= '9';
    }

    private static boolean isLetter(char current) {
        return isLower(current) || isUpper(current);
    }

    private static boolean isLower(char current) {
        return current >= 'a' && current <= 'z';
    }

    private static boolean isUpper(char current) {
        return current >= 'A' && current <= 'Z';
    }
}
