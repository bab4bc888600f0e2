package io.synap.server.data.collection;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.server.transport.resp.RespCommandContext;

/** Parses the arguments that the commands of several collection types share. Stateless. */
public final class CollectionArgumentParser {
    /** The longest floating-point argument that Redis parses. */
    private static final int NUMBER_BYTES_MAX = 5119;

    private CollectionArgumentParser() {}

    public static SynapException error(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }

    public static SynapException syntaxError() {
        return new SynapException(ErrorCode.SYNTAX);
    }

    /** Parses an integer of at least {@code minimum}, and fails with the message otherwise. */
    public static long atLeast(RespCommandContext request, int index, long minimum, String message) {
        long value = request.integerOr(index, Long.MIN_VALUE);
        if (value < minimum) {
            throw error(message);
        }
        return value;
    }

    /** Parses the count argument of a pop command. */
    public static long popCount(RespCommandContext request, int index) {
        return atLeast(request, index, 0, "value is out of range, must be positive");
    }

    public static long numberOfKeys(RespCommandContext request, int index) {
        return atLeast(request, index, 1, "numkeys should be greater than 0");
    }

    /** Parses an integer, and rejects {@link Long#MIN_VALUE}, which cannot be negated. */
    public static long negatableInteger(RespCommandContext request, int index) {
        long value = request.integer(index);
        if (value == Long.MIN_VALUE) {
            throw error("value is out of range, value must between -9223372036854775807 and 9223372036854775807");
        }
        return value;
    }

    /**
     * Returns true if the argument is the first keyword, and false if it is the second. Anything else is a syntax
     * error.
     */
    public static boolean isFirstOf(RespCommandContext request, int index, String first, String second) {
        if (!request.is(index, first) && !request.is(index, second)) {
            throw syntaxError();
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
