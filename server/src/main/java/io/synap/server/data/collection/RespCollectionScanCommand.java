package io.synap.server.data.collection;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.ValueType;
import io.synap.protocol.resp.Glob;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import org.jspecify.annotations.Nullable;

/** HSCAN, SSCAN and ZSCAN. Confined to one event loop; an instance is one command. */
public final class RespCollectionScanCommand {
    private static final int COUNT = 10;
    private static final int COUNT_MAX = 10_000;

    private final CollectionCursor items;
    private @Nullable Glob match;
    private int count = COUNT;
    private boolean pairs;
    private int matched;

    private RespCollectionScanCommand(CollectionCursor items) {
        this.items = items;
    }

    /**
     * Executes {@code key cursor [MATCH pattern] [COUNT count] [option]} in a shard transaction.
     *
     * @param option asks for members only; empty if there are no pairs
     * @param pair writes the two elements of a pair
     */
    public static void execute(
            CollectionAccessor keys,
            RespCommandContext request,
            ValueType type,
            String option,
            CollectionItemWriter pair) {
        long cursor = cursor(request.text(2));
        RespCollectionScanCommand scan = new RespCollectionScanCommand(keys.read(request, 1, type));
        if (scan.items.size() > 0) {
            scan.parse(request, option);
        }
        scan.reply(request.reply(), cursor, scan.pairs ? pair : CollectionItemWriter.MEMBER);
    }

    /** @throws SynapException INVALID_CURSOR */
    public static long cursor(String text) {
        try {
            return text.isEmpty() ? 0 : Long.parseUnsignedLong(text);
        } catch (NumberFormatException none) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
    }

    private void parse(RespCommandContext request, String option) {
        pairs = !option.isEmpty();
        for (int i = 3; i < request.count(); i++) {
            boolean more = i + 1 < request.count();
            if (more && request.is(i, "COUNT")) {
                count = Math.clamp(request.integer(++i), 0, COUNT_MAX);
                if (count == 0) {
                    throw CollectionArgumentParser.syntax();
                }
            } else if (more && request.is(i, "MATCH")) {
                i++;
                match = Glob.forScan(request.arguments().bytes(i));
            } else if (!option.isEmpty() && request.is(i, option)) {
                pairs = false;
            } else {
                throw CollectionArgumentParser.syntax();
            }
        }
    }

    /** The reply begins with the number of items, so they are visited twice. */
    private void reply(RespReplyEncoder reply, long cursor, CollectionItemWriter format) {
        long next = items.scan(cursor, count, () -> matched += matches() ? 1 : 0);
        reply.array(2);
        reply.bulk(Long.toUnsignedString(next));
        reply.array(pairs ? 2 * matched : matched);
        if (matched > 0) {
            var _ = items.scan(cursor, count, () -> {
                if (matches()) {
                    format.write(items, reply);
                }
            });
        }
    }

    private boolean matches() {
        return match == null || match.matches(items.member(), items.memberLength());
    }
}
