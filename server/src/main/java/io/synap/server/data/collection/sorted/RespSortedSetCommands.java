package io.synap.server.data.collection.sorted;

import static io.synap.protocol.oplog.CollectionOperationWriter.IF_ABSENT;
import static io.synap.protocol.oplog.CollectionOperationWriter.IF_GREATER;
import static io.synap.protocol.oplog.CollectionOperationWriter.IF_LESS;
import static io.synap.protocol.oplog.CollectionOperationWriter.IF_PRESENT;
import static io.synap.protocol.oplog.ValueType.SORTED_SET;
import static io.synap.server.data.collection.CollectionAccessor.locked;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.CollectionArgumentParser;
import io.synap.server.data.collection.CollectionItemWriter;
import io.synap.server.data.collection.MultiKeyPop;
import io.synap.server.data.collection.RangeReplyWriter;
import io.synap.server.data.collection.RespCollectionScanCommand;
import io.synap.server.data.collection.RespRandomMemberCommand;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.codec.RespReplyEncoder;

/** The commands on single members of sorted sets, and the pops. Confined to one event loop. */
public final class RespSortedSetCommands {
    static final CollectionItemWriter MEMBER_AND_SCORE = (item, reply) -> {
        CollectionItemWriter.MEMBER.write(item, reply);
        reply.doubleValue(item.score());
    };

    static final CollectionItemWriter PAIR = (item, reply) -> {
        reply.array(2);
        MEMBER_AND_SCORE.write(item, reply);
    };

    /** ZSCAN returns scores as bulk strings, even in RESP3. */
    private static final CollectionItemWriter MEMBER_AND_SCORE_TEXT = (item, reply) -> {
        CollectionItemWriter.MEMBER.write(item, reply);
        reply.bulk(DoubleTextCodec.format(item.score()));
    };

    // The ZADD options that are not passed to the operation: CH and INCR.
    private static final int CH_OPTION = 1 << 8;
    private static final int INCR_OPTION = 1 << 9;

    private final CollectionAccessor collections;

    private RespSortedSetCommands(CollectionAccessor collections) {
        this.collections = collections;
    }

    /** Creates all handlers of this package. */
    public static void register(RespCommandTable table, CollectionAccessor collections) {
        new RespSortedSetCommands(collections).register(table);
        new RespSortedSetRangeCommands(collections).register(table);
        RespSortedSetAlgebraCommand.register(table, collections);
        new RespGeoCommands(collections).register(table);
        RespSortCommand.register(table, collections);
    }

    private void register(RespCommandTable table) {
        RespCommandTable lockingTable = table.decorated((_, handler) -> locked(1, handler));
        table.add(SortedSetDescriptors.ZADD, request -> add(request, 0));
        table.add(SortedSetDescriptors.ZINCRBY, request -> add(request, INCR_OPTION));
        table.add(
                SortedSetDescriptors.ZREM, request -> collections.remove(request, SORTED_SET, KeyspaceEventType.ZREM));
        lockingTable.add(
                SortedSetDescriptors.ZCARD,
                request -> request.reply().integer(read(request).size()));
        lockingTable.add(SortedSetDescriptors.ZSCORE, request -> replyScore(request, read(request), 2));
        lockingTable.add(SortedSetDescriptors.ZMSCORE, this::replyScores);
        lockingTable.add(SortedSetDescriptors.ZRANK, request -> replyRank(request, /* reversed= */ false));
        lockingTable.add(SortedSetDescriptors.ZREVRANK, request -> replyRank(request, /* reversed= */ true));
        lockingTable.add(
                SortedSetDescriptors.ZRANDMEMBER,
                request -> RespRandomMemberCommand.execute(
                        collections, request, SORTED_SET, "WITHSCORES", MEMBER_AND_SCORE));
        lockingTable.add(
                SortedSetDescriptors.ZSCAN,
                request -> RespCollectionScanCommand.execute(
                        collections, request, SORTED_SET, "NOSCORES", MEMBER_AND_SCORE_TEXT));
        lockingTable.add(SortedSetDescriptors.ZPOPMIN, request -> pop(request, /* lowest= */ true));
        lockingTable.add(SortedSetDescriptors.ZPOPMAX, request -> pop(request, /* lowest= */ false));
        table.add(SortedSetDescriptors.BZPOPMIN, request -> blockingPop(request, /* lowest= */ true));
        table.add(SortedSetDescriptors.BZPOPMAX, request -> blockingPop(request, /* lowest= */ false));
        table.add(SortedSetDescriptors.ZMPOP, request -> multiPop(request, /* isBlocking= */ false));
        table.add(SortedSetDescriptors.BZMPOP, request -> multiPop(request, /* isBlocking= */ true));
    }

    private CollectionCursor read(RespCommandContext request) {
        return collections.read(request, 1, SORTED_SET);
    }

