package io.synap.server.transport.resp.relay;

import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.transport.resp.codec.RespRequestEncoder;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;

/**
 * Reduces the timeout argument of a blocked command that is resent after a leader change. Rewriting the argument works
 * with leaders of any version. Stateless.
 */
public final class BlockingTimeoutRewriter {
    private BlockingTimeoutRewriter() {}

    /** Returns the remaining timeout. An expired timeout becomes one millisecond, because 0 means no timeout. */
    public static long remainingMillis(long timeoutMillis, long waitedMillis) {
        return timeoutMillis == 0 ? 0 : Math.max(1, timeoutMillis - waitedMillis);
    }

    /** Encodes a request with its remaining timeout. The former leader has already validated the arguments. */
    public static byte[] encode(String lowerName, RespArguments arguments, long waitedMillis) {
        return switch (lowerName) {
            case "blpop", "brpop", "brpoplpush", "blmove", "bzpopmin", "bzpopmax" ->
                rewrite(arguments, arguments.count() - 1, /* inSeconds= */ true, waitedMillis);
            case "blmpop", "bzmpop" -> rewrite(arguments, 1, /* inSeconds= */ true, waitedMillis);
            case "xreadgroup" ->
                rewrite(arguments, optionValueIndex(arguments, 1, "BLOCK"), /* inSeconds= */ false, waitedMillis);
            case "qreceive" ->
                rewrite(arguments, optionValueIndex(arguments, 3, "WAIT"), /* inSeconds= */ false, waitedMillis);
            default -> RespRequestEncoder.encode(arguments);
        };
    }

    /**
     * Returns the index of an option's last value, or -1. Group, consumer and room names are skipped, because they can
     * equal an option name.
     */
    private static int optionValueIndex(RespArguments arguments, int first, String option) {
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
            // A scale of 3 prints the milliseconds as decimal seconds.
            return BigDecimal.valueOf(millis, inSeconds ? 3 : 0).toPlainString().getBytes(StandardCharsets.US_ASCII);
        });
    }
}
