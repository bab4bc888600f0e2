package io.synap.server.data.collection.sorted;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.server.data.collection.CollectionArgumentParser;
import io.synap.server.data.collection.CollectionItemWriter;
import io.synap.server.data.collection.RangeReplyWriter;
import io.synap.server.transport.resp.RespCommandContext;
import org.jspecify.annotations.Nullable;

/** The arguments of a command on a range of a sorted set, and the ranks that they select. Confined to its owner, which reuses it. */
final class SortedSetRangeQuery {
    /** The type of a range's bounds. */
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
    void parseEnds(RespCommandContext request, int at, Unit ends) {
        begin(ends, false);
        readEnds(request, at);
    }

    /**
     * Reads the two ends and the options after them.
     *
     * @param ends null if options choose the unit and the direction
     */
    void parse(RespCommandContext request, int at, @Nullable Unit ends, boolean backwards, boolean stores) {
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
                unit = CollectionArgumentParser.isFirstOf(request, i, "BYSCORE", "BYLEX") ? Unit.SCORE : Unit.MEMBER;
            } else {
                throw CollectionArgumentParser.syntax();
            }
        }
        if (limit != -1 && unit == Unit.RANK) {
            throw CollectionArgumentParser.error(
                    "syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
        }
        if (withScores && unit == Unit.MEMBER) {
            throw CollectionArgumentParser.error("syntax error, WITHSCORES not supported in combination with BYLEX");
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

    private void readEnds(RespCommandContext request, int at) {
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

    private static double score(RespCommandContext request, int end) {
        int skipped = mark(request, end) == '(' ? 1 : 0;
        double score = DoubleTextCodec.parseLeniently(request.address(end) + skipped, request.length(end) - skipped);
        if (Double.isNaN(score)) {
            throw CollectionArgumentParser.error("min or max is not a float");
        }
        return score;
    }

    private static void checkMember(RespCommandContext request, int end) {
        if (mark(request, end) != '(' && mark(request, end) != '[' && !request.is(end, "-") && !request.is(end, "+")) {
            throw CollectionArgumentParser.error("min or max not valid string range item");
        }
    }

    private static int mark(RespCommandContext request, int end) {
        return request.length(end) == 0 ? 0 : RawMemory.getByte(request.address(end));
    }

    /** Finds the ranks, in logarithmic time. */
    void select(RespCommandContext request, CollectionCursor items) {
        if (unit == Unit.RANK) {
            count = RangeReplyWriter.count(offset, limit, items.size());
            long skipped = RangeReplyWriter.first(offset, items.size());
            first = reversed ? items.size() - skipped - count : skipped;
            return;
        }
        long from = countUpTo(request, items, lower, lowerScore, mark(request, lower) == '(');
        long to = countUpTo(request, items, upper, upperScore, mark(request, upper) != '(');
        long rest = offset < 0 || offset >= to - from ? 0 : to - from - offset;
        count = limit < 0 ? rest : Math.min(rest, limit);
        first = reversed ? to - offset - count : from + offset;
    }

    private long countUpTo(RespCommandContext request, CollectionCursor items, int end, double score, boolean orEqual) {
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
    void reply(RespCommandContext request, CollectionCursor items) {
        CollectionItemWriter format = RespSortedSetCommands.beginList(request.reply(), count, withScores);
        RangeReplyWriter.reply(request, items, reversed ? first + count - 1 : first, count, reversed, format);
    }
}
