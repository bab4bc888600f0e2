package io.synap.server.data.collection;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.ValueType;
import io.synap.protocol.resp.Glob;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import org.jspecify.annotations.Nullable;

/** HSCAN, SSCAN and ZSCAN. Confined to one event loop; an instance is one command. */
public final class RespCollectionScanCommand {
    private static final int DEFAULT_COUNT = 10;
    private static final int COUNT_MAX = 10_000;

    private final CollectionCursor items;
    private @Nullable Glob pattern;
    private int count = DEFAULT_COUNT;
    private boolean withPairs;
    private int matched;

    private RespCollectionScanCommand(CollectionCursor items) {
        this.items = items;
    }

    /**
     * Executes {@code key cursor [MATCH pattern] [COUNT count] [option]} in a shard transaction.
     *
     * @param membersOnlyOption the keyword that omits values or scores, such as NOVALUES; empty if the type has no
     *     pairs
     * @param pairWriter writes the two elements of a pair
     */
    public static void execute(
            CollectionAccessor collections,
            RespCommandContext request,
            ValueType type,
            String membersOnlyOption,
            CollectionItemWriter pairWriter) {
        long cursor = parseCursor(request.text(2));
        RespCollectionScanCommand scan = new RespCollectionScanCommand(collections.read(request, 1, type));
        if (scan.items.size() > 0) {
            scan.parse(request, membersOnlyOption);
        }
        scan.reply(request.reply(), cursor, scan.withPairs ? pairWriter : CollectionItemWriter.MEMBER);
    }

    /** @throws SynapException INVALID_CURSOR */
    public static long parseCursor(String text) {
        try {
            return text.isEmpty() ? 0 : Long.parseUnsignedLong(text);
        } catch (NumberFormatException e) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
    }

    private void parse(RespCommandContext request, String membersOnlyOption) {
        withPairs = !membersOnlyOption.isEmpty();
        for (int i = 3; i < request.count(); i++) {
            boolean hasValue = i + 1 < request.count();
            if (hasValue && request.is(i, "COUNT")) {
                count = Math.clamp(request.integer(++i), 0, COUNT_MAX);
                if (count == 0) {
                    throw CollectionArgumentParser.syntaxError();
                }
            } else if (hasValue && request.is(i, "MATCH")) {
                i++;
                pattern = Glob.withComplexityLimit(request.arguments().bytes(i));
            } else if (!membersOnlyOption.isEmpty() && request.is(i, membersOnlyOption)) {
                withPairs = false;
            } else {
                throw CollectionArgumentParser.syntaxError();
            }
        }
    }

    /** The reply begins with the number of items, so they are visited twice. */
    private void reply(RespReplyEncoder reply, long cursor, CollectionItemWriter itemWriter) {
        long next = items.scan(cursor, count, () -> matched += matches() ? 1 : 0);
        reply.array(2);
        reply.bulk(Long.toUnsignedString(next));
        reply.array(withPairs ? 2 * matched : matched);
        if (matched > 0) {
            var _ = items.scan(cursor, count, () -> {
                if (matches()) {
                    itemWriter.write(items, reply);
                }
            });
        }
    }

    private boolean matches() {
        return pattern == null || pattern.matches(items.member(), items.memberLength());
    }
}
