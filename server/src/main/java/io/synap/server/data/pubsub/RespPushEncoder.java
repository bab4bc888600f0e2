package io.synap.server.data.pubsub;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespText;
import org.jspecify.annotations.Nullable;

/**
 * Encodes published messages for subscribers: as arrays in RESP2, as pushes in RESP3. Confined to one event loop.
 *
 * <p>The last encoding is cached, because all subscribers with the same pattern receive the same bytes, except for the
 * leading type byte.
 */
final class RespPushEncoder {
    private static final int RETAINED_BYTES_MAX = 256 * 1024;
    /** The maximum length of a type, a number, CR and LF. */
    private static final int HEADER_BYTES_MAX = 1 + RespText.LONG_DIGITS_MAX + 2;

    private static final int PREFIX_BYTES_MAX = 32;

    private final NativeBuffer encoded = new NativeBuffer(4096);
    private @Nullable PubSubMessage cachedMessage;
    private @Nullable ChannelPattern cachedPattern;
    private int length;

    /** Encodes a message that matches a pattern; returns its length. */
    int encode(PubSubMessage published, ChannelPattern matchedPattern, boolean resp3) {
        if (published != cachedMessage || !matchedPattern.equals(cachedPattern)) {
            write(published, matchedPattern);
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
        cachedMessage = null;
        cachedPattern = null;
        encoded.releaseIfLargerThan(RETAINED_BYTES_MAX);
    }

    private void write(PubSubMessage published, ChannelPattern matchedPattern) {
        boolean includesPattern = !isExact(matchedPattern);
        byte[] name = includesPattern ? matchedPattern.bytes() : new byte[0];
        byte[] channel = published.channel();
        byte[] payload = published.payload();
        long lengthMax = PREFIX_BYTES_MAX + 3L * (HEADER_BYTES_MAX + 2) + name.length + channel.length + payload.length;
        long start = encoded.ensureCapacity(lengthMax, 0);
        long position = RespText.putAscii(start, prefix(matchedPattern));
        if (includesPattern) {
            position = putBulk(position, name);
        }
        position = putBulk(position, channel);
        position = putBulk(position, payload);
        length = Math.toIntExact(position - start);
        cachedMessage = published;
        cachedPattern = matchedPattern;
    }

    private static boolean isExact(ChannelPattern pattern) {
        return switch (pattern.kind()) {
            case CHANNEL, SHARD_CHANNEL -> true;
            case GLOB, LEVELS -> false;
        };
    }

    private static String prefix(ChannelPattern pattern) {
        return switch (pattern.kind()) {
            case CHANNEL -> "*3\r\n$7\r\nmessage\r\n";
            case SHARD_CHANNEL -> "*3\r\n$8\r\nsmessage\r\n";
            case GLOB, LEVELS -> "*4\r\n$8\r\npmessage\r\n";
        };
    }

    private static long putBulk(long target, byte[] bytes) {
        RawMemory.putByte(target, (byte) '$');
        long position = RespText.putCrLf(RespText.putLong(target + 1, bytes.length));
        RawMemory.copy(bytes, 0, position, bytes.length);
        return RespText.putCrLf(position + bytes.length);
    }
}
