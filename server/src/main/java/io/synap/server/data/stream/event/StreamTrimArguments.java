package io.synap.server.data.stream.event;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.transport.resp.RespCommandContext;

/** Parses the options of XADD and XTRIM, and the id of XADD. Confined to one event loop, which reuses it. */
final class StreamTrimArguments {
    private static final String CONFLICTING_STRATEGIES =
            "syntax error, MAXLEN and MINID options at the same time are not compatible";
    /** Maximum number of events that an approximate trim removes when LIMIT is missing. */
    private static final long LIMIT_DEFAULT = 10_000;

    final StreamIdCodec id = new StreamIdCodec();
    /** Whether XADD has an id other than {@code *}. */
    boolean hasId;

    /** Whether XADD has the option NOMKSTREAM. */
    boolean existingOnly;

    private final StreamIdCodec minId = new StreamIdCodec();
    private Trim.By strategy = Trim.By.NOTHING;
    private long lengthMax;
    private boolean approximate;
    private long limit;
    private boolean hasLimit;

    /** Parses the options from argument 2 on and returns the index of XADD's id. */
    int read(RespCommandContext call, boolean isXadd) {
        strategy = Trim.By.NOTHING;
        approximate = false;
        limit = 0;
        hasLimit = false;
        existingOnly = false;
        hasId = false;
        int index = 2;
        while (index < call.count()) {
            boolean hasValue = index + 1 < call.count();
            if (isXadd && call.length(index) == 1 && call.is(index, "*")) {
                break;
            }
            if (call.is(index, "MAXLEN") && hasValue) {
                index = parseMaxLen(call, index);
            } else if (call.is(index, "MINID") && hasValue) {
                index = parseMinId(call, index);
            } else if (call.is(index, "LIMIT") && hasValue) {
                limit = call.integer(++index);
                hasLimit = true;
                if (limit < 0) {
                    throw RespCommandContext.error("The LIMIT argument must be >= 0.");
                }
            } else if (isXadd && call.is(index, "NOMKSTREAM")) {
                existingOnly = true;
            } else if (isXadd) {
                if (!id.readNew(call.argument(index))) {
                    throw new SynapException(ErrorCode.INVALID_EVENT_ID);
                }
                hasId = true;
                break;
            } else {
                throw RespCommandContext.syntaxError();
            }
            index++;
        }
        check(isXadd);
        return index;
    }

    boolean trims() {
        return strategy != Trim.By.NOTHING;
    }

    Trim trim() {
        return strategy == Trim.By.ID
                ? new Trim(strategy, approximate, minId.millis(), minId.sequence(), limit)
                : new Trim(strategy, approximate, lengthMax, 0, limit);
    }

    private int parseMaxLen(RespCommandContext call, int option) {
        int index = parseStrategy(call, option, Trim.By.LENGTH);
        lengthMax = call.integer(index);
        if (lengthMax < 0) {
            throw RespCommandContext.error("The MAXLEN argument must be >= 0.");
        }
        return index;
    }

    private int parseMinId(RespCommandContext call, int option) {
        int index = parseStrategy(call, option, Trim.By.ID);
        RespStreamCommands.readId(call, index, minId);
        return index;
    }

    /** Parses a trimming strategy up to its threshold and returns the threshold's index. */
    private int parseStrategy(RespCommandContext call, int option, Trim.By chosen) {
        if (strategy != Trim.By.NOTHING) {
            throw RespCommandContext.error(CONFLICTING_STRATEGIES);
        }
        strategy = chosen;
        boolean hasOperator = option + 2 < call.count() && (call.is(option + 1, "~") || call.is(option + 1, "="));
        approximate = hasOperator && call.is(option + 1, "~");
        return hasOperator ? option + 2 : option + 1;
    }

    private void check(boolean isXadd) {
        if (limit != 0 && strategy == Trim.By.NOTHING) {
            throw RespCommandContext.error("syntax error, LIMIT cannot be used without specifying a trimming strategy");
        }
        if (!isXadd && strategy == Trim.By.NOTHING) {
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
