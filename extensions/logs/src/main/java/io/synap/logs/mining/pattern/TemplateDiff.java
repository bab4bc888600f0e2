package io.synap.logs.mining.pattern;

import static io.synap.logs.mining.pattern.LogMessageTokens.ANY;
import static io.synap.logs.mining.pattern.LogMessageTokens.isSameConstant;
import static io.synap.logs.mining.pattern.LogMessageTokens.isVariableOrWildcard;
import static io.synap.logs.mining.pattern.WildcardSpans.range;
import static java.lang.Long.bitCount;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Decides whether two message templates come from the same logging call (a statement), and merges them. Confined to the
 * miner's thread.
 *
 * <p>The templates are aligned as in a text diff. Each differing range (a hunk) gets a heuristic cost: the less it
 * looks like a value, the higher. The templates can merge if their common words cover the total cost.
 *
 * <p>{@link TokenRoles} classifies the tokens as bit masks of positions. Statement words are the literal text of the
 * logging call, and a mark is punctuation. A record is a message that lists fields, and a query is a trailing SQL
 * statement. A learned wildcard is a position where an earlier merge saw different words.
 */
final class TemplateDiff {
    /** Equal words in value positions are weaker evidence: this many count as one common word. */
    private static final int VALUE_WORDS_PER_COMMON_WORD = 3;

    /** A range of the tokens of a pattern. */
    private record Side(LogPattern pattern, int from, int to) {
        int length() {
            return to - from;
        }

        /** Restricts a bit mask of token positions to this range. */
        long intersect(long positions) {
            return positions & range(from, to);
        }

        long statementWords() {
            return intersect(pattern.roles().statementWords());
        }

        int sentenceWordCount() {
            return bitCount(intersect(
                    pattern.roles().enclosed().sentences() & pattern.roles().words()));
        }

        int count(int token) {
            int count = 0;
            for (int i = from; i < to; i++) {
                count += pattern.tokens()[i] == token ? 1 : 0;
            }
            return count;
        }

        int variableCount() {
            return count(LogMessageTokens.VARIABLE) + count(ANY);
        }

        int precedingToken() {
            return from == 0 ? ' ' : pattern.tokens()[from - 1];
        }

        /** Whether all tokens are at positions where programs print values, such as after an equals sign. */
        boolean isInValue() {
            return intersect(~pattern.roles().values()) == 0;
        }

        boolean isLikelyValue() {
            return length() == 1 && LogMessageTokens.isProbableValue(pattern.tokens()[from]);
        }

        boolean isAllVariables() {
            return length() > 0 && variableCount() == length();
        }

        boolean containsLearnedWildcard() {
            return intersect(pattern.wildcards()) != 0;
        }

        /**
         * Whether this side has one to three tokens and starts with a word of this class. The first word of a longer
         * text says little about its meaning.
         */
        boolean isShortPhraseStartingWith(WordClass words) {
            return length() > 0 && length() <= 3 && words.contains(pattern.tokens()[from]);
        }
    }

    private record Hunk(Side existing, Side other) {}

    // Hunk costs by content type. A cost is the number of common words required to merge despite the hunk.
    private static final int COST_VALUE = 1;

    /** The cost of a word in one template where the other has a variable. */
    private static final int COST_WORD_FOR_VARIABLE = 2;

    /** The cost of differing identifiers, such as user or host names. */
    private static final int COST_NAME = 3;

    /** The base cost of words that only one template has. */
    private static final int COST_OPTIONAL = 4;

    /** The cost of replacing an ordinary literal word. */
    private static final int COST_WORD = 8;

    private static final int COST_PROHIBITIVE = 1_000;

    /** The token count from which true and false are mere flag values. In a shorter message they distinguish events. */
    private static final int RECORD_TOKENS_MIN = 16;

    /**
     * With at least this many common words, an additional key=value pair counts as an optional field. With fewer, it
     * suggests a different statement.
     */
    private static final int LONG_RECORD_WORDS_MIN = 10;

