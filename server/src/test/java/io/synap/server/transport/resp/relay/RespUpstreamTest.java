package io.synap.server.transport.resp.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.synap.protocol.resp.RespLimits;
import io.synap.protocol.resp.RespParser;
import io.synap.server.transport.resp.codec.DirectBufferAddresses;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a forwarded connection that can fail over only after the former leader sends its RELEASED checkpoint. */
class RespUpstreamTest implements RespUpstream.Downstream {
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final RespUpstream upstream = new RespUpstream(this, channel, true);
    private final List<String> ends = new ArrayList<>();

    @BeforeEach
    void connect() {
        channel.freezeTime();
        channel.pipeline().addLast(upstream);
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    private void pass(int seconds) {
        channel.runPendingTasks();
        for (int i = 0; i < seconds; i++) {
            channel.advanceTimeBy(1, TimeUnit.SECONDS);
            channel.runPendingTasks();
        }
    }

    @Test
    void proxyDisconnectsItsClientIfTheOldLeaderIsSilentForOneSecondAfterFailover() {
        upstream.onLeaderLost();
        pass(0);
        assertThat(ends).isEmpty();
        pass(1);
        assertThat(ends).containsExactly("closes");
    }

    @Test
    void proxyDoesNotTimeOutWaitingForTheOldLeaderWhileBackpressurePausesReading() {
        upstream.setReading(false);
        upstream.onLeaderLost();
        pass(5);
        upstream.setReading(true);
        pass(1);
        assertThat(ends).isEmpty();

        channel.writeInbound(new RelayCheckpoint(0, RelayCheckpoint.RELEASED, null).encodeFrame(channel.alloc()));
        assertThat(ends).containsExactly("continues");
    }

    @Test
    void proxyDisconnectsItsClientIfTheOldLeaderIsStillSilentAfterBackpressureEnds() {
        upstream.setReading(false);
        upstream.onLeaderLost();
        pass(5);
        upstream.setReading(true);
        pass(2);
        assertThat(ends).containsExactly("closes");
    }

    @ParameterizedTest
    @CsvSource({"true, continues", "false, closes"})
    void onlyARetryableRequestIsResentWhenTheLeaderIsLostBeforeItsReply(boolean retryable, String end) {
        // This checkpoint unpins the connection.
        channel.writeInbound(new RelayCheckpoint(0, 0, null).encodeFrame(channel.alloc()));
        ByteBuf request = Unpooled.directBuffer()
                .writeBytes("*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n".getBytes(StandardCharsets.US_ASCII));
        long start = DirectBufferAddresses.of(request);
        RespParser parser = new RespParser(new RespLimits(16, 1024, 1024, 1024));
        upstream.send(parser, start, parser.parse(start, start + request.readableBytes()), retryable);
        upstream.flushBatch();
        request.release();

        channel.close().syncUninterruptibly();

        assertThat(ends).containsExactly(end);
    }

    @Override
    public void onUpstreamEnded(@Nullable Collection<ByteBuf> inFlightRequests) {
        ends.add(inFlightRequests == null ? "closes" : "continues");
    }

    @Override
    public void write(ByteBuf output) {
        output.release();
    }

    @Override
    public void onCheckpoint(RelayCheckpoint checkpoint) {
        // The tests change no session.
    }

    @Override
    public void resume() {
        // The tests send no request.
    }

    @Override
    public void failed(Throwable cause) {
        throw new AssertionError(cause);
    }
}