    /** @throws SynapException NOT_FLOAT */
    static double parseDouble(RespCommandContext request, int index) {
        double number = DoubleTextCodec.parse(request.address(index), request.length(index));
        if (Double.isNaN(number)) {
            throw new SynapException(ErrorCode.NOT_FLOAT);
        }
        return number;
    }

    /** A score as it is stored: -0 becomes 0. */
    static double normalizeScore(double score) {
        return score + 0.0;
    }

    private void add(RespCommandContext request, int impliedOptions) {
        int options = impliedOptions;
        int firstScoreIndex = 2;
        for (; firstScoreIndex < request.count() && parseOption(request, firstScoreIndex) != 0; firstScoreIndex++) {
            options |= parseOption(request, firstScoreIndex);
        }
        validateOptions(options, request.count() - firstScoreIndex);
        if ((options & INCR_OPTION) != 0) {
            increment(request, options, firstScoreIndex);
            return;
        }
        CollectionOperationWriter out = collections
                .writer()
                .beginPut(SORTED_SET, request.checkedKeyAddress(1), request.length(1), options & ~CH_OPTION);
        for (int i = firstScoreIndex; i < request.count(); i += 2) {
            out.member(request.address(i + 1), request.length(i + 1)).score(normalizeScore(parseDouble(request, i)));
        }
        executeAddAndReply(request, out.end(), (options & CH_OPTION) != 0);
    }

    /** Executes the operation of ZADD or GEOADD, and writes the reply. */
    static void executeAddAndReply(RespCommandContext request, long operation, boolean includesUpdated) {
        OperationOutcome outcome = CollectionAccessor.write(request, KeyspaceEventType.ZADD, operation);
        request.reply()
                .integer(outcome.number()
                        + (includesUpdated ? outcome.itemNumber(CollectionOperationWriter.CHANGED) : 0));
    }

    /** Returns the flag of the ZADD option at an argument index, or 0 if the argument is not an option. */
    private static int parseOption(RespCommandContext request, int index) {
        // Fast path: options have at most four letters, whereas scores usually begin with a digit or a sign, which sort
        // before 'A'.
        if (request.length(index) == 0
                || request.length(index) > 4
                || RawMemory.getByte(request.address(index)) < 'A') {
            return 0;
        }
        return (request.is(index, "NX") ? IF_ABSENT : 0)
                | (request.is(index, "XX") ? IF_PRESENT : 0)
                | (request.is(index, "GT") ? IF_GREATER : 0)
                | (request.is(index, "LT") ? IF_LESS : 0)
                | (request.is(index, "CH") ? CH_OPTION : 0)
                | (request.is(index, "INCR") ? INCR_OPTION : 0);
    }

    private static void validateOptions(int options, int argumentCount) {
        if (argumentCount == 0 || argumentCount % 2 != 0) {
            throw CollectionArgumentParser.syntaxError();
        }
        if (Integer.bitCount(options & (IF_ABSENT | IF_PRESENT)) > 1) {
            throw CollectionArgumentParser.error("XX and NX options at the same time are not compatible");
        }
        if (Integer.bitCount(options & (IF_ABSENT | IF_GREATER | IF_LESS)) > 1) {
            throw CollectionArgumentParser.error("GT, LT, and/or NX options at the same time are not compatible");
        }
        if ((options & INCR_OPTION) != 0 && argumentCount > 2) {
            throw CollectionArgumentParser.error("INCR option supports a single increment-element pair");
        }
    }

    private void increment(RespCommandContext request, int options, int scoreIndex) {
        double amount = parseDouble(request, scoreIndex);
        long member = request.address(scoreIndex + 1);
        int length = request.length(scoreIndex + 1);
        // The reply reveals the score, so the command needs read permission.
        request.requireReadable(request.argument(1));
        request.access().begin(request.shardMaskOf(1, 1));
        try {
            CollectionCursor items = collections.open(request, 1, SORTED_SET);
            boolean exists = items.find(member, length);
            // Comparisons with NaN are false, so GT and LT never prevent adding a member.
            double oldScore = exists ? items.score() : Double.NaN;
            double score = exists ? oldScore + amount : amount;
            if ((options & (exists ? IF_ABSENT : IF_PRESENT)) != 0
                    || ((options & IF_GREATER) != 0 && score <= oldScore)
                    || ((options & IF_LESS) != 0 && score >= oldScore)) {
                request.reply().nullBulk();
                return;
            }
            if (Double.isNaN(score)) {
                throw CollectionArgumentParser.error("resulting score is not a number (NaN)");
            }
            CollectionOperationWriter out =
                    collections.writer().beginPut(SORTED_SET, request.checkedKeyAddress(1), request.length(1), 0);
            var _ = CollectionAccessor.write(
                    request,
                    KeyspaceEventType.ZINCR,
                    out.member(member, length).score(normalizeScore(score)).end());
            request.reply().doubleValue(score);
        } finally {
            request.access().commit();
        }
    }

