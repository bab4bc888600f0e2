package io.synap.spring;

import io.synap.client.error.SynapClientException;
import io.synap.client.work.Worker;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.context.SmartLifecycle;

/** Runs a worker for each listener method. Thread-safe. It can be started again after a stop. */
public final class SynapListeners implements SmartLifecycle {
    /** Below the phases of the web server, so a request always finds its queue declared and its listener running. */
    private static final int PHASE = DEFAULT_PHASE - 4096;

    private record NamedWorker(String name, Worker worker) {}

    private final ListenerScanner scanner;
    private final SynapProperties.Listener properties;

    // Written under the lock of this. Health checks read them without it.
    private final List<NamedWorker> workers = new CopyOnWriteArrayList<>();
    private volatile boolean running;

    SynapListeners(ListenerScanner scanner, SynapProperties.Listener properties) {
        this.scanner = scanner;
        this.properties = properties;
    }

    @Override
    public synchronized void start() {
        if (running) {
            return;
        }
        List<ListenerEndpoint> endpoints = scanner.scan();
        // All declarations come first, because one listener may publish to the queue of another.
        if (properties.declare()) {
            endpoints.forEach(SynapListeners::declare);
        }
        running = true;
        endpoints.forEach(endpoint ->
                workers.add(new NamedWorker(endpoint.name(), endpoint.starter().get())));
    }

    private static void declare(ListenerEndpoint endpoint) {
        try {
            endpoint.declaration().run();
        } catch (SynapClientException e) {
            throw new IllegalStateException(
                    "the listener " + endpoint.name() + " cannot declare its queue, group or job type: "
                            + e.getMessage() + "; synap.listener.declare=false skips the declaration",
                    e);
        }
    }

    /** Stops receiving, and waits up to {@code synap.listener.grace} for running methods. */
    @Override
    public synchronized void stop() {
        List<NamedWorker> closing = List.copyOf(workers);
        workers.clear();
        running = false;
        // Closing blocks. With a thread each, all workers stop receiving at once and share one grace period.
        CompletableFuture.allOf(closing.stream()
                        .map(each -> CompletableFuture.runAsync(
                                each.worker()::close, task -> new Thread(task, "synap-stop-" + each.name()).start()))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }

    /** Returns the listeners whose workers have ended without a stop, for example because a permission is missing. */
    List<String> failed() {
        return workers.stream()
                .filter(each -> !each.worker().isRunning())
                .map(NamedWorker::name)
                .toList();
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public boolean isAutoStartup() {
        return properties.autoStartup();
    }

    @Override
    public int getPhase() {
        return PHASE;
    }
}
