package io.synap.server.transport.embedded;

import io.synap.client.error.SynapClientException;
import io.synap.client.transport.AnswerThread;
import io.synap.client.transport.Transport;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.security.ClientIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Accepts clients in the server's process. Thread-safe.
 *
 * <p>There are a few loops, and the calls of a thread always use the same one. Callers' threads execute the commands. A
 * helper thread does the work that is due while no caller is inside a loop: timeouts, synced logs and events.
 */
public final class EmbeddedEndpoint implements AutoCloseable {
    private static final int LOOPS_MAX = 16;
    private static final long PRESENCE_SWEEP_MILLIS = 250;

    private final DataNode node;
    private final ScheduledThreadPoolExecutor helper;
    private final List<EmbeddedEventLoop> loops = new ArrayList<>();
    private final Set<EmbeddedTransport> transports = ConcurrentHashMap.newKeySet();
    private final AtomicInteger transportCount = new AtomicInteger();
    private volatile @Nullable Thread helperThread;
    private volatile boolean closed;

    /**
     * @param metrics creates the counters of one loop
     * @param subscriptionsMax how many subscriptions one client may have
     */
    public EmbeddedEndpoint(
            EmbeddedCommandProvider services, Supplier<CommandMetricsRecorder> metrics, int subscriptionsMax) {
        this(services, metrics, subscriptionsMax, defaultLoopCount());
    }

    EmbeddedEndpoint(
            EmbeddedCommandProvider services,
            Supplier<CommandMetricsRecorder> metrics,
            int subscriptionsMax,
            int loopCount) {
        node = services.node();
        helper = new ScheduledThreadPoolExecutor(1, task -> {
            Thread thread = new Helper(task);
            thread.setDaemon(true);
            helperThread = thread;
            return thread;
        });
        helper.setRemoveOnCancelPolicy(true);
        for (int i = 0; i < loopCount; i++) {
            loops.add(new EmbeddedEventLoop(services, metrics.get(), subscriptionsMax, helper));
        }
        var _ = helper.scheduleWithFixedDelay(
                services::sweepPresence, PRESENCE_SWEEP_MILLIS, PRESENCE_SWEEP_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Twice the processor count, rounded up to a power of two so that a bit mask can select a loop. */
    private static int defaultLoopCount() {
        int processors = Runtime.getRuntime().availableProcessors();
        return Math.min(LOOPS_MAX, 2 * Integer.highestOneBit(Math.max(1, 2 * processors - 1)));
    }

    private static final class Helper extends Thread implements AnswerThread {
        Helper(Runnable task) {
            super(task, "synap-embedded");
        }
    }

    /** Creates the transport of a client. It ends with the client, with the server, or with a storage failure. */
    public Transport newTransport() {
        EmbeddedTransport transport = open(ClientIdentity.OPEN, /* forwardedShards= */ 0);
        Throwable failure = node.failure();
        if (failure != null) {
            transport.close(storageFailedError(failure));
        }
        return transport;
    }

    /**
     * Ends all calls and subscriptions with STORAGE_FAILED, because a failed log releases no further reply. It returns
     * at once, so the caller may hold the lock of a shard.
     */
    public void onStorageFailure(Throwable failure) {
        try {
            helper.execute(() -> closeTransports(storageFailedError(failure)));
        } catch (RejectedExecutionException terminated) {
            // The endpoint is closed, and so are its transports.
        }
    }

    /**
     * Like {@link #newTransport()}, for the server's own client. Its calls are forwarded to other shard groups, unless
     * they subscribe or wait for data. Later calls can overtake a forwarded one.
     *
     * @param stateShard the shard of the client's state. Calls for it are never forwarded, because the client has a
     *     successor once that shard has migrated
     */
    public Transport newServerTransport(int stateShard) {
        return open(ClientIdentity.SERVER, ~(1L << stateShard));
    }

    EmbeddedTransport open(ClientIdentity identity, long forwardedShards) {
        EmbeddedTransport transport = new EmbeddedTransport(
                this, loops.get(transportCount.getAndIncrement() & (loops.size() - 1)), identity, forwardedShards);
        transports.add(transport);
        if (closed) {
            transport.close(shuttingDownError());
        }
        return transport;
    }

    private static SynapClientException shuttingDownError() {
        return SynapClientException.ofServer(ErrorCode.SHUTTING_DOWN.name(), ErrorCode.SHUTTING_DOWN.message());
    }

    private static SynapClientException storageFailedError(Throwable failure) {
        return SynapClientException.ofServer(
                ErrorCode.STORAGE_FAILED.name(), "the server's storage has failed: " + failure.getMessage());
    }

    private void closeTransports(SynapClientException reason) {
        List.copyOf(transports).forEach(transport -> transport.close(reason));
    }

    void unregister(EmbeddedTransport transport) {
        transports.remove(transport);
    }

    /** The loop of the calling thread. */
    EmbeddedEventLoop loop() {
        return loops.get((int) Thread.currentThread().threadId() & (loops.size() - 1));
    }

    List<EmbeddedEventLoop> loops() {
        return loops;
    }

    /** Whether the calling thread is the helper. */
    boolean isHelperThread() {
        return Thread.currentThread().equals(helperThread);
    }

    /** Closes all transports. No command executes after this method has returned. */
    @Override
    public void close() {
        closed = true;
        closeTransports(shuttingDownError());
        loops.forEach(EmbeddedEventLoop::close);
        helper.shutdownNow();
    }
}