    private final LogPattern existing;
    private final LogPattern other;

    /** The words that other patterns have shown to be values. */
    private final PatternVariableHints hints;

    private final List<Hunk> hunks = new ArrayList<>();
    private int commonWords;
    private int totalCost;
    private boolean isLongRecord;

    private TemplateDiff(LogPattern existing, LogPattern other, PatternVariableHints hints) {
        this.existing = existing;
        this.other = other;
        this.hints = hints;
    }

    static TemplateDiff of(LogPattern existing, LogPattern other, PatternVariableHints hints) {
        int[] left = existing.tokens();
        int[] right = other.tokens();
        TemplateDiff diff = new TemplateDiff(existing, other, hints);
        // First try to match the existing template like a glob, in which a variable can span several tokens. The result
        // is null if that fails.
        int[] starts = WildcardSpans.of(left, right, right.length);
        diff.collectAndScoreHunks(
                starts != null ? alignBySpans(left, starts) : align(left, left.length, right, right.length));
        int queryStart = existing.roles().queryStart();
        int otherQueryStart = other.roles().queryStart();
        // Both templates end in SQL. Align only the text before it, so that the queries form a single hunk.
        if (!diff.justifiesMergeAlone() && queryStart < left.length && otherQueryStart < right.length) {
            diff = new TemplateDiff(existing, other, hints);
            diff.collectAndScoreHunks(align(left, queryStart, right, otherQueryStart));
        }
        return diff;
    }

    /**
     * Builds the alignment for a template that already matches the other one. Variables stay unaligned (-1).
     *
     * @param starts each left token's start index in the other template
     */
    private static int[] alignBySpans(int[] left, int[] starts) {
        int[] alignment = new int[left.length];
        Arrays.setAll(alignment, i -> isVariableOrWildcard(left[i]) ? -1 : starts[i]);
        return alignment;
    }

    /**
     * Computes a weighted longest common subsequence of the constants. Returns each left token's index in
     * {@code right}, or -1.
     */
    private static int[] align(int[] left, int end, int[] right, int otherEnd) {
        if (end > 0
                && otherEnd > 0
                && LogMessageTokens.isPunctuationOrKeyword(left[end - 1])
                && left[end - 1] == right[otherEnd - 1]) {
            // The last bracket must not pair with an inner one.
            int[] alignment = align(left, end - 1, right, otherEnd - 1);
            alignment[end - 1] = otherEnd - 1;
            return alignment;
        }
        int width = otherEnd + 1;
        short[] weights = new short[(end + 1) * width];
        for (int i = end - 1; i >= 0; i--) {
            for (int j = otherEnd - 1, cell = i * width + j; j >= 0; j--, cell--) {
                int skipping = Math.max(weights[cell + 1], weights[cell + width]);
                weights[cell] =
                        (short) Math.max(skipping, weights[cell + width + 1] + alignmentScore(left[i], right[j]));
            }
        }
        int[] alignment = new int[left.length];
        Arrays.fill(alignment, -1);
        for (int i = 0, j = 0; i < end && j < otherEnd; ) {
            int cell = i * width + j;
            if (weights[cell] == weights[cell + width + 1] + alignmentScore(left[i], right[j])) {
                alignment[i] = isSameConstant(left[i], right[j]) ? j : -1;
                i++;
                j++;
            } else if (weights[cell] == weights[cell + width]) {
                i++;
            } else {
                j++;
            }
        }
        return alignment;
    }

    /**
     * The alignment score of a token pair: equal words rank above equal punctuation, and both above a substituted word
     * or variable.
     */
    private static int alignmentScore(int left, int right) {
        if (isSameConstant(left, right)) {
            return LogMessageTokens.isWord(left) ? 4 : 3;
        }
        return LogMessageTokens.isPunctuationOrKeyword(left) || LogMessageTokens.isPunctuationOrKeyword(right) ? 0 : 1;
    }

