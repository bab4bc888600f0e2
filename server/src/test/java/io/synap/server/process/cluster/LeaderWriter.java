package io.synap.server.process.cluster;

import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** Writes rising numbers to one key, at whichever member leads, and remembers the longest pause. */
final class LeaderWriter implements AutoCloseable {
    private static final int REPLY_MILLIS_MAX = 5_000;

    private final ClusterProcesses members;
    private final String key;
    private final Thread thread;
    private volatile long confirmed;
    private volatile long longestNanos;
    private volatile boolean over;

    LeaderWriter(ClusterProcesses members, String key) {
        this.members = members;
        this.key = key;
        this.thread = Thread.ofVirtual().start(this::write);
    }

    private void write() {
        long last = System.nanoTime();
        long number = 1;
        for (int member = 0; !over; member = (member + 1) % members.started()) {
            try (RespClient client = new RespClient(members.get(member).respPort(), REPLY_MILLIS_MAX)) {
                while (!over && "OK".equals(client.call("SET", key, Long.toString(number)))) {
                    confirmed = number++;
                    long now = System.nanoTime();
                    longestNanos = Math.max(longestNanos, now - last);
                    last = now;
                }
            } catch (IOException e) {
                // The next member may lead.
                Thread.onSpinWait();
            }
        }
    }

    /** Waits until so many more writes are confirmed, and forgets the longest pause before. */
    void settle(int writes) {
        awaitMore(writes);
        longestNanos = 0;
    }

    void awaitMore(int writes) {
        long enough = confirmed + writes;
        Eventually.until(() -> confirmed >= enough);
    }

    long longestMillis() {
        return TimeUnit.NANOSECONDS.toMillis(longestNanos);
    }

    @Override
    public void close() {
        over = true;
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
