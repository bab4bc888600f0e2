package io.synap.bench.failover;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.LoadThreads;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.websocket.CheckedSubscriber;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Appends numbered events to a room from a background thread, and switches to the next member after a failure. No
 * number is sent twice, so any duplicate is caused by the server. Call it only from the measuring thread.
 */
public final class FailoverAppender implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofMillis(100);

    private final LoadThreads thread = new LoadThreads(1);

    /** The sequence numbers of the acknowledged events. Guarded by this. */
    private final BitSet acknowledged = new BitSet();

    private final AtomicInteger nextSequence = new AtomicInteger();

    /** Appending stops when an event with this sequence number or a higher one is acknowledged. */
    private volatile int finalSequence = Integer.MAX_VALUE;

    private volatile boolean closed;
    private volatile String lastFailure = "no response";

    public FailoverAppender(List<BenchServer> members, String room) {
        var _ = thread.start(() -> {
            for (int attempt = 0; running(); attempt++) {
                append(members.get(attempt % members.size()), room);
            }
        });
    }

    private synchronized boolean running() {
        return !closed && acknowledged.length() <= finalSequence;
    }

    private void append(BenchServer member, String room) {
        try (BenchRespClient client = member.connect()) {
            while (running()) {
                int number = nextSequence.getAndIncrement();
                var _ = client.text("XADD", room, "*", "data", CheckedSubscriber.DATA_PREFIX + number);
                synchronized (this) {
                    acknowledged.set(number);
                }
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        } catch (IOException | MeasurementException e) {
            lastFailure = e.toString();
            LockSupport.parkNanos(PAUSE.toNanos());
        }
    }

    public synchronized BitSet acknowledged() {
        return (BitSet) acknowledged.clone();
    }

    /** Waits for the acknowledgement of an event that is sent after this call, and returns its number. */
    public int awaitNext() throws IOException, InterruptedException {
        return await(nextSequence.get());
    }

    /** Stops appending after one more acknowledged event, and returns that event's number. */
    public int finish() throws IOException, InterruptedException {
        synchronized (this) {
            finalSequence = nextSequence.get();
        }
        return await(finalSequence);
    }

    private int await(int number) throws IOException, InterruptedException {
        if (!thread.await(() -> acknowledged().length() > number, FailoverClient.TIMEOUT)) {
            throw new MeasurementException("appends have not resumed: " + lastFailure);
        }
        return acknowledged().length() - 1;
    }

    @Override
    public void close() {
        closed = true;
        thread.close();
    }
}
