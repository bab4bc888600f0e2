package io.synap.server.data.collection;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.server.transport.resp.RespCommandContext;

/** Reads the arguments that commands on several types of collections have. Stateless. */
public final class CollectionArgumentParser {
    private static final int NUMBER_BYTES_MAX = 5119;

    private CollectionArgumentParser() {}

    public static SynapException error(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }

    public static SynapException syntax() {
        return new SynapException(ErrorCode.SYNTAX);
    }

    /** An integer of at least this value; anything else is an error with the message. */
    public static long atLeast(RespCommandContext request, int index, long least, String message) {
        long value = request.integerOr(index, Long.MIN_VALUE);
        if (value < least) {
            throw error(message);
        }
        return value;
    }

    /** The count of a pop. */
    public static long count(RespCommandContext request, int index) {
        return atLeast(request, index, 0, "value is out of range, must be positive");
    }

    public static long numberOfKeys(RespCommandContext request, int index) {
        return atLeast(request, index, 1, "numkeys should be greater than 0");
    }

    /** An integer that can be negated. */
    public static long signed(RespCommandContext request, int index) {
        long value = request.integer(index);
        if (value == Long.MIN_VALUE) {
            throw error("value is out of range, value must between -9223372036854775807 and 9223372036854775807");
        }
        return value;
    }

    /** Whether the argument is the first of two words; one that is neither is a syntax error. */
    public static boolean isFirstOf(RespCommandContext request, int index, String first, String second) {
        if (!request.is(index, first) && !request.is(index, second)) {
            throw syntax();
        }
        return request.is(index, first);
    }

    /** A timeout in decimal seconds, as milliseconds; 0 means none. */
    public static long timeoutMillis(RespCommandContext request, int index) {
        double millis = Math.ceil(1000 * DoubleTextCodec.parse(request.address(index), request.length(index)));
        if (Double.isNaN(millis) || request.length(index) > NUMBER_BYTES_MAX) {
            throw error("timeout is not a float or out of range");
        }
        if (millis < 0) {
            throw error("timeout is negative");
        }
        if ((long) millis > Long.MAX_VALUE - request.access().now()) {
            throw error("timeout is out of range");
        }
        return (long) millis;
    }
}
