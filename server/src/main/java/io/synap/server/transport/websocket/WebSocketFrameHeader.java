package io.synap.server.transport.websocket;

import io.netty.buffer.ByteBuf;

/** Headers of frames that a server sends, which have no mask (RFC 6455, section 5.2). Stateless. */
final class WebSocketFrameHeader {
    static final int CONTINUATION = 0;
    static final int TEXT = 1;
    static final int BINARY = 2;
    static final int CLOSE = 8;
    static final int PING = 9;
    static final int PONG = 10;

    static final int FIN = 0x80;
    /** The message is compressed. */
    static final int RSV1 = 0x40;

    /** The longest header. */
    static final int BYTES_MAX = 10;

    static final int CONTROL_BYTES_MAX = 125;

    private static final int LENGTH_16_BIT = 126;
    private static final int LENGTH_64_BIT = 127;

    private WebSocketFrameHeader() {}

    /** The length of the header before a payload of this length. */
    static int bytes(int length) {
        if (length < LENGTH_16_BIT) {
            return 2;
        }
        return length <= 0xffff ? 4 : BYTES_MAX;
    }

    /**
     * Writes a frame header.
     *
     * @param firstByte the flags and the opcode
     */
    static void write(ByteBuf target, int firstByte, int length) {
        target.writeByte(firstByte);
        if (length < LENGTH_16_BIT) {
            target.writeByte(length);
        } else if (length <= 0xffff) {
            target.writeByte(LENGTH_16_BIT).writeShort(length);
        } else {
            target.writeByte(LENGTH_64_BIT).writeLong(length);
        }
    }
}
