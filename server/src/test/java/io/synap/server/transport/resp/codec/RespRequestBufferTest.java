package io.synap.server.transport.resp.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.synap.protocol.resp.RespParser;
import io.synap.server.transport.resp.RespTestServer;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** A request that arrives in many reads is copied a few times, however many arguments it has. */
class RespRequestBufferTest {
    private static final int READ_BYTES = 64 * 1024;
    private static final int REQUEST_BYTES_MAX = 64 * 1024 * 1024;

    @Test
    void bufferIsReallocatedOnlyAFewTimesWhileALargeMsetArrives() {
        assertThat(copies(400)).isLessThan(15);
        assertThat(copies(1_600)).isLessThan(15 + 5);
    }

    @Test
    void bufferGrowsToExactlyFitTheDeclaredLengthOfALargeBulkString() {
        RespParser parser = new RespParser(RespTestServer.limits(16 * 1024 * 1024));
        RespRequestBuffer buffer = buffer();
        String head = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1000000\r\n";
        read(buffer, parser, Unpooled.copiedBuffer(head, StandardCharsets.US_ASCII));
        read(buffer, parser, Unpooled.wrappedBuffer(new byte[READ_BYTES]));
        assertThat(buffer.capacity()).isEqualTo(head.length() + 1_000_002);
        buffer.release();
    }

    /** The number of times that the buffer moves while an MSET with values of 10,000 bytes arrives. */
    private static int copies(int values) {
        StringBuilder request = new StringBuilder("*" + (2 * values + 1) + "\r\n$4\r\nMSET\r\n");
        String pair = "$1\r\nk\r\n$10000\r\n" + "v".repeat(10_000) + "\r\n";
        request.repeat(pair, values);
        ByteBuf arriving = Unpooled.copiedBuffer(request, StandardCharsets.US_ASCII);
        RespParser parser = new RespParser(RespTestServer.limits(16 * 1024 * 1024));
        RespRequestBuffer buffer = buffer();
        int copies = 0;
        long before = 0;
        while (arriving.isReadable()) {
            read(buffer, parser, arriving.readSlice(Math.min(READ_BYTES, arriving.readableBytes())));
            if (buffer.address() != before) {
                copies++;
                before = buffer.address();
            }
        }
        assertThat(parser.arguments().count()).isEqualTo(2 * values + 1);
        buffer.release();
        return copies;
    }

    private static void read(RespRequestBuffer buffer, RespParser parser, ByteBuf part) {
        buffer.append(part, parser);
        parser.parse(buffer.address(), buffer.address() + buffer.length());
    }

    private static RespRequestBuffer buffer() {
        return new RespRequestBuffer(ByteBufAllocator.DEFAULT, usual -> usual, REQUEST_BYTES_MAX);
    }
}