    private void replyScores(RespCommandContext request) {
        CollectionCursor items = read(request);
        request.reply().array(request.count() - 2);
        for (int i = 2; i < request.count(); i++) {
            replyScore(request, items, i);
        }
    }

    private static void replyScore(RespCommandContext request, CollectionCursor items, int memberIndex) {
        if (CollectionAccessor.find(request, items, memberIndex)) {
            request.reply().doubleValue(items.score());
        } else {
            request.reply().nullBulk();
        }
    }

    private void replyRank(RespCommandContext request, boolean reversed) {
        if (request.count() > 4) {
            throw request.arityError();
        }
        boolean withScore = request.count() == 4;
        if (withScore && !request.is(3, "WITHSCORE")) {
            throw CollectionArgumentParser.syntaxError();
        }
        RespReplyEncoder reply = request.reply();
        CollectionCursor items = read(request);
        long rank = items.seekToMember(request.address(2), request.length(2));
        long directedRank = reversed ? items.size() - 1 - rank : rank;
        if (rank < 0 && withScore) {
            reply.nullArray();
        } else if (rank < 0) {
            reply.nullBulk();
        } else if (withScore) {
            reply.array(2);
            reply.integer(directedRank);
            reply.doubleValue(items.score());
        } else {
            reply.integer(directedRank);
        }
    }

    /** Begins a list of members, and returns the format of each. With their scores they are pairs in RESP3, and flat in RESP2. */
    static CollectionItemWriter beginList(RespReplyEncoder reply, long memberCount, boolean withScores) {
        reply.array(Math.toIntExact(withScores && !reply.isResp3() ? 2 * memberCount : memberCount));
        return !withScores ? CollectionItemWriter.MEMBER : reply.isResp3() ? PAIR : MEMBER_AND_SCORE;
    }

    private void pop(RespCommandContext request, boolean lowest) {
        if (request.count() > 3) {
            throw CollectionArgumentParser.syntaxError();
        }
        long requested = request.count() == 3 ? CollectionArgumentParser.popCount(request, 2) : 1;
        CollectionCursor items = collections.open(request, 1, SORTED_SET);
        long count = Math.min(requested, items.size());
        if (request.count() == 3) {
            popAndReply(request, 1, items, count, lowest, beginList(request.reply(), count, /* withScores= */ true));
        } else {
            request.reply().array(2 * (int) count);
            popAndReply(request, 1, items, count, lowest, MEMBER_AND_SCORE);
        }
    }

    private void blockingPop(RespCommandContext request, boolean lowest) {
        int timeoutIndex = request.count() - 1;
        MultiKeyPop.execute(
                collections,
                request,
                SORTED_SET,
                1,
                timeoutIndex - 1,
                CollectionArgumentParser.timeoutMillis(request, timeoutIndex),
                (keyIndex, items) -> {
                    MultiKeyPop.beginReply(request, 3, keyIndex);
                    popAndReply(request, keyIndex, items, 1, lowest, MEMBER_AND_SCORE);
                });
    }

    private void multiPop(RespCommandContext request, boolean isBlocking) {
        MultiKeyPop.Arguments arguments = MultiKeyPop.Arguments.parse(request, isBlocking ? 2 : 1, "MIN", "MAX");
        long timeoutMillis = isBlocking ? CollectionArgumentParser.timeoutMillis(request, 1) : MultiKeyPop.NO_WAIT;
        MultiKeyPop.execute(
                collections,
                request,
                SORTED_SET,
                arguments.firstKey(),
                arguments.lastKey(),
                timeoutMillis,
                (keyIndex, items) -> {
                    long count = Math.min(arguments.count(), items.size());
                    MultiKeyPop.beginReply(request, 2, keyIndex);
                    request.reply().array(Math.toIntExact(count));
                    popAndReply(request, keyIndex, items, count, arguments.isFirst(), PAIR);
                });
    }

    private void popAndReply(
            RespCommandContext request,
            int keyIndex,
            CollectionCursor items,
            long count,
            boolean lowest,
            CollectionItemWriter itemWriter) {
        if (count > 0) {
            long size = items.size();
            RangeReplyWriter.reply(request, items, lowest ? 0 : size - 1, count, !lowest, itemWriter);
            request.reserveReply();
            CollectionOperationWriter out = collections
                    .writer()
                    .beginRemoveRanges(SORTED_SET, request.checkedKeyAddress(keyIndex), request.length(keyIndex));
            out.range(lowest ? 0 : size - count, count);
            var _ = CollectionAccessor.write(
                    request, lowest ? KeyspaceEventType.ZPOPMIN : KeyspaceEventType.ZPOPMAX, out.end());
        }
    }
}