    /**
     * Collects the hunks between the aligned tokens, and computes {@link #commonWords} and {@link #totalCost}.
     *
     * @param alignment each existing token's index in the other template, or -1
     */
    private void collectAndScoreHunks(int[] alignment) {
        int commonValueWords = 0;
        for (int i = 0, from = 0, otherFrom = 0; i <= alignment.length; i++) {
            int alignedIndex = i == alignment.length ? other.tokens().length : alignment[i];
            if (alignedIndex >= 0) {
                if (!Arrays.equals(existing.tokens(), from, i, other.tokens(), otherFrom, alignedIndex)) {
                    hunks.add(new Hunk(new Side(existing, from, i), new Side(other, otherFrom, alignedIndex)));
                }
                commonWords += (int) (existing.roles().statementWords() >>> i & 1);
                commonValueWords +=
                        (int) ((existing.roles().values() & existing.roles().words()) >>> i & 1);
                from = i + 1;
                otherFrom = alignedIndex + 1;
            }
        }
        isLongRecord = commonWords >= LONG_RECORD_WORDS_MIN;
        commonWords += commonValueWords / VALUE_WORDS_PER_COMMON_WORD;
        totalCost = COST_VALUE;
        for (Hunk hunk : hunks) {
            int cost = hunkCost(hunk.existing(), hunk.other());
            // Cheap hunks count only by their maximum, so any number of values can differ. Costs from COST_NAME up
            // accumulate.
            totalCost = Math.max(totalCost, cost)
                    + (Math.min(totalCost, cost) >= COST_NAME ? Math.min(totalCost, cost) : 0);
        }
    }

    private int hunkCost(Side left, Side right) {
        // Fixed tokens, such as exception classes and routes, identify the event and must never differ.
        if (left.intersect(existing.roles().fixed()) != 0
                || right.intersect(other.roles().fixed()) != 0
                || areDifferentOutcomes(left, right)) {
            return COST_PROHIBITIVE;
        }
        if (left.isInValue() && right.isInValue()) {
            // Until a position has been seen to vary, the common words must outweigh a sentence there.
            return left.containsLearnedWildcard() || right.containsLearnedWildcard()
                    ? COST_VALUE
                    : Math.max(COST_VALUE, left.sentenceWordCount() + right.sentenceWordCount());
        }
        int cost = Math.max(substitutionCost(left, right), substitutionCost(right, left));
        if (isTrailingSql(left) && isTrailingSql(right)) {
            return Math.min(
                    cost,
                    isLearnedWildcard(left) || isLearnedWildcard(right)
                            ? COST_WORD_FOR_VARIABLE
                            : costRequiringThirdTemplate());
        }
        boolean addsKey = differInKeys(left, right)
                && !isLongRecord
                && !isWildcardBeyondSingleValue(left)
                && !isWildcardBeyondSingleValue(right);
        return addsKey ? Math.max(cost, costRequiringThirdTemplate()) : cost;
    }

    /** A cost that fails {@link #justifiesMergeAlone} but still passes {@link #justifiesMergeWithThirdTemplate}. */
    private int costRequiringThirdTemplate() {
        return commonWords + 1;
    }

    /** Whether the sides have different numbers of key=value pairs, and at least one has literal text. */
    private static boolean differInKeys(Side left, Side right) {
        return left.count('=') != right.count('=') && (left.statementWords() | right.statementWords()) != 0;
    }

    /** Whether the side is a learned wildcard that covers more than the value of one key. */
    private static boolean isWildcardBeyondSingleValue(Side side) {
        return isLearnedWildcard(side) && (side.length() > 1 || side.precedingToken() != '=');
    }

    /** Whether the two sides report different outcomes, even in a value position. */
    private static boolean areDifferentOutcomes(Side left, Side right) {
        boolean areWords =
                left.length() == 1 && right.length() == 1 && left.variableCount() + right.variableCount() == 0;
        return addsFailure(left, right)
                || addsFailure(right, left)
                || (areWords
                        && left.isShortPhraseStartingWith(WordClass.FAILURE)
                                != right.isShortPhraseStartingWith(WordClass.FAILURE))
                || (left.isShortPhraseStartingWith(WordClass.OPPOSITE)
                        && right.isShortPhraseStartingWith(WordClass.OPPOSITE)
                        && !isLiteralInLongMessage(left));
    }

