package io.synap.server.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Repeats a transaction that increments a counter and publishes to a queue, and records when each was sent and
 * acknowledged. Thread-safe.
 */
public final class TimedWriter implements AutoCloseable {
    private static final int WRITES_MAX = 100_000;

    private record Write(long sentMillis, long acknowledgedMillis) {}

    private final String counter;
    private final String queue;
    private final Queue<Write> writes = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<Void> done;
    private volatile boolean isStopped;

    /** Starts writing, and closes the client at the end. */
    public TimedWriter(RespClient client, String counter, String queue) throws IOException {
        this.counter = counter;
        this.queue = queue;
        assertThat(client.call("QCREATE", queue)).isNotInstanceOf(RespClient.ErrorReply.class);
        this.done = CompletableFuture.runAsync(() -> write(client), Thread.ofPlatform()::start);
    }

    private void write(RespClient client) {
        try (client) {
            for (int i = 0; i < WRITES_MAX && !isStopped; i++) {
                assertThat(client.call("MULTI")).isEqualTo("OK");
                assertThat(client.call("INCR", counter)).isEqualTo("QUEUED");
                assertThat(client.call("QPUBLISH", queue, "x".repeat(100))).isEqualTo("QUEUED");
                long sentMillis = System.currentTimeMillis();
                assertThat(client.call("EXEC")).isInstanceOf(List.class);
                writes.add(new Write(sentMillis, System.currentTimeMillis()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public String queue() {
        return queue;
    }

    /** Waits for further writes. */
    public void awaitWrites(int count) {
        int expected = writes.size() + count;
        Eventually.until(() -> writes.size() >= expected || done.isDone());
    }

    /** Checks a restored server. This writer must be closed. */
    public void assertRestored(RespClient client, long untilMillis, long marginMillis) throws IOException {
        long acknowledged = writes.stream()
                .filter(write -> write.acknowledgedMillis() <= untilMillis - marginMillis)
                .count();
        long sent = writes.stream()
                .filter(write -> write.sentMillis() <= untilMillis + marginMillis)
                .count();
        long restored = Long.parseLong((String) Objects.requireNonNull(client.call("GET", counter)));
        assertThat(acknowledged).isPositive();
        assertThat(restored).as(counter).isBetween(acknowledged, sent);
        assertThat(client.call("QLEN", queue)).as(queue).isEqualTo(restored);
    }

    @Override
    public void close() {
        isStopped = true;
        done.join();
    }
}
