package io.synap.extension.tokenbudget;

/**
 * Estimates how many tokens a text has for a language model. It has no vocabulary, so it counts common words too high rather than
 * rare ones too low. Thread-safe.
 */
public final class LlmTokenEstimator {
    /** Costs are in tenths of a token. */
    private static final int TOKEN = 10;

    /** Longer runs of letters are seldom words. */
    private static final int WORD_CHARS_MAX = 10;

    /** For each letter from a to z, the letters that often follow it in English. */
    private static final String[] FOLLOWERS =
            ("bcdgilmnprstuvy aeilou acehklotu aeios acdelmnrstvx aefiloru aehir aeiot"
                            + " acdefglmnorstv o e adeilosuy abeimop acdegiost bcdfklmnoprstuvw aeilopru u acdeimnorsty"
                            + " acehiopstu aehiorstuy belmnprst aei aehio cp ps e")
                    .split(" ", -1);

    private LlmTokenEstimator() {}

    public static int count(String text) {
        long cost = 0;
        int run = 0;
        for (int i = 0; i < text.length(); i++) {
            run = run(text, i, run);
            cost += cost(text, i, run);
        }
        return (int) Math.min(Integer.MAX_VALUE, Math.ceilDiv(cost, TOKEN));
    }

    /** The longest start of a text that has at most so many tokens. It never ends between the halves of a surrogate pair. */
    public static String start(String text, int tokensMax) {
        long cost = 0;
        int run = 0;
        for (int i = 0; i < text.length(); i++) {
            run = run(text, i, run);
            cost += cost(text, i, run);
            if (cost > (long) tokensMax * TOKEN) {
                return text.substring(0, i > 0 && Character.isHighSurrogate(text.charAt(i - 1)) ? i - 1 : i);
            }
        }
        return text;
    }

    /** The text, or its start and a mark that says how much is missing. The mark alone has up to 12 tokens. */
    public static String cut(String text, int tokensMax) {
        if (start(text, tokensMax).length() == text.length()) {
            return text;
        }
        String start = start(text, tokensMax - count(mark(text.length())) - 1);
        return start + mark(text.length() - start.length());
    }

    private static String mark(int missing) {
        return "[+" + missing + " chars]";
    }

    /** This character's index within its number or word. */
    private static int run(String text, int index, int before) {
        char each = text.charAt(index);
        char last = index == 0 ? 0 : text.charAt(index - 1);
        boolean goesOn =
                isDigit(each) ? isDigit(last) : isUpper(last) ? isLetter(each) : isLower(last) && isLower(each);
        return goesOn ? before + 1 : 0;
    }

    private static int cost(String text, int index, int run) {
        char each = text.charAt(index);
        char last = index == 0 ? 0 : text.charAt(index - 1);
        if (isDigit(each)) {
            return run % 3 == 0 ? TOKEN : 0;
        }
        if (isLetter(each)) {
            if (run == 0) {
                // A word often has the character before it in its first token.
                return last == ' ' ? 2 : last == '_' || last == '.' ? 6 : TOKEN;
            }
            boolean isCommon = FOLLOWERS[(last | 0x20) - 'a'].indexOf(each | 0x20) >= 0;
            return !isCommon ? 8 : run >= WORD_CHARS_MAX || isUpper(each) ? 5 : 2;
        }
        if (each < 0x80) {
            boolean isOfJson = each == '"' ? ":,{[".indexOf(last) >= 0 : last == '"' && ":,}]".indexOf(each) >= 0;
            return isOfJson ? 1 : each == ' ' && last == ' ' ? 3 : TOKEN;
        }
        // Each byte of UTF-8 can be a token. The small letters of Russian have tokens of their own.
        return TOKEN * (each >= 0x430 && each < 0x450 ? 1 : each < 0x800 || Character.isSurrogate(each) ? 2 : 3);
    }

    private static boolean isDigit(char each) {
        return each >= '0' && each <= '9';
    }

    private static boolean isLetter(char each) {
        return isLower(each) || isUpper(each);
    }

    private static boolean isLower(char each) {
        return each >= 'a' && each <= 'z';
    }

    private static boolean isUpper(char each) {
        return each >= 'A' && each <= 'Z';
    }
}
