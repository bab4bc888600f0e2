package io.synap.logs.ingest.upload;

import io.synap.extension.storage.StorageCalls;
import io.synap.logs.ingest.LogIngester;
import io.synap.logs.mining.file.UploadedLineReader;
import io.synap.logs.parse.LogFileReader;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.TextEncoding;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Streams the lines of one uploaded file into its project's input room. One thread runs the upload; other threads may
 * observe or cancel it.
 */
final class LogFileUpload {
    /** The timeout for waiting on a full backlog. */
    private static final Duration CAPACITY_WAIT = Duration.ofSeconds(60);
    /** The backlog timeout before the first line, while the client can still retry safely. */
    private static final Duration INITIAL_CAPACITY_WAIT = Duration.ofSeconds(1);

    /** Batches are appended when this many are pending, or after {@link #FLUSH_NANOS}. */
    private static final int FLUSH_BATCHES = 8;

    private static final int REFUSALS_MAX = 100;
    private static final long FLUSH_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final UploadedFileMetadata file;
    private final LogIngester ingester;
    private final LimitedInputStream body;
    private final TextEncoding encoding;
    private final long bytesMax;
    private long addedLines;
    private long lastOffset = -1;
    private volatile long appendedLines;
    /** Guarded by this. */
    private boolean isCancelled;

    LogFileUpload(LogProjectStore store, UploadedFileMetadata file, InputStream content, TextEncoding encoding) {
        this.file = file;
        this.encoding = encoding;
        this.ingester = new LogIngester(store, file.project(), file.id(), "upload");
        this.bytesMax = store.settings().uploadBytesMax();
        this.body = new LimitedInputStream(content, bytesMax);
    }

    UploadedFileMetadata file() {
        return file;
    }

    long bytes() {
        return body.bytes();
    }

    long lines() {
        return appendedLines;
    }

    /** The input offset of the last batch. Call only from the uploading thread. */
    long lastOffset() {
        return lastOffset;
    }

    /** No line is appended after this has returned. */
    synchronized void cancel() {
        isCancelled = true;
    }

    synchronized boolean isCancelled() {
        return isCancelled;
    }

    /** Returns when all lines are durable. After a failure, the caller removes the lines that were appended. */
    void run(MalwareScanner scanner) throws IOException {
        // Check capacity up front, because a small file never reaches the per-flush check.
        ingester.awaitBacklogCapacity(INITIAL_CAPACITY_WAIT);
        if (!scanner.isConfigured()) {
            ingest(body);
            return;
        }
        try (UploadSpoolFile spool = new UploadSpoolFile()) {
            spool.fill(body);
            scanner.check(spool);
            ingest(spool.open());
        }
    }

    private void ingest(InputStream content) throws IOException {
        try (UploadedLogText text = new UploadedLogText(content, bytesMax)) {
            read(text.lines(encoding::toUtf8));
        }
        appendWithRetry(this::commit);
    }

    /**
     * Retries on backpressure, because other senders can fill the backlogs between the check and the append. A rejected
     * append stores nothing.
     */
    private void appendWithRetry(Runnable append) {
        for (int refusals = 0; refusals < REFUSALS_MAX; refusals++) {
            if (StorageCalls.runIgnoring(ErrorCode.TOO_MANY_REQUESTS, append)) {
                return;
            }
            ingester.awaitBacklogCapacity(CAPACITY_WAIT);
        }
        append.run();
    }

    private void read(LogFileReader lines) throws IOException {
        long flushedNanos = System.nanoTime();
        long truncatedLines = 0;
        UploadedLineReader reader = new UploadedLineReader(lines, file.createdMillis());
        for (RawLogLine line = reader.next(); line != null; line = reader.next()) {
            int batches = ingester.pendingBatches();
            ingester.add(line);
            ingester.countProblem(IngestProblem.CUT, lines.cutLines() - truncatedLines);
            truncatedLines = lines.cutLines();
            addedLines += line.isRest() ? 0 : 1;
            if (ingester.pendingBatches() > batches
                    && (batches + 1 >= FLUSH_BATCHES || System.nanoTime() - flushedNanos > FLUSH_NANOS)) {
                ingester.awaitBacklogCapacity(CAPACITY_WAIT);
                appendWithRetry(this::flush);
                flushedNanos = System.nanoTime();
            }
        }
    }

    /** Appends the complete batches. The lines after them stay pending. */
    private synchronized void flush() {
        requireNotCancelled();
        ingester.appendSealedBatchesWithoutSync();
        appendedLines = addedLines - ingester.unbatchedLines();
    }

    private synchronized void commit() {
        requireNotCancelled();
        lastOffset = ingester.commit("", /* last= */ true);
        appendedLines = addedLines;
    }

    private void requireNotCancelled() {
        if (isCancelled) {
            throw new SynapException(ErrorCode.FILE_NOT_FOUND, "the file or its project was deleted during the upload");
        }
    }
}
