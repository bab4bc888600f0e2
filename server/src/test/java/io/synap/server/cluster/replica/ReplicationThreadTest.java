package io.synap.server.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.replica.ReplicationLink;
import io.synap.server.Eventually;
import io.synap.server.core.socket.VertxInternals;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.transport.Transport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** A replication thread that does the socket I/O of its link. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ParameterizedClass
@MethodSource("transports")
class ReplicationThreadTest {
    /** More than the buffers of the kernel and of the link hold. */
    private static final int MANY_FRAMES = 32;

    private static final long HOUR_NANOS = TimeUnit.HOURS.toNanos(1);

    private final Vertx vertx;
    private final CompletableFuture<Void> testEnded = new CompletableFuture<>();
    private final Semaphore steps = new Semaphore(0);
    private TcpReplicationLink link;
    private Socket peer;
    private ReplicationThread thread;

    ReplicationThreadTest(Transport transport) {
        vertx = VertxInternals.create(new VertxOptions().setEventLoopPoolSize(1), transport);
    }

    static Stream<Transport> transports() {
        return Stream.of(Transport.NIO, Transport.EPOLL)
                .filter(Objects::nonNull)
                .filter(Transport::available);
    }

    @BeforeEach
    void connect() throws IOException {
        CompletableFuture<TcpReplicationLink> accepted = new CompletableFuture<>();
        InetAddress loopback = InetAddress.getLoopbackAddress();
        int port = vertx.createNetServer()
                .connectHandler(socket -> accepted.complete(new TcpReplicationLink(socket)))
                .listen(0, loopback.getHostAddress())
                .await()
                .actualPort();
        peer = new Socket(loopback, port);
        link = accepted.join();
        thread = new ReplicationThread("not started", () -> -1, () -> {});
    }

    @AfterEach
    void close() throws IOException {
        testEnded.complete(null);
        peer.close();
        thread.close();
        vertx.close().await();
    }

    /** Starts a thread that takes over the socket. The shared event loop is blocked from then on. */
    private void start(ReplicationThread.Step step) {
        AtomicBoolean isFirstStep = new AtomicBoolean(true);
        thread = new ReplicationThread(
                "replication",
                () -> {
                    if (isFirstStep.getAndSet(false)) {
                        thread.takeOverIo(link, vertx);
                        vertx.runOnContext(_ -> testEnded.join());
                    }
                    long delayNanos = step.run();
                    steps.release();
                    return delayNanos;
                },
                link::close);
        link.onChange(thread::wake);
        thread.start();
        steps.acquireUninterruptibly();
    }

    private static byte[] frame(int number) {
        byte[] frame = new byte[ReplicationLink.FRAME_BYTES_MAX];
        Arrays.fill(frame, (byte) number);
        return frame;
    }

    private void sendFromPeer(byte[] frame) throws IOException {
        DataOutputStream out = new DataOutputStream(peer.getOutputStream());
        out.writeInt(frame.length);
        out.write(frame);
    }

    private void assertPeerReceives(int frames) throws IOException {
        DataInputStream in = new DataInputStream(peer.getInputStream());
        for (int i = 0; i < frames; i++) {
            assertThat(Arrays.mismatch(in.readNBytes(in.readInt()), frame(i))).isEqualTo(-1);
        }
    }

    @Test
    void framesThatWaitForASlowPeerAreSentAfterTheTakeover() throws IOException {
        for (int i = 0; i < MANY_FRAMES; i++) {
            link.send(frame(i));
        }
        start(() -> HOUR_NANOS);

        assertPeerReceives(MANY_FRAMES);
    }

    @Test
    void threadThatEndsByItselfSendsItsLastFramesBeforeItClosesTheSocket() throws IOException {
        start(() -> {
            for (int i = 0; i < MANY_FRAMES; i++) {
                link.send(frame(i));
            }
            return -1;
        });

        assertPeerReceives(MANY_FRAMES);
        assertThat(peer.getInputStream().read()).isEqualTo(-1);
        Eventually.until(thread.ended().toCompletableFuture()::isDone);
    }

    @Test
    void threadThatNeverPausesStillReadsItsSocket() throws IOException {
        start(() -> {
            for (byte[] frame = link.receive(); frame != null; frame = link.receive()) {
                link.send(frame);
            }
            return 0;
        });
        for (int i = 0; i < MANY_FRAMES; i++) {
            sendFromPeer(frame(i));
        }

        assertPeerReceives(MANY_FRAMES);
    }

    @Test
    void noWakeUpIsLost() {
        start(() -> HOUR_NANOS);

        for (int i = 0; i < 10_000; i++) {
            var _ = steps.drainPermits();
            thread.wake();
            steps.acquireUninterruptibly();
        }
    }

    @Test
    void closeDoesNotWaitForASlowPeer() {
        for (int i = 0; i < MANY_FRAMES; i++) {
            link.send(frame(i));
        }
        start(() -> HOUR_NANOS);

        thread.close();

        assertThat(link.isOpen()).isFalse();
    }

    @Test
    void framesOfAConnectionThatClosedBeforeTheTakeoverAreReceived() throws IOException {
        sendFromPeer(new byte[] {7});
        peer.close();
        Eventually.until(() -> !link.isOpen());

        start(() -> HOUR_NANOS);

        assertThat(link.receive()).containsExactly(7);
        assertThatThrownBy(link::receive).hasMessage("the connection was closed");
    }
}
