package io.synap.server.transport.resp.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.synap.server.transport.resp.codec.ReplyPart.Text;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Buffers of pending output are not much larger than their content. */
class ConnectionBufferAccountingTest {
    private static ByteBuf segment(int capacity, int length) {
        return ByteBufAllocator.DEFAULT.directBuffer(capacity).writeZero(length);
    }

    @Test
    void shrinkingAMostlyEmptyBufferReturnsAnExactSizeCopyAndFreesTheOriginal() {
        ByteBuf segment = segment(16_384, 5);
        ByteBuf fitted = ConnectionBufferAccounting.compactIfMostlyEmpty(segment);
        assertThat(segment.refCnt()).isZero();
        assertThat(fitted.readableBytes()).isEqualTo(5);
        assertThat(fitted.capacity()).isEqualTo(5);
        assertThat(ConnectionBufferAccounting.compactIfMostlyEmpty(fitted)).isSameAs(fitted);
        fitted.release();
    }

    @Test
    void bufferThatIsAQuarterFullIsNotShrunk() {
        ByteBuf segment = segment(16_384, 4_096);
        assertThat(ConnectionBufferAccounting.compactIfMostlyEmpty(segment)).isSameAs(segment);
        segment.release();
    }

    @Test
    void queueingAShortReplyCopiesItAndImmediatelyFreesItsOversizedBuffer() {
        ByteBuf segment = segment(16_384, 5);
        PendingOutputQueue held = new PendingOutputQueue();
        held.add(List.of(new Text(segment)), 1);
        assertThat(segment.refCnt()).isZero();
        assertThat(held.textBytes()).isEqualTo(5);
        held.release();
        assertThat(held.textBytes()).isZero();
    }
}
