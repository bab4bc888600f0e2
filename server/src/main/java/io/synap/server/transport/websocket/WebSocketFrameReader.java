package io.synap.server.transport.websocket;

import io.netty.buffer.ByteBuf;
import io.synap.server.core.value.Utf8;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Parses one client's frames incrementally and assembles them into messages (RFC 6455, section 5). Errors, including
 * invalid UTF-8, are detected at the first bad byte. Confined to its event loop. Between messages it holds no buffer.
 */
final class WebSocketFrameReader {
    /** The opcode bits of the first header byte. */
    private static final int OPCODE_MASK = 0x0f;

    /** The payload length bits of the second header byte. */
    private static final int LENGTH_MASK = 0x7f;

    /** The reserved bits of the first header byte that no supported extension uses. */
    private static final int RSV2_RSV3_BITS = 0x30;

    /** Receives messages and control frames. */
    interface Receiver {
        /** A complete message. Text is valid UTF-8. */
        void onMessage(boolean binary, byte[] content);

        void onPing(byte[] payload);

        /**
         * Called for a close frame.
         *
         * @param code {@link CloseCode#NO_STATUS} when the frame has none
         */
        void onClose(int code, String reason);

        /** Whether one more frame may be read now. */
        boolean acceptsFrame();

        /** Returns whether the subprotocol allows binary or text messages, respectively. */
        boolean supportsMessageType(boolean binary);
    }

    private static final VarHandle LITTLE_ENDIAN_LONG_VIEW =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final byte[] EMPTY = new byte[0];
    private static final int HEADER_BYTES_MAX = 14;

    /** The bytes of an announced message that are allocated in advance. */
    private static final int PREALLOCATED_BYTES = 16 * 1024;

    private static final int NO_MESSAGE = 0;

    private final int messageBytesMax;
    private final @Nullable PerMessageDeflate compression;

    // The state of the current frame.
    private final byte[] header = new byte[HEADER_BYTES_MAX];
    private int headerBytesRead;
    private boolean inPayload;
    private int firstByte;
    private int payloadBytesLeft;
    private int maskingKey;
    private int unmaskedByteCount;
    private byte[] controlPayload = EMPTY;

    // The state of the current message.
    private int messageOpcode = NO_MESSAGE;
    private boolean compressed;
    private byte[] content = EMPTY;
    private int messageLength;
    private int utf8State = Utf8.ACCEPT;
    private boolean discarding;

    /**
     * Creates a reader.
     *
     * @param compression null when messages may not be compressed
     */
    WebSocketFrameReader(int messageBytesMax, @Nullable PerMessageDeflate compression) {
        this.messageBytesMax = messageBytesMax;
        this.compression = compression;
    }

    /** The buffered bytes of an incomplete message. */
    int bufferedBytes() {
        return content.length;
    }

    /** Drops the incomplete message and all later ones, because the connection closes. Control frames are still read. */
    void discardMessages() {
        discarding = true;
        content = EMPTY;
        messageLength = 0;
        if (compression != null) {
            compression.releaseWindow();
        }
    }

    /**
     * Reads all frames, or until the receiver accepts no more. The rest stays in the buffer.
     *
     * @throws WebSocketProtocolException if the client breaks the protocol
     */
    void read(ByteBuf in, Receiver receiver) {
        while (true) {
            if (!inPayload) {
                if ((headerBytesRead == 0 && !receiver.acceptsFrame()) || !readHeader(in)) {
                    return;
                }
                beginFrame(in, receiver);
            }
            if (!readPayload(in)) {
                return;
            }
            inPayload = false;
            endFrame(receiver);
        }
    }

    private boolean readHeader(ByteBuf in) {
        while (headerBytesRead < 2 || headerBytesRead < headerLength()) {
            if (!in.isReadable()) {
                return false;
            }
            header[headerBytesRead++] = in.readByte();
            if (headerBytesRead == 2) {
                validateFirstTwoBytes();
            }
        }
        return true;
    }

    /**
     * Returns the header's length: 2 bytes, an extended length of 2 bytes (marker 126) or 8 bytes (marker 127), and the
     * 4-byte masking key.
     */
    private int headerLength() {
        return switch (header[1] & LENGTH_MASK) {
            case 126 -> 8;
            case 127 -> HEADER_BYTES_MAX;
            default -> 6;
        };
    }

