package io.synap.logs.mining.pattern;

import static io.synap.logs.mining.pattern.LogMessageTokens.ANY;
import static io.synap.logs.mining.pattern.LogMessageTokens.isSameConstant;
import static io.synap.logs.mining.pattern.LogMessageTokens.isVariable;
import static io.synap.logs.mining.pattern.WildcardSpans.range;
import static java.lang.Long.bitCount;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The difference between two templates of any lengths, as the hunks between their common tokens. The less a hunk looks like a value,
 * the more common words are needed to conclude that both come from one log statement. Confined to the miner's thread.
 */
final class TemplateDiff {
    /** A range of the tokens of a pattern. */
    private record Side(LogPattern pattern, int from, int to) {
        int length() {
            return to - from;
        }

        long within(long positions) {
            return positions & range(from, to);
        }

        long text() {
            return within(pattern.roles().text());
        }

        int count(int token) {
            int count = 0;
            for (int i = from; i < to; i++) {
                count += pattern.tokens()[i] == token ? 1 : 0;
            }
            return count;
        }

        int variables() {
            return count(LogMessageTokens.VARIABLE) + count(ANY);
        }

        int before() {
            return from == 0 ? ' ' : pattern.tokens()[from - 1];
        }

        boolean isInValue() {
            return within(~pattern.roles().values()) == 0;
        }

        boolean isLikelyValue() {
            return length() == 1 && LogMessageTokens.isValue(pattern.tokens()[from]);
        }

        boolean isWildcard() {
            return length() > 0 && variables() == length();
        }

        boolean wasSeenToVary() {
            return within(pattern.wildcards()) != 0;
        }

        /** Only a few tokens count, because a longer text can start with any word. */
        boolean startsWith(WordClass words) {
            return length() > 0 && length() <= 3 && words.has(pattern.tokens()[from]);
        }
    }

    private record Hunk(Side known, Side other) {}

    // The common words that a hunk needs, by what it has.
    private static final int VALUE = 1;
    private static final int WORD_FOR_VARIABLE = 2;
    private static final int NAME = 3;
    private static final int OPTIONAL = 4;
    private static final int WORD = 8;
    private static final int NEVER = 1_000;

    /** In a shorter message, true and false are its subject. */
    private static final int RECORD_TOKENS_MIN = 16;

    /** With fewer common words, another key suggests another statement. */
    private static final int LONG_RECORD_WORDS_MIN = 10;

    private final LogPattern known;
    private final LogPattern other;
    private final PatternVariableHints hints;
    private final List<Hunk> hunks = new ArrayList<>();
    private int common;
    private int needed;
    private boolean isLongRecord;

    private TemplateDiff(LogPattern known, LogPattern other, PatternVariableHints hints) {
        this.known = known;
        this.other = other;
        this.hints = hints;
    }

    static TemplateDiff of(LogPattern known, LogPattern other, PatternVariableHints hints) {
        int[] one = known.tokens();
        int[] two = other.tokens();
        TemplateDiff diff = new TemplateDiff(known, other, hints);
        int[] starts = WildcardSpans.of(one, two, two.length);
        diff.judge(starts != null ? partnersBySpans(one, starts) : partners(one, one.length, two, two.length));
        int end = known.roles().queryStart();
        int otherEnd = other.roles().queryStart();
        if (!diff.isCertain() && end < one.length && otherEnd < two.length) {
            diff = new TemplateDiff(known, other, hints);
            diff.judge(partners(one, end, two, otherEnd));
        }
        return diff;
    }

    private static int[] partnersBySpans(int[] one, int[] starts) {
        int[] partners = new int[one.length];
        Arrays.setAll(partners, i -> isVariable(one[i]) ? -1 : starts[i]);
        return partners;
    }

    /** For each token, its index in the heaviest common subsequence of the constants of both; else -1. */
    private static int[] partners(int[] one, int end, int[] two, int otherEnd) {
        if (end > 0 && otherEnd > 0 && LogMessageTokens.isMark(one[end - 1]) && one[end - 1] == two[otherEnd - 1]) {
            // The last bracket must not pair with an inner one.
            int[] partners = partners(one, end - 1, two, otherEnd - 1);
            partners[end - 1] = otherEnd - 1;
            return partners;
        }
        int width = otherEnd + 1;
        short[] weights = new short[(end + 1) * width];
        for (int i = end - 1; i >= 0; i--) {
            for (int j = otherEnd - 1, at = i * width + j; j >= 0; j--, at--) {
                int skipping = Math.max(weights[at + 1], weights[at + width]);
                weights[at] = (short) Math.max(skipping, weights[at + width + 1] + weight(one[i], two[j]));
            }
        }
        int[] partners = new int[one.length];
        Arrays.fill(partners, -1);
        for (int i = 0, j = 0; i < end && j < otherEnd; ) {
            int at = i * width + j;
            if (weights[at] == weights[at + width + 1] + weight(one[i], two[j])) {
                partners[i] = isSameConstant(one[i], two[j]) ? j : -1;
                i++;
                j++;
            } else if (weights[at] == weights[at + width]) {
                i++;
            } else {
                j++;
            }
        }
        return partners;
    }

