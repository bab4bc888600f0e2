package io.synap.bench.websocket;

import io.synap.bench.system.MeasurementException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Splits the data from a server into messages (RFC 6455, section 5). A complete frame is processed in the buffer; only
 * incomplete ones are copied, so an idle connection uses no memory. Confined to one thread.
 */
final class WebSocketFrameDecoder {
    private static final byte[] EMPTY = new byte[0];
    private static final int FINAL = 0x80;
    private static final int CONTINUATION = 0x0;
    private static final int TEXT = 0x1;
    private static final int BINARY = 0x2;
    private static final int CLOSE = 0x8;
    private static final int PING = 0x9;
    private static final int PONG = 0xA;
    private static final int LENGTH_16 = 126;
    private static final int LENGTH_64 = 127;
    private static final int MASKED = 0x80;
    private static final long MESSAGE_BYTES_MAX = 64L << 20;

    /** Receives messages; the bytes are valid during the call. */
    interface Frames {
        void message(byte[] bytes, int from, int length);

        void ping(byte[] bytes, int from, int length);
    }

    private final Frames frames;
    private byte[] partialFrame = EMPTY;
    private int partialLength;
    private byte[] fragments = EMPTY;
    private int fragmentsLength;

    WebSocketFrameDecoder(Frames frames) {
        this.frames = frames;
    }

    void receive(byte[] bytes, int from, int to) {
        if (partialLength == 0) {
            int end = decodeFrames(bytes, from, to);
            bufferPartial(bytes, end, to);
            return;
        }
        bufferPartial(bytes, from, to);
        int end = decodeFrames(partialFrame, 0, partialLength);
        System.arraycopy(partialFrame, end, partialFrame, 0, partialLength - end);
        partialLength -= end;
        if (partialLength == 0) {
            partialFrame = EMPTY;
        }
    }

    private void bufferPartial(byte[] bytes, int from, int to) {
        int length = to - from;
        if (partialFrame.length - partialLength < length) {
            partialFrame = Arrays.copyOf(partialFrame, Math.max(partialLength + length, 2 * partialFrame.length));
        }
        System.arraycopy(bytes, from, partialFrame, partialLength, length);
        partialLength += length;
    }

    /** Processes all complete frames; returns the position of the first incomplete one. */
    private int decodeFrames(byte[] bytes, int from, int to) {
        int at = from;
        while (to - at >= 2) {
            int header = headerBytes(bytes[at + 1]);
            if (to - at < header) {
                return at;
            }
            long length = payloadBytes(bytes, at + 1, header);
            if (length > MESSAGE_BYTES_MAX) {
                throw new MeasurementException("a frame of " + length + " bytes");
            }
            if (to - at - header < length) {
                return at;
            }
            handleFrame(bytes[at], bytes, at + header, (int) length);
            at += header + (int) length;
        }
        return at;
    }

    private static int headerBytes(byte second) {
        if ((second & MASKED) != 0) {
            throw new MeasurementException("the server masks its frames");
        }
        return switch (second) {
            case LENGTH_16 -> 4;
            case LENGTH_64 -> 10;
            default -> 2;
        };
    }

    private static long payloadBytes(byte[] bytes, int at, int header) {
        if (header == 2) {
            return bytes[at];
        }
        long length = 0;
        for (int i = 1; i < header - 1; i++) {
            length = length << 8 | (bytes[at + i] & 0xff);
        }
        return length;
    }

    private void handleFrame(byte first, byte[] bytes, int from, int length) {
        switch (first & 0x7f) {
            case TEXT, BINARY, CONTINUATION -> handleFragment((first & FINAL) != 0, bytes, from, length);
            case PING -> frames.ping(bytes, from, length);
            case PONG -> {
                // unsolicited pongs are allowed
            }
            case CLOSE -> throw closed(bytes, from, length);
            default -> throw new MeasurementException("a frame with the invalid first byte " + (first & 0xff));
        }
    }

    private void handleFragment(boolean last, byte[] bytes, int from, int length) {
        if (last && fragmentsLength == 0) {
            frames.message(bytes, from, length);
            return;
        }
        if (fragments.length - fragmentsLength < length) {
            fragments = Arrays.copyOf(fragments, Math.max(fragmentsLength + length, 2 * fragments.length));
        }
        System.arraycopy(bytes, from, fragments, fragmentsLength, length);
        fragmentsLength += length;
        if (last) {
            frames.message(fragments, 0, fragmentsLength);
            fragments = EMPTY;
            fragmentsLength = 0;
        }
    }

    private static MeasurementException closed(byte[] bytes, int from, int length) {
        String reason = length < 2
                ? "without a code"
                : ((bytes[from] & 0xff) << 8 | (bytes[from + 1] & 0xff)) + " "
                        + new String(bytes, from + 2, length - 2, StandardCharsets.UTF_8);
        return new MeasurementException("the server closed a WebSocket: " + reason.strip());
    }
}
