package io.synap.server.core.dispatch;

import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import org.jspecify.annotations.Nullable;

/**
 * Cursor pagination: the argument {@code limit}, and the result {@code {data: […], metadata: {limit, cursor}}}.
 * Stateless.
 */
public final class ListPagination {
    private static final int LIMIT_DEFAULT = 100;

    private ListPagination() {}

    /**
     * The number of elements that the client asks for, at most {@link CommandLimits#listMax}.
     *
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT if it is less than 1
     */
    public static int limit(RequestParameters arguments, CommandLimits limits) {
        return limit(arguments, LIMIT_DEFAULT, limits);
    }

    public static int limit(RequestParameters arguments, int defaultLimit, CommandLimits limits) {
        return limit(arguments, defaultLimit, limits.listMax());
    }

    public static int limit(RequestParameters arguments, int defaultLimit, int max) {
        long limit = arguments.integer(CommonCommandFields.LIMIT, defaultLimit);
        if (!CommonCommandFields.LIMIT.isInRange(limit)) {
            throw JsonObjectReader.invalid("limit must be at least " + CommonCommandFields.LIMIT.min());
        }
        return (int) Math.min(limit, max);
    }

    /** As {@link #limit}, for lists that refuse a limit above their maximum. */
    public static int strictLimit(RequestParameters arguments, int defaultLimit, int max) {
        long limit = arguments.integer(CommonCommandFields.LIMIT, defaultLimit);
        if (!CommonCommandFields.LIMIT.isInRange(limit) || limit > max) {
            throw JsonObjectReader.invalid("'limit' must be " + CommonCommandFields.LIMIT.min() + " to " + max);
        }
        return (int) limit;
    }

    /** The value of a cursor that is an offset or an id; 0 for the first page. */
    public static long position(@Nullable String cursor) {
        try {
            long position = cursor == null ? 0 : Long.parseLong(cursor);
            if (position >= 0) {
                return position;
            }
        } catch (NumberFormatException e) {
            // Falls through to INVALID_CURSOR, like a negative cursor.
        }
        throw new SynapException(ErrorCode.INVALID_CURSOR);
    }

    /** Opens the result; elements follow, then {@link #end}. */
    public static ResultEncoder begin(CommandCall call) {
        return call.out().beginObject().name("data").beginArray();
    }

    /** @param cursor null after the last page */
    public static void end(ResultEncoder out, int limit, @Nullable String cursor) {
        metadata(out, limit).name("cursor").any(cursor).endObject().endObject();
    }

    /** Closes the element array and opens {@code metadata}, for lists that add their own metadata fields. */
    public static ResultEncoder metadata(ResultEncoder out, int limit) {
        return out.endArray().name("metadata").beginObject().name("limit").number(limit);
    }
}