    private static int weight(int one, int other) {
        if (isSameConstant(one, other)) {
            return LogMessageTokens.isWord(one) ? 4 : 3;
        }
        return LogMessageTokens.isMark(one) || LogMessageTokens.isMark(other) ? 0 : 1;
    }

    private void judge(int[] partners) {
        int values = 0;
        for (int i = 0, from = 0, otherFrom = 0; i <= partners.length; i++) {
            int partner = i == partners.length ? other.tokens().length : partners[i];
            if (partner >= 0) {
                if (!Arrays.equals(known.tokens(), from, i, other.tokens(), otherFrom, partner)) {
                    hunks.add(new Hunk(new Side(known, from, i), new Side(other, otherFrom, partner)));
                }
                common += (int) (known.roles().text() >>> i & 1);
                values += (int) ((known.roles().values() & known.roles().words()) >>> i & 1);
                from = i + 1;
                otherFrom = partner + 1;
            }
        }
        isLongRecord = common >= LONG_RECORD_WORDS_MIN;
        common += values / 3;
        needed = VALUE;
        for (Hunk hunk : hunks) {
            int own = needs(hunk.known(), hunk.other());
            // Any number of values can differ, but doubts add up.
            needed = Math.max(needed, own) + (Math.min(needed, own) >= NAME ? Math.min(needed, own) : 0);
        }
    }

    private int needs(Side one, Side two) {
        if (one.within(known.roles().fixed()) != 0 || two.within(other.roles().fixed()) != 0 || areOutcomes(one, two)) {
            return NEVER;
        }
        if (one.isInValue() && two.isInValue()) {
            return VALUE;
        }
        int needs = Math.max(needsFor(one, two), needsFor(two, one));
        if (isQuery(one) && isQuery(two)) {
            return Math.min(needs, isSettled(one) || isSettled(two) ? WORD_FOR_VARIABLE : withThirdTemplate());
        }
        boolean addsKey = differInKeys(one, two) && !isLongRecord && !takesKeys(one) && !takesKeys(two);
        return addsKey ? Math.max(needs, withThirdTemplate()) : needs;
    }

    /** Too many for {@link #isCertain}, but not for {@link #isLikely}. */
    private int withThirdTemplate() {
        return common + 1;
    }

    private static boolean differInKeys(Side one, Side two) {
        return one.count('=') != two.count('=') && (one.text() | two.text()) != 0;
    }

    /** Whether it has a variable beside the value of a key. */
    private static boolean takesKeys(Side side) {
        return isSettled(side) && (side.length() > 1 || side.before() != '=');
    }

    /** Whether they say that different things have happened, even in the place of a value. */
    private static boolean areOutcomes(Side one, Side two) {
        boolean areWords = one.length() == 1 && two.length() == 1 && one.variables() + two.variables() == 0;
        return addsFailure(one, two)
                || addsFailure(two, one)
                || (areWords && one.startsWith(WordClass.FAILURE) != two.startsWith(WordClass.FAILURE))
                || (one.startsWith(WordClass.OPPOSITE) && two.startsWith(WordClass.OPPOSITE) && !isFlagOfRecord(one));
    }

    /** Whether only this one of the messages reports a failure, as with a further "(failed)" or error=7. */
    private static boolean addsFailure(Side side, Side opposite) {
        if (opposite.wasSeenToVary()
                || opposite.within(opposite.pattern().roles().words()) != 0) {
            return false;
        }
        return Arrays.stream(side.pattern().tokens(), side.from(), side.to()).anyMatch(WordClass.FAILURE::has);
    }

    private static boolean isFlagOfRecord(Side side) {
        return side.startsWith(WordClass.LITERAL) && side.pattern().tokens().length >= RECORD_TOKENS_MIN;
    }

    private static boolean isSettled(Side side) {
        return side.isWildcard() && side.wasSeenToVary();
    }

    private static boolean isQuery(Side side) {
        return side.pattern().roles().queryStart() < side.to()
                && (side.text() & range(0, side.pattern().roles().queryStart())) == 0
                && side.to() == side.pattern().tokens().length;
    }

