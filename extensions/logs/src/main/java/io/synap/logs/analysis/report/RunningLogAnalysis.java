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

/** An analysis that has not ended, on the server that runs it. Thread-safe. */
final class RunningLogAnalysis {
    /** After so long without a further line, an analysis stops waiting for its lines. */
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final AnalysisId id;
    private final CompletionNotifier.Recipient recipient;
    private final CompactedTable queue;
    private final CompactedTable notices;

    private final CountDownLatch running = new CountDownLatch(1);
    private volatile int percent;
    private volatile boolean isLarge;
    private volatile long markOffset;
    private long arrived = -1;
    private long arrivedNanos;

    /**
     * @param markOffset of its event in the room of the queue; -1 if it has none
     */
    RunningLogAnalysis(AnalysisId id, CompletionNotifier.Recipient recipient, SynapClient client, long markOffset) {
        this.id = id;
        this.recipient = recipient;
        this.queue = new CompactedTable(client, LogAnalysisRunner.QUEUE);
        this.notices = new CompactedTable(client, AnalysisStatusEvent.ROOM);
        this.markOffset = markOffset;
    }

    AnalysisId id() {
        return id;
    }

    boolean isOver() {
        return running.getCount() == 0;
    }

    /** Returns when it is over, or after this time. */
    void await(Duration time) {
        try {
            var _ = running.await(time.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException stopped) {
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

    /** Leaves the event by which the next leader finds it. */
    void mark() {
        markOffset = queue.put(id.text(), recipient);
    }

    /** @param lines any number that grows while its lines arrive */
    synchronized boolean keepsWaiting(long lines) {
        if (lines != arrived) {
            arrived = lines;
            arrivedNanos = System.nanoTime();
        }
        return System.nanoTime() - arrivedNanos < PATIENCE.toNanos();
    }

    synchronized void announce(String status, int progress) {
        if (!isOver()) {
            percent = progress;
            publish(AnalysisStatusEvent.progress(id, status, progress));
        }
    }

    /** The mark goes last, so that the next leader repeats a notice that a crash has prevented. */
    synchronized void end(Optional<AnalysisMetadata> ended, CompletionNotifier reports) {
        if (!isOver()) {
            AnalysisStatusEvent notice = AnalysisStatusEvent.end(id, ended);
            publish(notice);
            if (markOffset >= 0) {
                StorageCalls.unless(ErrorCode.ROOM_NOT_FOUND, () -> queue.removeIfPresent(markOffset));
            }
            running.countDown();
            notice.report(reports, recipient);
        }
    }

    /** An administrator can have deleted the room. */
    private void publish(AnalysisStatusEvent notice) {
        StorageCalls.unless(ErrorCode.ROOM_NOT_FOUND, () -> notices.put(id.text(), notice));
    }
}
