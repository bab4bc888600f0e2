package io.synap.server.process;

import io.synap.server.Eventually;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.util.Objects;

/** A client that writes rising numbers to a key until its connection ends. Thread-safe. */
public final class CounterWriter {
    private final String key;
    private final Thread thread;
    private volatile int confirmed;

    /** @param replicas how many replicas must have a number before it counts as confirmed */
    public CounterWriter(String key, int port, int replicas) {
        this.key = key;
        this.thread = Thread.ofVirtual().start(() -> {
            try (RespClient client = new RespClient(port)) {
                for (int i = 1; Objects.equals(client.call("SET", key, Integer.toString(i)), "OK"); i++) {
                    if (replicas == 0 || isOn(client, replicas)) {
                        confirmed = i;
                    }
                }
            } catch (IOException e) {
                // The server has ended.
            }
        });
    }

    private static boolean isOn(RespClient client, int replicas) throws IOException {
        return Objects.equals(client.call("WAIT", Integer.toString(replicas), "60000"), (long) replicas);
    }

    public String key() {
        return key;
    }

    public void awaitConfirmed(int count) {
        Eventually.until(() -> confirmed >= count);
    }

    /** The last confirmed number, after the connection has ended. */
    public int end() throws InterruptedException {
        thread.join();
        return confirmed;
    }
}
