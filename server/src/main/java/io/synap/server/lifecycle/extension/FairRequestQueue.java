package io.synap.server.lifecycle.extension;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Requests that wait for a thread. Projects are served round-robin, and some threads and queue slots are reserved for
 * projects that have none, so one with many requests delays only itself. Thread-safe.
 */
final class FairRequestQueue {
    private final int threads;
    private final int reservedThreads;
    private final int requestsMax;

    /** The project whose turn is next comes first. */
    private final Map<String, Queue<Runnable>> waiting = new LinkedHashMap<>();

    private final Map<String, Integer> running = new HashMap<>();
    private int busyThreads;
    private int requests;

    /** @param requestsMax that run or wait */
    FairRequestQueue(int threads, int reservedThreads, int requestsMax) {
        this.threads = threads;
        this.reservedThreads = reservedThreads;
        this.requestsMax = requestsMax;
    }

    /** False if too many requests wait. */
    synchronized boolean offer(String project, Runnable request) {
        Queue<Runnable> own = waiting.getOrDefault(project, new ArrayDeque<>());
        int limit = own.isEmpty() ? requestsMax : Math.max(threads, requestsMax / 4 * 3);
        if (requests >= limit || own.size() >= Math.max(threads, requestsMax / 2)) {
            return false;
        }
        requests++;
        waiting.put(project, own);
        return own.add(request);
    }

    /** The next request that may run, which must call {@link #ended}; null if there is none. */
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

    /** As {@link #poll}, whether a thread is free or not. */
    synchronized @Nullable Runnable pollAny() {
        return waiting.keySet().stream().findFirst().map(this::start).orElse(null);
    }

    private Runnable start(String project) {
        Queue<Runnable> own = Objects.requireNonNull(waiting.remove(project));
        if (own.size() > 1) {
            waiting.put(project, own);
        }
        busyThreads++;
        running.merge(project, 1, Integer::sum);
        return own.remove();
    }

    synchronized void ended(String project) {
        requests--;
        busyThreads--;
        running.computeIfPresent(project, (_, count) -> count == 1 ? null : count - 1);
    }

    /** Whether a project waits that has no thread. */
    synchronized boolean isStarving() {
        return busyThreads >= threads && !running.keySet().containsAll(waiting.keySet());
    }
}
