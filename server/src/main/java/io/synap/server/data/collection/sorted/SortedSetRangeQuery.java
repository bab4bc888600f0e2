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
    /** The type of a range's bounds: indexes, scores (BYSCORE) or member strings (BYLEX). */
    enum Unit {
        RANK,
        SCORE,
        MEMBER
    }

    private Unit unit = Unit.RANK;
    private boolean reversed;
    private boolean withScores;
    private long offset;

    /** The count of LIMIT; negative for no limit. */
    private long limit;

    // The argument indexes of the two bounds.
    private int lowerArgument;
    private int upperArgument;

    private double lowerScore;
    private double upperScore;

    private long first;
    private long count;

    /** Parses the two bounds, starting at an argument index. */
    void parseBounds(RespCommandContext request, int index, Unit boundUnit) {
        reset(boundUnit, /* backwards= */ false);
        readBounds(request, index);
    }

    /**
     * Parses the two bounds and the options after them.
     *
     * @param index the argument index of the first bound
     * @param boundUnit null if options choose the unit and the direction
     * @param isStore true for ZRANGESTORE, which does not accept WITHSCORES
     */
    void parse(RespCommandContext request, int index, @Nullable Unit boundUnit, boolean backwards, boolean isStore) {
        reset(boundUnit == null ? Unit.RANK : boundUnit, backwards);
        for (int i = index + 2; i < request.count(); i++) {
            if (!isStore && request.is(i, "WITHSCORES")) {
                withScores = true;
            } else if (request.is(i, "LIMIT") && i + 2 < request.count()) {
                offset = request.integer(++i);
                limit = request.integer(++i);
            } else if (boundUnit == null && !reversed && request.is(i, "REV")) {
                reversed = true;
            } else if (boundUnit == null && unit == Unit.RANK) {
                unit = CollectionArgumentParser.isFirstOf(request, i, "BYSCORE", "BYLEX") ? Unit.SCORE : Unit.MEMBER;
            } else {
                throw CollectionArgumentParser.syntaxError();
            }
        }
        if (limit != -1 && unit == Unit.RANK) {
            throw CollectionArgumentParser.error(
                    "syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
        }
        if (withScores && unit == Unit.MEMBER) {
            throw CollectionArgumentParser.error("syntax error, WITHSCORES not supported in combination with BYLEX");
        }
        readBounds(request, index);
    }

    private void reset(Unit boundUnit, boolean backwards) {
        unit = boundUnit;
        reversed = backwards;
        withScores = false;
        offset = 0;
        limit = -1;
    }

    private void readBounds(RespCommandContext request, int index) {
        // A reversed range by score or member gives the upper bound first.
        boolean swapped = reversed && unit != Unit.RANK;
        lowerArgument = swapped ? index + 1 : index;
        upperArgument = swapped ? index : index + 1;
        switch (unit) {
            case RANK -> {
                // A range by rank cannot have a LIMIT clause, so the fields offset and limit are reused for its start
                // and stop index.
                offset = request.integer(lowerArgument);
                limit = request.integer(upperArgument);
            }
            case SCORE -> {
                lowerScore = score(request, lowerArgument);
                upperScore = score(request, upperArgument);
            }
            case MEMBER -> {
                validateLexBound(request, lowerArgument);
                validateLexBound(request, upperArgument);
            }
        }
    }

    private static double score(RespCommandContext request, int boundIndex) {
        int skipped = firstByte(request, boundIndex) == '(' ? 1 : 0;
        double score = DoubleTextCodec.parseLeniently(
                request.address(boundIndex) + skipped, request.length(boundIndex) - skipped);
        if (Double.isNaN(score)) {
            throw CollectionArgumentParser.error("min or max is not a float");
        }
        return score;
    }

    private static void validateLexBound(RespCommandContext request, int boundIndex) {
        if (firstByte(request, boundIndex) != '('
                && firstByte(request, boundIndex) != '['
                && !request.is(boundIndex, "-")
                && !request.is(boundIndex, "+")) {
            throw CollectionArgumentParser.error("min or max not valid string range item");
        }
    }

    private static int firstByte(RespCommandContext request, int boundIndex) {
        return request.length(boundIndex) == 0 ? 0 : RawMemory.getByte(request.address(boundIndex));
    }

    /** Resolves the parsed bounds to {@link #first()} and {@link #count()}, in logarithmic time. */
    void select(RespCommandContext request, CollectionCursor items) {
        if (unit == Unit.RANK) {
            count = RangeReplyWriter.count(offset, limit, items.size());
            long skipped = RangeReplyWriter.firstRank(offset, items.size());
            first = reversed ? items.size() - skipped - count : skipped;
            return;
        }
        // Convert the bounds to the rank range [from, to). A leading parenthesis makes a bound exclusive.
        long from = countUpTo(request, items, lowerArgument, lowerScore, firstByte(request, lowerArgument) == '(');
        long to = countUpTo(request, items, upperArgument, upperScore, firstByte(request, upperArgument) != '(');
        long available = offset < 0 || offset >= to - from ? 0 : to - from - offset;
        count = limit < 0 ? available : Math.min(available, limit);
        first = reversed ? to - offset - count : from + offset;
    }

    /** Counts the members that sort before a bound, including those equal to it if {@code orEqual} is set. */
    private long countUpTo(
            RespCommandContext request, CollectionCursor items, int boundIndex, double score, boolean orEqual) {
        if (unit == Unit.SCORE) {
            return items.countBelowScore(score, orEqual);
        }
        return switch (firstByte(request, boundIndex)) {
            case '-' -> 0;
            case '+' -> items.size();
            default ->
                items.countBeforeMember(request.address(boundIndex) + 1, request.length(boundIndex) - 1, orEqual);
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
        CollectionItemWriter itemWriter = RespSortedSetCommands.beginList(request.reply(), count, withScores);
        RangeReplyWriter.reply(request, items, reversed ? first + count - 1 : first, count, reversed, itemWriter);
    }
}