    /** Whether only this one of the messages reports a failure, as with a further "(failed)" or error=7. */
    private static boolean addsFailure(Side side, Side counterpart) {
        if (counterpart.containsLearnedWildcard()
                || counterpart.intersect(counterpart.pattern().roles().words()) != 0) {
            return false;
        }
        return Arrays.stream(side.pattern().tokens(), side.from(), side.to()).anyMatch(WordClass.FAILURE::contains);
    }

    private static boolean isLiteralInLongMessage(Side side) {
        return side.isShortPhraseStartingWith(WordClass.LITERAL)
                && side.pattern().tokens().length >= RECORD_TOKENS_MIN;
    }

    private static boolean isLearnedWildcard(Side side) {
        return side.isAllVariables() && side.containsLearnedWildcard();
    }

    /** Whether the side ends its template in SQL, and includes no literal word from before the SQL. */
    private static boolean isTrailingSql(Side side) {
        return side.pattern().roles().queryStart() < side.to()
                && (side.statementWords() & range(0, side.pattern().roles().queryStart())) == 0
                && side.to() == side.pattern().tokens().length;
    }

    /** The cost of treating one side as a value that replaces the opposite side. */
    private int substitutionCost(Side side, Side counterpart) {
        TokenRoles roles = side.pattern().roles();
        // Collect the literal words that are neither identifiers nor known as values from other patterns.
        long literalWords = side.statementWords() & ~roles.names();
        for (long rest = literalWords & ~roles.events(); rest != 0; rest &= rest - 1) {
            int position = Long.numberOfTrailingZeros(rest);
            literalWords &= hints.isValue(side.pattern().tokens()[position]) ? ~(1L << position) : -1;
        }
        // A word that describes the event, such as a verb, can only fill a learned wildcard.
        if ((literalWords & roles.events()) != 0) {
            return side.length() == 1 && isLearnedWildcard(counterpart) ? COST_WORD_FOR_VARIABLE : COST_PROHIBITIVE;
        }
        boolean replacesVariable = counterpart.variableCount() > side.variableCount();
        if (literalWords != 0) {
            // The opposite side has a variable for each literal word. That costs more at the start of the message.
            if (bitCount(literalWords) <= counterpart.variableCount() - side.variableCount()
                    && counterpart.statementWords() == 0) {
                return side.from() == 0 ? COST_NAME : COST_WORD_FOR_VARIABLE;
            }
            // A single word may be replaced by other words, unless it is the statement's first word.
            boolean isSubstitution = bitCount(literalWords) == 1
                    && counterpart.intersect(counterpart.pattern().roles().words()) != 0;
            return isSubstitution && literalWords != Long.lowestOneBit(roles.statementWords())
                    ? COST_WORD
                    : COST_PROHIBITIVE;
        }
        // The tokens exist in only one template, so they would be an optional part.
        if (counterpart.length() == 0 && !side.isAllVariables()) {
            return side.statementWords() == 0 ? COST_NAME : COST_OPTIONAL + bitCount(side.statementWords());
        }
        if (side.statementWords() == 0) {
            return counterpart.length() == 0 && !side.containsLearnedWildcard() ? COST_WORD_FOR_VARIABLE : COST_VALUE;
        }
        // Only identifiers and known values remain. They are cheap if anything else suggests a variable here.
        return replacesVariable || counterpart.containsLearnedWildcard() || side.isLikelyValue()
                ? COST_WORD_FOR_VARIABLE
                : COST_NAME + bitCount(side.statementWords()) - 1;
    }

    LogPattern existing() {
        return existing;
    }

    /** Whether these two templates alone are enough evidence to merge. */
    boolean justifiesMergeAlone() {
        return totalCost <= commonWords;
    }

