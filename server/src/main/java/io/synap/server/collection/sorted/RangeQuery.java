package io.synap.server.collection.sorted;

import io.synap.engine.kv.Items;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.resp.DoubleText;
import io.synap.server.collection.Arguments;
import io.synap.server.collection.ItemFormat;
import io.synap.server.collection.Ranges;
import io.synap.server.collection.Request;
import org.jspecify.annotations.Nullable;

/** The arguments of a command on a range of a sorted set, and the ranks that they select. Confined to its owner, which reuses it. */
final class RangeQuery {
    /** What the ends of a range are. */
    enum Unit {
        RANK,
        SCORE,
        MEMBER
    }

    private Unit unit = Unit.RANK;
    private boolean reversed;
    private boolean withScores;
    private long offset;

    /** Negative for none. */
    private long limit;

    // The arguments with the ends.
    private int lower;
    private int upper;

    private double lowerScore;
    private double upperScore;

    private long first;
    private long count;

    /** Reads the two ends, from an argument on. */
    void parseEnds(Request request, int at, Unit ends) {
        begin(ends, false);
        readEnds(request, at);
    }

    /**
     * Reads the two ends and the options after them.
     *
     * @param ends null if options choose the unit and the direction
     */
    void parse(Request request, int at, @Nullable Unit ends, boolean backwards, boolean stores) {
        begin(ends == null ? Unit.RANK : ends, backwards);
        for (int i = at + 2; i < request.count(); i++) {
            if (!stores && request.is(i, "WITHSCORES")) {
                withScores = true;
            } else if (request.is(i, "LIMIT") && i + 2 < request.count()) {
                offset = request.integer(++i);
                limit = request.integer(++i);
            } else if (ends == null && !reversed && request.is(i, "REV")) {
                reversed = true;
            } else if (ends == null && unit == Unit.RANK) {
                unit = Arguments.isFirstOf(request, i, "BYSCORE", "BYLEX") ? Unit.SCORE : Unit.MEMBER;
            } else {
                throw Arguments.syntax();
            }
        }
        if (limit != -1 && unit == Unit.RANK) {
            throw Arguments.error("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
        }
        if (withScores && unit == Unit.MEMBER) {
            throw Arguments.error("syntax error, WITHSCORES not supported in combination with BYLEX");
        }
        readEnds(request, at);
    }

    private void begin(Unit ends, boolean backwards) {
        unit = ends;
        reversed = backwards;
        withScores = false;
        offset = 0;
        limit = -1;
    }

    private void readEnds(Request request, int at) {
        boolean swapped = reversed && unit != Unit.RANK;
        lower = swapped ? at + 1 : at;
        upper = swapped ? at : at + 1;
        switch (unit) {
            case RANK -> {
                // Ranks have no LIMIT, so its fields hold the two indexes.
                offset = request.integer(lower);
                limit = request.integer(upper);
            }
            case SCORE -> {
                lowerScore = score(request, lower);
                upperScore = score(request, upper);
            }
            case MEMBER -> {
                checkMember(request, lower);
                checkMember(request, upper);
            }
        }
    }

    private static double score(Request request, int end) {
        int skipped = mark(request, end) == '(' ? 1 : 0;
        double score = DoubleText.parseLeniently(request.address(end) + skipped, request.length(end) - skipped);
        if (Double.isNaN(score)) {
            throw Arguments.error("min or max is not a float");
        }
        return score;
    }

    private static void checkMember(Request request, int end) {
        if (mark(request, end) != '(' && mark(request, end) != '[' && !request.is(end, "-") && !request.is(end, "+")) {
            throw Arguments.error("min or max not valid string range item");
        }
    }

    private static int mark(Request request, int end) {
        return request.length(end) == 0 ? 0 : Memory.getByte(request.address(end));
    }

    /** Finds the ranks, in logarithmic time. */
    void select(Request request, Items items) {
        if (unit == Unit.RANK) {
            count = Ranges.count(offset, limit, items.size());
            long skipped = Ranges.first(offset, items.size());
            first = reversed ? items.size() - skipped - count : skipped;
            return;
        }
        long from = countUpTo(request, items, lower, lowerScore, mark(request, lower) == '(');
        long to = countUpTo(request, items, upper, upperScore, mark(request, upper) != '(');
        long rest = offset < 0 || offset >= to - from ? 0 : to - from - offset;
        count = limit < 0 ? rest : Math.min(rest, limit);
        first = reversed ? to - offset - count : from + offset;
    }

    private long countUpTo(Request request, Items items, int end, double score, boolean orEqual) {
        if (unit == Unit.SCORE) {
            return items.countBelow(score, orEqual);
        }
        return switch (mark(request, end)) {
            case '-' -> 0;
            case '+' -> items.size();
            default -> items.countBefore(request.address(end) + 1, request.length(end) - 1, orEqual);
        };
    }

    /** The lowest rank that is selected, if there is one. */
    long first() {
        return first;
    }

    long count() {
        return count;
    }

    /** Replies with the selected members. */
    void reply(Request request, Items items) {
        ItemFormat format = SortedSetCommands.beginList(request.reply(), count, withScores);
        Ranges.reply(request, items, reversed ? first + count - 1 : first, count, reversed, format);
    }
}