    private void validateFirstTwoBytes() {
        int flagsAndOpcode = header[0];
        int frameOpcode = flagsAndOpcode & OPCODE_MASK;
        boolean startsMessage = frameOpcode == WebSocketFrameHeader.TEXT || frameOpcode == WebSocketFrameHeader.BINARY;
        boolean mayCompress = startsMessage && compression != null;
        if ((flagsAndOpcode & RSV2_RSV3_BITS) != 0
                || ((flagsAndOpcode & WebSocketFrameHeader.RSV1) != 0 && !mayCompress)) {
            throw violation("a reserved bit is set");
        }
        // The MASK flag is the sign bit of the second byte.
        if (header[1] >= 0) {
            throw violation("the frame is not masked");
        }
        if (frameOpcode >= WebSocketFrameHeader.CLOSE) {
            validateControlFrame(frameOpcode);
        } else if (startsMessage && messageOpcode != NO_MESSAGE) {
            throw violation("a message starts within another");
        } else if (frameOpcode == WebSocketFrameHeader.CONTINUATION && messageOpcode == NO_MESSAGE) {
            throw violation("there is no message to continue");
        } else if (frameOpcode > WebSocketFrameHeader.BINARY) {
            throw violation("the opcode is reserved");
        }
    }

    private void validateControlFrame(int frameOpcode) {
        if (frameOpcode > WebSocketFrameHeader.PONG) {
            throw violation("the opcode is reserved");
        }
        if ((header[0] & WebSocketFrameHeader.FIN) == 0) {
            throw violation("a control frame is fragmented");
        }
        int length = header[1] & LENGTH_MASK;
        if (length > WebSocketFrameHeader.CONTROL_BYTES_MAX) {
            throw violation("a control frame is longer than 125 bytes");
        }
        if (frameOpcode == WebSocketFrameHeader.CLOSE && length == 1) {
            throw violation("the close code is incomplete");
        }
    }

    private void beginFrame(ByteBuf in, Receiver receiver) {
        long length = payloadLength();
        // The last four header bytes are the masking key. It is stored little-endian, as unmask reads the payload.
        int offset = headerBytesRead - 4;
        maskingKey = (header[offset] & 0xff)
                | (header[offset + 1] & 0xff) << 8
                | (header[offset + 2] & 0xff) << 16
                | (header[offset + 3] & 0xff) << 24;
        unmaskedByteCount = 0;
        headerBytesRead = 0;
        inPayload = true;
        firstByte = header[0];
        if ((firstByte & OPCODE_MASK) >= WebSocketFrameHeader.CLOSE) {
            payloadBytesLeft = (int) length;
            controlPayload = payloadBytesLeft == 0 ? EMPTY : new byte[payloadBytesLeft];
            return;
        }
        int frameOpcode = firstByte & OPCODE_MASK;
        if (frameOpcode != WebSocketFrameHeader.CONTINUATION) {
            if (!receiver.supportsMessageType(frameOpcode == WebSocketFrameHeader.BINARY)) {
                throw new WebSocketProtocolException(
                        CloseCode.UNSUPPORTED_DATA,
                        frameOpcode == WebSocketFrameHeader.BINARY
                                ? "binary messages need the subprotocol synap.v1.proto"
                                : "text messages need the subprotocol synap.v1.json");
            }
            messageOpcode = frameOpcode;
            compressed = (firstByte & WebSocketFrameHeader.RSV1) != 0;
            utf8State = Utf8.ACCEPT;
        }
        if (length > messageBytesMax - messageLength) {
            throw new WebSocketProtocolException(
                    CloseCode.TOO_BIG, "larger than " + messageBytesMax + " bytes (websocket.message_bytes_max)");
        }
        payloadBytesLeft = (int) length;
        growMessageBuffer(in.readableBytes());
    }

    /** Decodes the payload length. After the marker 126 or 127, it is the big-endian number before the masking key. */
    private long payloadLength() {
        int shortLength = header[1] & LENGTH_MASK;
        if (shortLength < 126) {
            return shortLength;
        }
        long length = 0;
        for (int i = 2; i < headerBytesRead - 4; i++) {
            length = length << 8 | (header[i] & 0xff);
        }
        if (length < 0 || length < (shortLength == 126 ? 126 : 0x10000)) {
            throw violation("the length is not written in the shortest form");
        }
        return length;
    }

    /** Grows the message buffer for the available bytes, and for some of the announced ones. */
    private void growMessageBuffer(int readable) {
        int needed = messageLength + Math.min(payloadBytesLeft, Math.max(readable, 1));
        if (needed > content.length && !discarding) {
            int doubled = (int) Math.min(messageBytesMax, Math.max(content.length * 2L, PREALLOCATED_BYTES));
            // The total length is known only at the last fragment. Growing to an exact size for each fragment would
            // copy the message each time.
            boolean isLast = (firstByte & WebSocketFrameHeader.FIN) != 0;
            content = Arrays.copyOf(
                    content, Math.max(needed, isLast ? Math.min(messageLength + payloadBytesLeft, doubled) : doubled));
        }
    }

