package io.synap.logs.analysis.report;

import io.synap.client.SynapClient;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.StorageCalls;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The in-memory state of a queued or running analysis. Thread-safe. */
final class RunningLogAnalysis {
    /** An analysis stops waiting for input after this long without progress. */
    private static final Duration INPUT_IDLE_TIMEOUT = Duration.ofSeconds(60);

    private final AnalysisId id;
    private final CompletionNotifier.Recipient recipient;
    private final CompactedTable queue;
    private final CompactedTable statusEvents;

    private final CountDownLatch endLatch = new CountDownLatch(1);
    private volatile int percent;
    private volatile boolean isLarge;
    private volatile long markerOffset;
    private long lastInputProgress = -1;
    private long lastProgressNanos;

    /** @param markerOffset the offset of the recovery marker in the queue room, or -1 if there is none */
    RunningLogAnalysis(AnalysisId id, CompletionNotifier.Recipient recipient, SynapClient client, long markerOffset) {
        this.id = id;
        this.recipient = recipient;
        this.queue = new CompactedTable(client, LogAnalysisRunner.RECOVERY_MARKER_ROOM);
        this.statusEvents = new CompactedTable(client, AnalysisStatusEvent.ROOM);
        this.markerOffset = markerOffset;
    }

    AnalysisId id() {
        return id;
    }

    boolean hasEnded() {
        return endLatch.getCount() == 0;
    }

    /** Blocks until the analysis ends or the timeout expires. */
    void await(Duration timeout) {
        try {
            var _ = endLatch.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
    }

    int percent() {
        return percent;
    }

    boolean isLarge() {
        return isLarge;
    }

    void markLarge() {
        isLarge = true;
    }

    /** Writes the recovery marker that lets the next leader resume the analysis. */
    void writeMarker() {
        markerOffset = queue.put(id.text(), recipient);
    }

    /** @param inputProgress a counter that increases while input lines arrive */
    synchronized boolean shouldKeepWaiting(long inputProgress) {
        if (inputProgress != lastInputProgress) {
            lastInputProgress = inputProgress;
            lastProgressNanos = System.nanoTime();
        }
        return System.nanoTime() - lastProgressNanos < INPUT_IDLE_TIMEOUT.toNanos();
    }

    synchronized void publishProgress(String status, int progress) {
        if (!hasEnded()) {
            percent = progress;
            publish(AnalysisStatusEvent.progress(id, status, progress));
        }
    }

    /**
     * Publishes the final status before removing the marker, so that after a crash the next leader publishes it again.
     */
    synchronized void end(Optional<AnalysisMetadata> ended, CompletionNotifier notifier) {
        if (!hasEnded()) {
            AnalysisStatusEvent event = AnalysisStatusEvent.end(id, ended);
            publish(event);
            if (markerOffset >= 0) {
                StorageCalls.runIgnoring(ErrorCode.ROOM_NOT_FOUND, () -> queue.removeIfPresent(markerOffset));
            }
            endLatch.countDown();
            event.notifyCompletion(notifier, recipient);
        }
    }

    /** Ignores a missing room, which an administrator may have deleted. */
    private void publish(AnalysisStatusEvent event) {
        StorageCalls.runIgnoring(ErrorCode.ROOM_NOT_FOUND, () -> statusEvents.put(id.text(), event));
    }
}
