package io.synap.server.data.collection;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.operation.ValueType;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.codec.StreamedReplyElements;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** HRANDFIELD, SRANDMEMBER and ZRANDMEMBER. Confined to one event loop; an instance is the rest of one reply. */
public final class RespRandomMemberCommand implements StreamedReplyElements {
    /** The most items of a reply with a negative count, which can repeat them. */
    private static final int REPEATED_MAX = 10_000_000;

    private static final int LOCKED_ITEMS_MAX = 64;

    private final RandomGenerator random;
    private final CollectionItemWriter format;
    /** Null if items may repeat. */
    private final @Nullable RandomPermutation ranks;

    private CollectionCursor items;
    private long left;

    private RespRandomMemberCommand(
            CollectionCursor items, long count, RandomGenerator random, CollectionItemWriter format) {
        this.items = items;
        this.random = random;
        this.format = format;
        this.ranks = count < 0 ? null : new RandomPermutation(items.ranks(), random);
        this.left = Math.abs(count);
    }

    /**
     * Executes {@code key [count [option]]} in a shard transaction.
     *
     * @param option asks for pairs; empty if there are none
     * @param pair writes the two elements of a pair
     */
    public static void execute(
            CollectionAccessor keys,
            RespCommandContext request,
            ValueType type,
            String option,
            CollectionItemWriter pair) {
        RespReplyEncoder reply = request.reply();
        if (request.count() == 2) {
            CollectionCursor items = keys.read(request, 1, type);
            if (items.size() == 0) {
                reply.nullBulk();
            } else {
                CollectionItemWriter.MEMBER.write(seekAny(items, keys.random()), reply);
            }
            return;
        }
        long count = count(request, option);
        CollectionCursor items = keys.read(request, 1, type);
        long size = items.size();
        if (size > 0 && count < -REPEATED_MAX) {
            throw CollectionArgumentParser.error("value is out of range");
        }
        int replied = (int) (count < 0 && size > 0 ? -count : Math.clamp(count, 0, size));
        boolean pairs = request.count() == 4;
        reply.array(pairs && !reply.isResp3() ? 2 * replied : replied);
        CollectionItemWriter format = !pairs ? CollectionItemWriter.MEMBER : reply.isResp3() ? nested(pair) : pair;
        if (size == 0 || count >= size) {
            RangeReplyWriter.replyAll(request, items, format);
        } else {
            new RespRandomMemberCommand(items, count, keys.random(), format).reply(request);
        }
    }

    private static long count(RespCommandContext request, String option) {
        if (option.isEmpty() && request.count() > 3) {
            throw CollectionArgumentParser.syntax();
        }
        long count = CollectionArgumentParser.signed(request, 2);
        if (request.count() > 4 || (request.count() == 4 && !request.is(3, option))) {
            throw CollectionArgumentParser.syntax();
        }
        if (request.count() == 4 && Math.abs(count) > Long.MAX_VALUE / 2) {
            throw CollectionArgumentParser.error("value is out of range");
        }
        return count;
    }

    private static CollectionItemWriter nested(CollectionItemWriter pair) {
        return (item, reply) -> {
            reply.array(2);
            pair.write(item, reply);
        };
    }

    /** Moves to a random item of a collection that has one. */
    private static CollectionCursor seekAny(CollectionCursor items, RandomGenerator random) {
        // Only expired fields can follow the rank.
        var _ = items.seek(random.nextLong(items.ranks())) || items.seek(0);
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
        request.stream(this);
    }

    @Override
    public boolean writeNext(RespReplyEncoder reply) {
        if (left == 0) {
            return false;
        }
        left--;
        format.write(ranks == null ? seekAny(items, random) : seekNext(ranks), reply);
        return true;
    }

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
