package io.synap.server.data.stream.event;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.StreamOperation.Trim;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.transport.resp.RespCommandContext;

/** Parses the options of XADD and XTRIM, and the id of XADD. Confined to one event loop, which reuses it. */
final class StreamTrimArguments {
    private static final String BOTH = "syntax error, MAXLEN and MINID options at the same time are not compatible";
    /** Maximum number of events that an approximate trim removes when LIMIT is missing. */
    private static final long LIMIT_DEFAULT = 10_000;

    final StreamIdCodec id = new StreamIdCodec();
    /** Whether XADD has an id other than {@code *}. */
    boolean hasId;

    boolean existingOnly;

    private final StreamIdCodec lowestId = new StreamIdCodec();
    private Trim.By by = Trim.By.NOTHING;
    private long lengthMax;
    private boolean approximate;
    private long limit;
    private boolean hasLimit;

    /** Parses the options from argument 2 on and returns the index of XADD's id. */
    int read(RespCommandContext call, boolean adding) {
        by = Trim.By.NOTHING;
        approximate = false;
        limit = 0;
        hasLimit = false;
        existingOnly = false;
        hasId = false;
        int at = 2;
        while (at < call.count()) {
            boolean more = at + 1 < call.count();
            if (adding && call.length(at) == 1 && call.is(at, "*")) {
                break;
            }
            if (call.is(at, "MAXLEN") && more) {
                at = length(call, at);
            } else if (call.is(at, "MINID") && more) {
                at = lowestId(call, at);
            } else if (call.is(at, "LIMIT") && more) {
                limit = call.integer(++at);
                hasLimit = true;
                if (limit < 0) {
                    throw RespCommandContext.error("The LIMIT argument must be >= 0.");
                }
            } else if (adding && call.is(at, "NOMKSTREAM")) {
                existingOnly = true;
            } else if (adding) {
                if (!id.readNew(call.argument(at))) {
                    throw new SynapException(ErrorCode.INVALID_EVENT_ID);
                }
                hasId = true;
                break;
            } else {
                throw RespCommandContext.syntax();
            }
            at++;
        }
        check(adding);
        return at;
    }

    boolean trims() {
        return by != Trim.By.NOTHING;
    }

    Trim trim() {
        return by == Trim.By.ID
                ? new Trim(by, approximate, lowestId.millis(), lowestId.sequence(), limit)
                : new Trim(by, approximate, lengthMax, 0, limit);
    }

    private int length(RespCommandContext call, int option) {
        int at = begin(call, option, Trim.By.LENGTH);
        lengthMax = call.integer(at);
        if (lengthMax < 0) {
            throw RespCommandContext.error("The MAXLEN argument must be >= 0.");
        }
        return at;
    }

    private int lowestId(RespCommandContext call, int option) {
        int at = begin(call, option, Trim.By.ID);
        RespStreamCommands.readId(call, at, lowestId);
        return at;
    }

    /** Parses a trimming strategy up to its threshold and returns the threshold's index. */
    private int begin(RespCommandContext call, int option, Trim.By chosen) {
        if (by != Trim.By.NOTHING) {
            throw RespCommandContext.error(BOTH);
        }
        by = chosen;
        boolean sign = option + 2 < call.count() && (call.is(option + 1, "~") || call.is(option + 1, "="));
        approximate = sign && call.is(option + 1, "~");
        return sign ? option + 2 : option + 1;
    }

    private void check(boolean adding) {
        if (limit != 0 && by == Trim.By.NOTHING) {
            throw RespCommandContext.error("syntax error, LIMIT cannot be used without specifying a trimming strategy");
        }
        if (!adding && by == Trim.By.NOTHING) {
            throw RespCommandContext.error("syntax error, XTRIM must be called with a trimming strategy");
        }
        if (hasLimit && !approximate) {
            throw RespCommandContext.error("syntax error, LIMIT cannot be used without the special ~ option");
        }
        if (approximate && !hasLimit) {
            limit = LIMIT_DEFAULT;
        }
    }
}
