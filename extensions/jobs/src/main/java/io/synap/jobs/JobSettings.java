package io.synap.jobs;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The job settings, which the server's configuration section {@code jobs} documents.
 *
 * @param heapBytesMax the heap budget of running webhook and built-in jobs
 * @param heapBytes the server's counter of the heap that those jobs use
 */
public record JobSettings(
        List<String> webhookHosts,
        int waitingMax,
        int historyMax,
        boolean defaultsPaused,
        long heapBytesMax,
        AtomicLong heapBytes) {}
