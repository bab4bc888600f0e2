package io.synap.logs.mining.pattern;

import static io.synap.logs.mining.pattern.LogMessageTokens.isWord;
import static io.synap.logs.mining.pattern.WildcardSpans.range;
import static java.lang.Long.bitCount;

/**
 * The text that a template has in its outermost brackets and parentheses. They can hold a value, as in {@code user [ann]
 * has left}, or the log statement itself, as in {@code request 7 [pay][Card accepted]}. Both components are bit masks of
 * token positions. Immutable.
 *
 * @param statement the tokens that are the statement's own text, and are mined as if they had no brackets
 * @param sentences the words of other enclosed sentences, which need more evidence than a value to become a variable
 */
record EnclosedText(long statement, long sentences) {
    static final EnclosedText NONE = new EnclosedText(0, 0);

    /** A message with more words outside its brackets or quotes has a text of its own. */
    static final int OUTER_WORDS_MAX = 2;

    /** Bounds the work for each quoted text. */
    private static final int SENTENCE_WORDS_MAX = 4;

    boolean isEmpty() {
        return (statement | sentences) == 0;
    }

    static EnclosedText of(int[] tokens, String[] texts) {
        long outerWords = 0;
        long groups = 0;
        for (int i = 0, depth = 0; i < tokens.length; i++) {
            if (depth == 0) {
                groups |= opensGroup(tokens, texts, i) ? 1L << i : 0;
                outerWords |= isTextWord(tokens, tokens.length, i) ? 1L << i : 0;
            }
            depth = Math.max(0, depth + depthChange(tokens[i]));
        }
        return groups == 0 ? NONE : ofGroups(tokens, texts, groups, outerWords);
    }

    private static EnclosedText ofGroups(int[] tokens, String[] texts, long groups, long outerWords) {
        long trailing = 0;
        long sentences = 0;
        int lastBracket = 0;
        boolean isChain = false;
        boolean hasPhrase = false;
        for (long rest = groups; rest != 0; rest &= rest - 1) {
            int open = Long.numberOfTrailingZeros(rest);
            int end = textEnd(tokens, open + 1);
            int wordsAfter = bitCount(outerWords >>> open);
            // A group before the message's text is a tag, such as a thread name.
            if (wordsAfter > 0 && wordsAfter == bitCount(outerWords)) {
                continue;
            }
            StringBuilder text = new StringBuilder();
            for (int i = open + 1; i < end; i++) {
                text.append(texts[i]);
            }
            String phrase = text.toString().strip();
            // The masker has made one token of a name, and of what can be the reason for an event.
            boolean isValue = end - open == 2
                    && (!LogMessageTokens.isProbableValue(tokens[open + 1]) || isOutcome(tokens, outerWords));
            sentences |= !isValue && isSentence(phrase, 0, phrase.length()) ? range(open + 1, end) : 0;
            if (wordsAfter <= 1) {
                isChain |= tokens[open] == lastBracket && depthChange(tokens[open - 1]) < 0;
                lastBracket = tokens[open];
                hasPhrase |= phrase.indexOf(' ') > 0 && !phrase.contains(LogMessageTokens.PLACEHOLDER);
                trailing |= range(open, end);
            }
        }
        boolean hasOwnText = bitCount(outerWords) > OUTER_WORDS_MAX;
        boolean isStatement = (sentences & trailing) != 0
                ? isChain || !hasOwnText
                : outerWords == 0 ? isChain || hasPhrase : isChain && hasPhrase && !hasOwnText;
        return isStatement ? new EnclosedText(trailing, sentences & ~trailing) : new EnclosedText(0, sentences);
    }

    /** Whether these words report an event by themselves, as in "connection closed". */
    private static boolean isOutcome(int[] tokens, long words) {
        for (long rest = words; rest != 0; rest &= rest - 1) {
            int word = tokens[Long.numberOfTrailingZeros(rest)];
            if (WordClass.FAILURE.contains(word) || WordClass.OPPOSITE.contains(word)) {
                return true;
            }
        }
        return bitCount(words) > OUTER_WORDS_MAX;
    }

    /** Whether a bracket opens here that belongs neither to a call nor to an assignment. */
    private static boolean opensGroup(int[] tokens, String[] texts, int index) {
        return depthChange(tokens[index]) > 0
                && (index == 0
                        || (tokens[index - 1] != '=' && (texts[index].startsWith(" ") || !isWord(tokens[index - 1]))));
    }

    /** A group's text ends at a bracket, or where a value follows, as in {@code [station name: Bonn]}. */
    private static int textEnd(int[] tokens, int from) {
        int end = from;
        while (end < tokens.length
                && depthChange(tokens[end]) == 0
                && tokens[end] != ':'
                && tokens[end] != '='
                && tokens[end] != '<') {
            end++;
        }
        return end;
    }

    private static int depthChange(int token) {
        return token == (char) token ? VariableMasker.bracketDepthChange((char) token) : 0;
    }

    /** Whether the token is a word outside the fields that loggers add to every line, as in "app=shop trace: 7". */
    static boolean isTextWord(int[] tokens, int count, int index) {
        return isWord(tokens[index])
                && !(index > 0 && tokens[index - 1] == '=')
                && !(index + 1 < count && tokens[index + 1] == '=')
                && !(index + 2 < count
                        && tokens[index + 1] == ':'
                        && LogMessageTokens.isVariableOrWildcard(tokens[index + 2]));
    }

    /**
     * Whether the text starts like a sentence, unlike a name or SQL: it has a lower-case word after a capitalized one, or
     * several words of which one describes an event.
     */
    static boolean isSentence(String text, int from, int to) {
        int firstEnd = lettersEnd(text, from, to);
        if (firstEnd == from
                || firstEnd == to
                || text.charAt(firstEnd) != ' '
                || WordClass.SQL.contains(LogMessageTokens.wordCode(text, from, firstEnd))) {
            return false;
        }
        boolean isStatement = Character.isUpperCase(text.charAt(from)) || describesEvent(text, from, firstEnd);
        for (int blank = firstEnd, words = 1; blank >= 0 && words < SENTENCE_WORDS_MAX; words++) {
            int start = blank + 1;
            int end = lettersEnd(text, start, to);
            if (end > start
                    && ((isStatement && Character.isLowerCase(text.charAt(start)))
                            || describesEvent(text, start, end))) {
                return true;
            }
            blank = text.indexOf(' ', end, to);
        }
        return false;
    }

    private static boolean describesEvent(String text, int from, int to) {
        return WordClass.describesEvent(LogMessageTokens.wordCode(text, from, to))
                || WordClass.isParticiple(text, from, to);
    }

    private static int lettersEnd(String text, int from, int to) {
        int end = from;
        while (end < to && Character.isLetter(text.charAt(end))) {
            end++;
        }
        return end;
    }
}
