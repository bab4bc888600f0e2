package io.synap.server.lifecycle.extension;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * A fair queue of requests that wait for a thread. Projects are served round-robin. Some threads and queue slots are
 * reserved for projects that have none, so a project with many requests delays only itself. Thread-safe.
 */
final class FairRequestQueue {
    private final int threads;
    private final int reservedThreads;
    private final int requestsMax;

    /** The queued requests by project, in round-robin order. */
    private final Map<String, Queue<Runnable>> waiting = new LinkedHashMap<>();

    private final Map<String, Integer> running = new HashMap<>();
    private int busyThreads;
    private int requests;

    /** @param requestsMax the maximum number of running and queued requests */
    FairRequestQueue(int threads, int reservedThreads, int requestsMax) {
        this.threads = threads;
        this.reservedThreads = reservedThreads;
        this.requestsMax = requestsMax;
    }

    /** Queues a request. Returns false if the queue or the project's share of it is full. */
    synchronized boolean offer(String project, Runnable request) {
        Queue<Runnable> projectQueue = waiting.getOrDefault(project, new ArrayDeque<>());
        // The last quarter of the slots is reserved for projects with nothing queued, and one project may queue at most
        // half. Neither limit is below the thread count.
        int limit = projectQueue.isEmpty() ? requestsMax : Math.max(threads, requestsMax / 4 * 3);
        if (requests >= limit || projectQueue.size() >= Math.max(threads, requestsMax / 2)) {
            return false;
        }
        requests++;
        waiting.put(project, projectQueue);
        return projectQueue.add(request);
    }

    /** Returns the next request that may run, or null. The request must call {@link #release} when it finishes. */
    synchronized @Nullable Runnable poll() {
        if (busyThreads >= threads) {
            return null;
        }
        return waiting.keySet().stream()
                .filter(project -> busyThreads < threads - reservedThreads || !running.containsKey(project))
                .findFirst()
                .map(this::start)
                .orElse(null);
    }

    /** Like {@link #poll}, but even if no thread is free. */
    synchronized @Nullable Runnable pollAny() {
        return waiting.keySet().stream().findFirst().map(this::start).orElse(null);
    }

    private Runnable start(String project) {
        // Removing and reinserting the project moves it to the end of the round-robin order.
        Queue<Runnable> projectQueue = Objects.requireNonNull(waiting.remove(project));
        if (projectQueue.size() > 1) {
            waiting.put(project, projectQueue);
        }
        busyThreads++;
        running.merge(project, 1, Integer::sum);
        return projectQueue.remove();
    }

    synchronized void release(String project) {
        requests--;
        busyThreads--;
        running.computeIfPresent(project, (_, count) -> count == 1 ? null : count - 1);
    }

    /** Returns whether all threads are busy while a project without a thread is waiting. */
    synchronized boolean isStarving() {
        return busyThreads >= threads && !running.keySet().containsAll(waiting.keySet());
    }
}
