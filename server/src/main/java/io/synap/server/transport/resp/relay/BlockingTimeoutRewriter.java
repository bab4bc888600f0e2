package io.synap.server.transport.resp.relay;

import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.transport.resp.codec.RespRequestEncoder;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;

/** Shortens the timeout of a blocked command that a member sends to the next leader, which can be of any version. Stateless. */
public final class BlockingTimeoutRewriter {
    private BlockingTimeoutRewriter() {}

    /** What is left of a timeout. That is at least one millisecond, because 0 means no timeout. */
    public static long remainingMillis(long timeoutMillis, long waitedMillis) {
        return timeoutMillis == 0 ? 0 : Math.max(1, timeoutMillis - waitedMillis);
    }

    /** Encodes a request with the remainder of its timeout. A leader has blocked it, so its arguments are valid. */
    public static byte[] encode(String lowerName, RespArguments arguments, long waitedMillis) {
        return switch (lowerName) {
            case "blpop", "brpop", "brpoplpush", "blmove", "bzpopmin", "bzpopmax" ->
                rewrite(arguments, arguments.count() - 1, true, waitedMillis);
            case "blmpop", "bzmpop" -> rewrite(arguments, 1, true, waitedMillis);
            case "xreadgroup" -> rewrite(arguments, optionValue(arguments, 1, "BLOCK"), false, waitedMillis);
            case "qreceive" -> rewrite(arguments, optionValue(arguments, 3, "WAIT"), false, waitedMillis);
            default -> RespRequestEncoder.encode(arguments);
        };
    }

    /** The index of an option's last value. The name of a group, consumer or room can look like an option. */
    private static int optionValue(RespArguments arguments, int first, String option) {
        int index = -1;
        for (int i = first;
                i < arguments.count() - 1 && !arguments.is(i, "STREAMS");
                i += arguments.is(i, "GROUP") ? 3 : 1) {
            index = arguments.is(i, option) ? i + 1 : index;
        }
        return index;
    }

    private static byte[] rewrite(RespArguments arguments, int index, boolean inSeconds, long waitedMillis) {
        return RespRequestEncoder.encode(arguments.count(), i -> {
            if (i != index) {
                return arguments.bytes(i);
            }
            double timeout = DoubleTextCodec.parse(arguments.address(i), arguments.length(i));
            long millis = remainingMillis((long) Math.ceil(inSeconds ? 1000 * timeout : timeout), waitedMillis);
            return BigDecimal.valueOf(millis, inSeconds ? 3 : 0).toPlainString().getBytes(StandardCharsets.US_ASCII);
        });
    }
}
