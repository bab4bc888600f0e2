package io.synap.logs.ingest.shipper;

import io.synap.logs.ingest.LogIngester;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The lines of one request. They are stored atomically. Confined to one thread. */
public final class LogIngestBatch {
    private static final int REASONS_MAX = 10;
    /** Rejected lines count too: they take no heap, but a small compressed body can have millions. */
    private static final int LINES_MAX = 250_000;
    /**
     * The limit on groups, which are containers of lines such as Loki streams. In OTLP each line can have two groups of
     * its own: a resource and a scope.
     */
    private static final int GROUPS_MAX = 2 * LINES_MAX;

    private static final long NANOS_PER_SECOND = 1_000_000_000;

    private final LogIngester ingester;
    private final IngestHeapBudget.Reservation heap;
    private final List<Reason> reasons = new ArrayList<>();
    private long rejected;
    private long groups;
    private long batchBytes;

    /** The first time with a fraction of a second; 0 if there is none yet. */
    private long firstPreciseNanos;

    private boolean isIdentifiedByTimes;

    /** @param index the zero-based index of the line in the request */
    public record Reason(long index, String message) {}

    /** @param errors why the first lines were rejected */
    record Receipt(long accepted, long rejected, long cut, List<Reason> errors) {
        /** Summarizes the rejections, for protocols whose response has a single error message. */
        String explanation() {
            return rejected + " of " + (accepted + rejected) + " lines were rejected; the first has index "
                    + errors.getFirst().index() + ": " + errors.getFirst().message();
        }
    }

    LogIngestBatch(LogIngester ingester, IngestHeapBudget.Reservation heap) {
        this.ingester = ingester;
        this.heap = heap;
    }

    void add(RawLogLine line) {
        requireCapacity();
        ingester.add(line);
        if (ingester.pendingBytes() > batchBytes) {
            // Reserve twice the size, because the append command copies the batches.
            heap.reserve(2 * (ingester.pendingBytes() - batchBytes));
            batchBytes = ingester.pendingBytes();
        }
    }

    /**
     * Adds a line and returns null. If the reader throws a {@link SynapException}, rejects the line and returns the
     * reason.
     */
    @Nullable
    String read(Supplier<RawLogLine> reader) {
        RawLogLine line;
        try {
            line = reader.get();
        } catch (SynapException e) {
            String reason = String.valueOf(e.getMessage());
            reject(reason);
            return reason;
        }
        add(line);
        return null;
    }

    /** Runs a reader for a group of lines. After malformed input, the rest of the group counts as one rejected line. */
    void readGroup(Runnable reader) {
        groups++;
        requireCapacity();
        try {
            reader.run();
        } catch (SynapException e) {
            if (e.code() != ErrorCode.MALFORMED) {
                throw e;
            }
            reject(String.valueOf(e.getMessage()));
        }
    }

    void reject(String reason) {
        requireCapacity();
        if (reasons.size() < REASONS_MAX) {
            reasons.add(new Reason(ingester.uncommittedLineCount() + rejected, reason));
        }
        rejected++;
    }

    private void requireCapacity() {
        if (ingester.uncommittedLineCount() + rejected == LINES_MAX || groups > GROUPS_MAX) {
            throw new SynapException(
                    ErrorCode.BODY_TOO_LARGE,
                    "the request has too many lines; send at most " + LINES_MAX + " at a time");
        }
    }

    /** See {@link LogIngester#deduplicateByContent}. */
    void deduplicateByContent(byte[] body) {
        ingester.deduplicateByContent(body);
    }

    /**
     * Takes the time of the next line. Once two precise times differ, a request with the same content is a repetition,
     * because a sender's later requests have later times. A single time proves nothing: a program can log the same
     * message twice within one tick of its clock.
     *
     * @param timeNanos the time, or 0 if the line has none; asked for only until the request is identified
     */
    void deduplicateIfTimesDiffer(LongSupplier timeNanos, Supplier<String> contentDigest) {
        long nanos = isIdentifiedByTimes ? 0 : timeNanos.getAsLong();
        if (nanos % NANOS_PER_SECOND == 0) {
            return;
        }
        firstPreciseNanos = firstPreciseNanos == 0 ? nanos : firstPreciseNanos;
        isIdentifiedByTimes = nanos != firstPreciseNanos;
        if (isIdentifiedByTimes) {
            ingester.deduplicateById(contentDigest.get());
        }
    }

    /** The number of lines whose encoding may be wrong. */
    long invalidLines() {
        return ingester.problemCount(IngestProblem.INVALID_TEXT);
    }

    /** See {@link LogIngester#deduplicateById}. */
    void deduplicateById(String id) {
        ingester.deduplicateById(id);
    }

    /** See {@link LogIngester#deduplicationKey}. */
    long deduplicationKey(String identity) {
        return ingester.deduplicationKey(identity);
    }

    /** Counts entries that break off at the end of an export. */
    void countTruncated(long lines) {
        ingester.countProblem(IngestProblem.CUT, lines);
    }

    /** Reserves heap for the response. */
    void reserveHeap(long bytes) {
        heap.reserve(bytes);
    }

    /** Returns when the lines are on disk. */
    Receipt commit() {
        ingester.countProblem(IngestProblem.REJECTED, rejected);
        Receipt receipt = new Receipt(
                ingester.uncommittedLineCount(), rejected, ingester.problemCount(IngestProblem.CUT), reasons);
        ingester.commit("", /* last= */ false);
        return receipt;
    }
}
