package io.synap.server.data.pubsub;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespText;
import org.jspecify.annotations.Nullable;

/**
 * Encodes published messages for subscribers: as arrays in RESP2, as pushes in RESP3. Confined to one event loop.
 *
 * <p>The last message is kept, since all subscribers with the same pattern receive the same bytes, except for the first
 * one.
 */
final class RespPushEncoder {
    private static final int KEPT_BYTES_MAX = 256 * 1024;
    /** The maximum length of a type, a number, CR and LF. */
    private static final int HEADER_BYTES_MAX = 1 + RespText.LONG_DIGITS_MAX + 2;

    private static final int HEAD_BYTES_MAX = 32;

    private final NativeBuffer encoded = new NativeBuffer(4096);
    private @Nullable PubSubMessage message;
    private @Nullable ChannelPattern pattern;
    private int length;

    /** Encodes a message that matches a pattern; returns its length. */
    int encode(PubSubMessage published, ChannelPattern through, boolean resp3) {
        if (published != message || !through.equals(pattern)) {
            write(published, through);
        }
        RawMemory.putByte(encoded.address(), (byte) (resp3 ? '>' : '*'));
        return length;
    }

    /** The address of the last encoded message. */
    long address() {
        return encoded.address();
    }

    /** Releases the last message. */
    void clear() {
        message = null;
        pattern = null;
        encoded.shrinkTo(KEPT_BYTES_MAX);
    }

    private void write(PubSubMessage published, ChannelPattern through) {
        boolean named = !isExact(through);
        byte[] name = named ? through.bytes() : new byte[0];
        byte[] channel = published.channel();
        byte[] payload = published.payload();
        long most = HEAD_BYTES_MAX + 3L * (HEADER_BYTES_MAX + 2) + name.length + channel.length + payload.length;
        long start = encoded.ensure(most, 0);
        long at = RespText.putAscii(start, head(through));
        if (named) {
            at = putBulk(at, name);
        }
        at = putBulk(at, channel);
        at = putBulk(at, payload);
        length = Math.toIntExact(at - start);
        message = published;
        pattern = through;
    }

    private static boolean isExact(ChannelPattern pattern) {
        return switch (pattern.kind()) {
            case CHANNEL, SHARD_CHANNEL -> true;
            case GLOB, LEVELS -> false;
        };
    }

    private static String head(ChannelPattern pattern) {
        return switch (pattern.kind()) {
            case CHANNEL -> "*3\r\n$7\r\nmessage\r\n";
            case SHARD_CHANNEL -> "*3\r\n$8\r\nsmessage\r\n";
            case GLOB, LEVELS -> "*4\r\n$8\r\npmessage\r\n";
        };
    }

    private static long putBulk(long target, byte[] bytes) {
        RawMemory.putByte(target, (byte) '$');
        long at = RespText.putCrLf(RespText.putLong(target + 1, bytes.length));
        RawMemory.copy(bytes, 0, at, bytes.length);
        return RespText.putCrLf(at + bytes.length);
    }
}
