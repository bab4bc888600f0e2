package io.synap.server.process.linearizability;

import io.synap.server.process.ClusterProcesses;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.RespClient.ErrorReply;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A queue whose messages must be received until their receipt is confirmed. Thread-safe. */
final class QueueDeliveryWorkload implements ClusterWorkload {

    private static final String LEASE_MILLIS = "1000";
    private static final int BATCH = 10;

    private final String queue;
    private final AtomicInteger messages = new AtomicInteger();
    // Guarded by this.
    private final Set<String> published = new HashSet<>();
    private final Set<String> received = new HashSet<>();
    /** When the receipt of a message was confirmed. */
    private final Map<String, Long> done = new HashMap<>();

    private final Set<String> again = new TreeSet<>();

    QueueDeliveryWorkload(String prefix) {
        queue = prefix + "jobs";
    }

    void create(ClusterProcesses members, int leader) {
        members.create(leader, "QCREATE", queue, "LEASE", LEASE_MILLIS, "MAXDELIVERIES", "65535");
    }

    boolean use(RespClient leader, Random random) throws IOException {
        return random.nextInt(4) > 0 ? publish(leader) : receive(leader) != null;
    }

    private boolean publish(RespClient leader) throws IOException {
        String message = "m" + messages.incrementAndGet();
        if (leader.call("QPUBLISH", queue, message) instanceof ErrorReply) {
            return false;
        }
        synchronized (this) {
            published.add(message);
        }
        return true;
    }

    /** Returns how many messages there were; null if the member refuses. */
    private @Nullable Integer receive(RespClient leader) throws IOException {
        long begin = System.nanoTime();
        Object reply = leader.call("QRECEIVE", queue, "worker", "COUNT", Integer.toString(BATCH));
        if (reply instanceof ErrorReply) {
            return null;
        }
        List<?> batch = reply instanceof List<?> some ? some : List.of();
        for (Object each : batch) {
            String receipt = (String) ((List<?>) each).get(0);
            String message = (String) ((List<?>) each).get(1);
            receivedAt(begin, message);
            if (leader.call("QACK", queue, receipt) instanceof Long) {
                confirmed(message);
            }
        }
        return batch.size();
    }

    private synchronized void receivedAt(long begin, String message) {
        received.add(message);
        Long end = done.get(message);
        if (end != null && end - begin < 0) {
            again.add(message);
        }
    }

    private synchronized void confirmed(String message) {
        done.put(message, System.nanoTime());
    }

    @Override
    public synchronized int size() {
        return published.size() + done.size();
    }

    @Override
    public List<String> verify(RespClient leader) throws IOException {
        // A message can be leased to a client that has not received it.
        while (!"0".equals(String.valueOf(leader.call("QLEN", queue)))) {
            if (receive(leader) == null) {
                throw new IOException("the queue cannot be emptied");
            }
        }
        Set<String> lost = new TreeSet<>(published);
        lost.removeAll(received);
        return lost.isEmpty() && again.isEmpty()
                ? List.of()
                : List.of("messages are lost: " + lost + ", or received after their receipt was confirmed: " + again);
    }
}