    /** Whether a merge is justified once a third template differs at the same positions. */
    boolean justifiesMergeWithThirdTemplate() {
        return totalCost <= 2 * commonWords;
    }

    /** Returns a bit mask of the hunks' start positions in the other template. */
    long hunkPositions() {
        long hunkPositions = 0;
        for (Hunk hunk : hunks) {
            hunkPositions |= 1L << hunk.other().from();
        }
        return hunkPositions;
    }

    /** Whether the existing template already has variables at every difference, so it need not change. */
    boolean isCoveredByExistingTemplate() {
        // A hunk past the token limit is ignored, because the template cannot grow.
        return hunks.stream()
                .allMatch(hunk ->
                        hunk.existing().isAllVariables() || hunk.existing().from() == LogMessageTokens.COUNT_MAX);
    }

    /** Gives a pattern the common tokens, with a variable for each hunk. */
    void applyMergeAndLearnValues(LogPattern target) {
        String[] otherTexts = TokenizedTemplate.split(other.tokenizedTemplate());
        List<String> tokenTexts = new ArrayList<>(List.of(TokenizedTemplate.split(existing.tokenizedTemplate())));
        List<Integer> tokens =
                new ArrayList<>(Arrays.stream(existing.tokens()).boxed().toList());
        // Go backwards, so that edits do not shift the positions of the remaining hunks.
        for (Hunk hunk : hunks.reversed()) {
            Side side = hunk.existing();
            int otherFrom = hunk.other().from();
            // Sides of equal length without punctuation are generalized token by token. Any other hunk collapses to a
            // wildcard.
            if (side.length() == hunk.other().length()
                    && !hasPunctuationOrKeyword(side)
                    && !hasPunctuationOrKeyword(hunk.other())) {
                for (int i = side.from(); i < side.to(); i++) {
                    if (existing.tokens()[i] != other.tokens()[otherFrom + i - side.from()]) {
                        hints.learnValues(target, existing.tokens(), 1L << i);
                        hints.learnValues(target, other.tokens(), 1L << (otherFrom + i - side.from()));
                        tokens.set(i, ANY);
                        tokenTexts.set(i, placeholderFor(tokenTexts.get(i)));
                    }
                }
                continue;
            }
            String tokenText = placeholderFor(side.length() > 0 ? tokenTexts.get(side.from()) : otherTexts[otherFrom]);
            tokens.subList(side.from(), side.to()).clear();
            tokenTexts.subList(side.from(), side.to()).clear();
            tokens.add(side.from(), ANY);
            tokenTexts.add(side.from(), tokenText);
            if (side.precedingToken() == '='
                    && (differInKeys(side, hunk.other())
                            || isWildcardBeyondSingleValue(side)
                            || isWildcardBeyondSingleValue(hunk.other()))) {
                // The first wildcard is the key's value; a second one stands for the optional key=value pairs after it.
                tokens.add(side.from() + 1, ANY);
                tokenTexts.add(side.from() + 1, placeholderFor(" "));
            }
        }
        int count = Math.min(tokens.size(), LogMessageTokens.COUNT_MAX);
        // The template exceeds the token limit, so a final wildcard stands for the rest.
        if (count < tokens.size()) {
            tokens.set(count - 1, ANY);
            tokenTexts.set(count - 1, placeholderFor(tokenTexts.get(count - 1)));
        }
        target.replaceTemplate(
                tokens.stream().limit(count).mapToInt(token -> token).toArray(),
                TokenizedTemplate.join(tokenTexts.subList(0, count).toArray(String[]::new)));
    }

    private static boolean hasPunctuationOrKeyword(Side side) {
        return Arrays.stream(side.pattern().tokens(), side.from(), side.to())
                .anyMatch(LogMessageTokens::isPunctuationOrKeyword);
    }

    private static String placeholderFor(String tokenText) {
        return (tokenText.startsWith(" ") ? " " : "") + LogMessageTokens.PLACEHOLDER;
    }
}
