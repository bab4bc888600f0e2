package io.synap.logs.ingest.upload;

import io.synap.extension.storage.StorageCalls;
import io.synap.logs.ingest.LogIngester;
import io.synap.logs.parse.LogFileReader;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Puts the lines of one file into the input of its project while they arrive. One thread runs it; others watch or cancel it. */
final class LogFileUpload {
    /** The timeout for waiting on a full backlog. */
    private static final Duration CAPACITY_WAIT = Duration.ofSeconds(60);
    /** The same before its first line, when the client can still repeat it. */
    private static final Duration INITIAL_CAPACITY_WAIT = Duration.ofSeconds(1);

    /** Batches are appended when there are this many, or after this time. */
    private static final int FLUSH_BATCHES = 8;

    private static final int REFUSALS_MAX = 100;
    private static final long FLUSH_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final UploadedFileMetadata file;
    private final LogIngester ingester;
    private final LimitedInputStream body;
    private final long bytesMax;
    private long addedLines;
    private long lastOffset = -1;
    private volatile long appendedLines;
    /** Guarded by this. */
    private boolean isCancelled;

    LogFileUpload(LogProjectStore store, UploadedFileMetadata file, InputStream content) {
        this.file = file;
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

    /** Only for the thread that runs it. */
    long lastOffset() {
        return lastOffset;
    }

    /** No line is appended after this has returned. */
    synchronized void cancel() {
        isCancelled = true;
    }

    /** Returns when all lines are on disk. If the file breaks off, the lines so far are kept. */
    void run(MalwareScanner scanner) throws IOException {
        // A small file has no later check.
        ingester.requireCapacity(INITIAL_CAPACITY_WAIT);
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
            read(text.lines());
        } catch (IOException | SynapException e) {
            // Not after a failed append: its outcome can be unknown, and a second one would double the lines.
            // An interrupted thread cannot wait for the disk.
            if (addedLines > 0 && !Thread.currentThread().isInterrupted()) {
                appendWithRetry(this::commit);
            }
            throw e;
        }
        appendWithRetry(this::commit);
    }

    /** Other senders can fill the backlogs between the check and the append. That refusal stores nothing. */
    private void appendWithRetry(Runnable append) {
        for (int refusals = 0; refusals < REFUSALS_MAX; refusals++) {
            if (StorageCalls.runIgnoring(ErrorCode.TOO_MANY_REQUESTS, append)) {
                return;
            }
            ingester.requireCapacity(CAPACITY_WAIT);
        }
        append.run();
    }

    private void read(LogFileReader lines) throws IOException {
        long flushedNanos = System.nanoTime();
        long truncatedLines = 0;
        for (String line = lines.next(); line != null; line = lines.next()) {
            int batches = ingester.pendingBatches();
            ingester.add(RawLogLine.of(line));
            ingester.countProblem(IngestProblem.CUT, lines.cutLines() - truncatedLines);
            truncatedLines = lines.cutLines();
            addedLines++;
            if (ingester.pendingBatches() > batches
                    && (batches + 1 >= FLUSH_BATCHES || System.nanoTime() - flushedNanos > FLUSH_NANOS)) {
                ingester.requireCapacity(CAPACITY_WAIT);
                appendWithRetry(this::flush);
                flushedNanos = System.nanoTime();
            }
        }
    }

    /** The last line has started a batch, and stays behind. */
    private synchronized void flush() {
        requireNotCancelled();
        ingester.flush();
        appendedLines = addedLines - 1;
    }

    private synchronized void commit() {
        requireNotCancelled();
        lastOffset = ingester.commit("", true);
        appendedLines = addedLines;
    }

    private void requireNotCancelled() {
        if (isCancelled) {
            throw new SynapException(ErrorCode.FILE_NOT_FOUND, "the file or its project was deleted during the upload");
        }
    }
}
