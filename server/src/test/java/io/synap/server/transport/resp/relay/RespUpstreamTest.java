package io.synap.server.transport.resp.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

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