    /** The common words that are needed to take one side as a value in the place of the other one. */
    private int needsFor(Side side, Side opposite) {
        TokenRoles roles = side.pattern().roles();
        long plain = side.text() & ~roles.names();
        for (long rest = plain & ~roles.events(); rest != 0; rest &= rest - 1) {
            int position = Long.numberOfTrailingZeros(rest);
            plain &= hints.isValue(side.pattern().tokens()[position]) ? ~(1L << position) : -1;
        }
        if ((plain & roles.events()) != 0) {
            return side.length() == 1 && isSettled(opposite) ? WORD_FOR_VARIABLE : NEVER;
        }
        boolean replacesVariable = opposite.variables() > side.variables();
        if (plain != 0) {
            if (bitCount(plain) <= opposite.variables() - side.variables() && opposite.text() == 0) {
                return side.from() == 0 ? NAME : WORD_FOR_VARIABLE;
            }
            boolean isSubstitution = bitCount(plain) == 1
                    && opposite.within(opposite.pattern().roles().words()) != 0;
            return isSubstitution && plain != Long.lowestOneBit(roles.text()) ? WORD : NEVER;
        }
        if (opposite.length() == 0 && !side.isWildcard()) {
            return side.text() == 0 ? NAME : OPTIONAL + bitCount(side.text());
        }
        if (side.text() == 0) {
            return opposite.length() == 0 && !side.wasSeenToVary() ? WORD_FOR_VARIABLE : VALUE;
        }
        return replacesVariable || opposite.wasSeenToVary() || side.isLikelyValue()
                ? WORD_FOR_VARIABLE
                : NAME + bitCount(side.text()) - 1;
    }

    LogPattern known() {
        return known;
    }

    /** Whether these two templates suffice to merge them. */
    boolean isCertain() {
        return needed <= common;
    }

    /** Whether a third template that differs at the same places suffices. */
    boolean isLikely() {
        return needed <= 2 * common;
    }

    /** Where the hunks start in the other template, as bits. */
    long places() {
        long places = 0;
        for (Hunk hunk : hunks) {
            places |= 1L << hunk.other().from();
        }
        return places;
    }

    /** Whether the known template has only variables where they differ, so that it need not change. */
    boolean isCovered() {
        return hunks.stream()
                .allMatch(hunk -> hunk.known().isWildcard() || hunk.known().from() == LogMessageTokens.COUNT_MAX);
    }

    /** Gives a pattern the common tokens, with a variable for each hunk. */
    void applyTo(LogPattern target) {
        String[] otherPieces = TokenizedTemplate.split(other.pieces());
        List<String> pieces = new ArrayList<>(List.of(TokenizedTemplate.split(known.pieces())));
        List<Integer> tokens =
                new ArrayList<>(Arrays.stream(known.tokens()).boxed().toList());
        for (Hunk hunk : hunks.reversed()) {
            Side side = hunk.known();
            int otherFrom = hunk.other().from();
            if (side.length() == hunk.other().length() && !hasMark(side) && !hasMark(hunk.other())) {
                for (int i = side.from(); i < side.to(); i++) {
                    if (known.tokens()[i] != other.tokens()[otherFrom + i - side.from()]) {
                        hints.learnValues(target, known.tokens(), 1L << i);
                        hints.learnValues(target, other.tokens(), 1L << (otherFrom + i - side.from()));
                        tokens.set(i, ANY);
                        pieces.set(i, placeholderFor(pieces.get(i)));
                    }
                }
                continue;
            }
            String piece = placeholderFor(side.length() > 0 ? pieces.get(side.from()) : otherPieces[otherFrom]);
            tokens.subList(side.from(), side.to()).clear();
            pieces.subList(side.from(), side.to()).clear();
            tokens.add(side.from(), ANY);
            pieces.add(side.from(), piece);
            if (side.before() == '='
                    && (differInKeys(side, hunk.other()) || takesKeys(side) || takesKeys(hunk.other()))) {
                tokens.add(side.from() + 1, ANY);
                pieces.add(side.from() + 1, placeholderFor(" "));
            }
        }
        int count = Math.min(tokens.size(), LogMessageTokens.COUNT_MAX);
        if (count < tokens.size()) {
            tokens.set(count - 1, ANY);
            pieces.set(count - 1, placeholderFor(pieces.get(count - 1)));
        }
        target.reshape(
                tokens.stream().limit(count).mapToInt(each -> each).toArray(),
                TokenizedTemplate.join(pieces.subList(0, count).toArray(String[]::new)));
    }

    private static boolean hasMark(Side side) {
        return Arrays.stream(side.pattern().tokens(), side.from(), side.to()).anyMatch(LogMessageTokens::isMark);
    }

    private static String placeholderFor(String piece) {
        return (piece.startsWith(" ") ? " " : "") + LogMessageTokens.PLACEHOLDER;
    }
}
