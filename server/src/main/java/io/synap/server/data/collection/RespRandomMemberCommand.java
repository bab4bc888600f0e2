package io.synap.server.data.collection;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.codec.StreamedReplyElements;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** HRANDFIELD, SRANDMEMBER and ZRANDMEMBER. Confined to one event loop; an instance streams the items of one reply. */
public final class RespRandomMemberCommand implements StreamedReplyElements {
    /** The maximum number of items for a negative count, which allows duplicates. */
    private static final int REPEATED_MAX = 10_000_000;

    /** The most items that are written under the shard lock. The rest of the reply is streamed from a snapshot. */
    private static final int LOCKED_ITEMS_MAX = 64;

    private final RandomGenerator random;
    private final CollectionItemWriter itemWriter;
    /** The random order in which item positions (ranks) are visited; null if items may repeat. */
    private final @Nullable RandomPermutation ranks;

    private CollectionCursor items;
    private long remaining;

    private RespRandomMemberCommand(
            CollectionCursor items, long count, RandomGenerator random, CollectionItemWriter itemWriter) {
        this.items = items;
        this.random = random;
        this.itemWriter = itemWriter;
        this.ranks = count < 0 ? null : new RandomPermutation(items.rankCount(), random);
        this.remaining = Math.abs(count);
    }

    /**
     * Executes {@code key [count [option]]} in a shard transaction.
     *
     * @param pairsOption the keyword that adds values or scores, such as WITHVALUES; empty if the type has no pairs
     * @param pairWriter writes the two elements of a pair
     */
    public static void execute(
            CollectionAccessor collections,
            RespCommandContext request,
            ValueType type,
            String pairsOption,
            CollectionItemWriter pairWriter) {
        RespReplyEncoder reply = request.reply();
        if (request.count() == 2) {
            CollectionCursor items = collections.read(request, 1, type);
            if (items.size() == 0) {
                reply.nullBulk();
            } else {
                CollectionItemWriter.MEMBER.write(seekRandom(items, collections.random()), reply);
            }
            return;
        }
        long count = parseCount(request, pairsOption);
        CollectionCursor items = collections.read(request, 1, type);
        long size = items.size();
        if (size > 0 && count < -REPEATED_MAX) {
            throw CollectionArgumentParser.error("value is out of range");
        }
        // A negative count returns exactly that many items, with repeats. A positive one returns distinct items, at
        // most all of them.
        int itemCount = (int) (count < 0 && size > 0 ? -count : Math.clamp(count, 0, size));
        boolean withPairs = request.count() == 4;
        reply.array(withPairs && !reply.isResp3() ? 2 * itemCount : itemCount);
        CollectionItemWriter itemWriter =
                !withPairs ? CollectionItemWriter.MEMBER : reply.isResp3() ? nested(pairWriter) : pairWriter;
        if (size == 0 || count >= size) {
            RangeReplyWriter.replyAll(request, items, itemWriter);
        } else {
            new RespRandomMemberCommand(items, count, collections.random(), itemWriter).reply(request);
        }
    }

    private static long parseCount(RespCommandContext request, String pairsOption) {
        if (pairsOption.isEmpty() && request.count() > 3) {
            throw CollectionArgumentParser.syntaxError();
        }
        long count = CollectionArgumentParser.negatableInteger(request, 2);
        if (request.count() > 4 || (request.count() == 4 && !request.is(3, pairsOption))) {
            throw CollectionArgumentParser.syntaxError();
        }
        if (request.count() == 4 && Math.abs(count) > Long.MAX_VALUE / 2) {
            throw CollectionArgumentParser.error("value is out of range");
        }
        return count;
    }

    private static CollectionItemWriter nested(CollectionItemWriter pairWriter) {
        return (item, reply) -> {
            reply.array(2);
            pairWriter.write(item, reply);
        };
    }

    /** Moves to a random item of a collection that has one. */
    private static CollectionCursor seekRandom(CollectionCursor items, RandomGenerator random) {
        // The seek fails if only expired fields follow the rank, and then wraps around.
        var _ = items.seek(random.nextLong(items.rankCount())) || items.seek(0);
        return items;
    }

    private void reply(RespCommandContext request) {
        RespReplyEncoder reply = request.reply();
        long bytesMax = reply.bytes() + RangeReplyWriter.LOCKED_BYTES_MAX;
        for (int i = 0; i < LOCKED_ITEMS_MAX && reply.bytes() < bytesMax; i++) {
            if (!writeNext(reply)) {
                return;
            }
        }
        items = items.retain();
        request.streamReplyElements(this);
    }

    @Override
    public boolean writeNext(RespReplyEncoder reply) {
        if (remaining == 0) {
            return false;
        }
        remaining--;
        itemWriter.write(ranks == null ? seekRandom(items, random) : seekNext(ranks), reply);
        return true;
    }

    /** Moves to the next item of the permutation, skipping the ranks of expired hash fields. */
    private CollectionCursor seekNext(RandomPermutation order) {
        long rank;
        do {
            rank = order.next();
        } while (!items.seek(rank) || items.rank() != rank);
        return items;
    }

    @Override
    public void close() {
        items.close();
    }
}