    /** Reads the available part of the payload. Returns true when it is complete. */
    private boolean readPayload(ByteBuf in) {
        int length = Math.min(payloadBytesLeft, in.readableBytes());
        boolean isControl = (firstByte & OPCODE_MASK) >= WebSocketFrameHeader.CLOSE;
        if (length > 0) {
            if (isControl) {
                int offset = controlPayload.length - payloadBytesLeft;
                in.readBytes(controlPayload, offset, length);
                unmask(controlPayload, offset, offset + length);
            } else if (discarding) {
                in.skipBytes(length);
            } else {
                growMessageBuffer(length);
                in.readBytes(content, messageLength, length);
                unmask(content, messageLength, messageLength + length);
                checkUtf8(messageLength, messageLength + length);
                messageLength += length;
            }
            payloadBytesLeft -= length;
        }
        return payloadBytesLeft == 0;
    }

    private void checkUtf8(int from, int to) {
        if (messageOpcode == WebSocketFrameHeader.TEXT && !compressed) {
            utf8State = Utf8.check(utf8State, content, from, to);
            if (utf8State == Utf8.REJECT) {
                throw invalidUtf8();
            }
        }
    }

    /**
     * XORs a range with the masking key, eight bytes at a time. The key is rotated to continue where the previous chunk
     * ended, and the multiplication copies it into both halves of a long.
     */
    private void unmask(byte[] bytes, int from, int to) {
        int rotated = Integer.rotateRight(maskingKey, 8 * (unmaskedByteCount & 3));
        long mask64 = (rotated & 0xffff_ffffL) * 0x1_0000_0001L;
        int i = from;
        for (; i + 8 <= to; i += 8) {
            LITTLE_ENDIAN_LONG_VIEW.set(bytes, i, (long) LITTLE_ENDIAN_LONG_VIEW.get(bytes, i) ^ mask64);
        }
        for (int shift = 0; i < to; i++, shift += 8) {
            bytes[i] ^= (byte) (mask64 >>> shift);
        }
        unmaskedByteCount += to - from;
    }

    private void endFrame(Receiver receiver) {
        switch (firstByte & OPCODE_MASK) {
            case WebSocketFrameHeader.PING -> receiver.onPing(takeControlPayload());
            case WebSocketFrameHeader.PONG -> controlPayload = EMPTY;
            case WebSocketFrameHeader.CLOSE -> handleCloseFrame(takeControlPayload(), receiver);
            default -> {
                if ((firstByte & WebSocketFrameHeader.FIN) != 0) {
                    endMessage(receiver);
                }
            }
        }
    }

    private byte[] takeControlPayload() {
        byte[] payload = controlPayload;
        controlPayload = EMPTY;
        return payload;
    }

    private static void handleCloseFrame(byte[] payload, Receiver receiver) {
        if (payload.length == 0) {
            receiver.onClose(CloseCode.NO_STATUS, "");
            return;
        }
        int code = (payload[0] & 0xff) << 8 | (payload[1] & 0xff);
        if (!CloseCode.isValid(code)) {
            throw violation("the close code may not be sent");
        }
        if (Utf8.check(Utf8.ACCEPT, payload, 2, payload.length) != Utf8.ACCEPT) {
            throw invalidUtf8();
        }
        receiver.onClose(code, new String(payload, 2, payload.length - 2, StandardCharsets.UTF_8));
    }

    private void endMessage(Receiver receiver) {
        byte[] payload = messageLength == content.length ? content : Arrays.copyOf(content, messageLength);
        boolean binary = messageOpcode == WebSocketFrameHeader.BINARY;
        PerMessageDeflate inflater = compressed ? compression : null;
        content = EMPTY;
        messageLength = 0;
        messageOpcode = NO_MESSAGE;
        if (discarding) {
            return;
        }
        if (inflater != null) {
            payload = inflater.inflate(payload, messageBytesMax);
            utf8State = binary ? Utf8.ACCEPT : Utf8.check(Utf8.ACCEPT, payload, 0, payload.length);
        }
        if (!binary && utf8State != Utf8.ACCEPT) {
            throw invalidUtf8();
        }
        receiver.onMessage(binary, payload);
    }

    private static WebSocketProtocolException violation(String reason) {
        return new WebSocketProtocolException(CloseCode.PROTOCOL_ERROR, reason);
    }

    private static WebSocketProtocolException invalidUtf8() {
        return new WebSocketProtocolException(CloseCode.INVALID_DATA, "the text is not UTF-8");
    }
}
