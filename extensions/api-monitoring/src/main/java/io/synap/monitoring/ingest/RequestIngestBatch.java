package io.synap.monitoring.ingest;

import io.synap.client.room.NewEvent;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.extension.redaction.RedactionSettings;
import io.synap.extension.redaction.TextRedactor;
import io.synap.logs.ingest.shipper.IngestHeapBudget;
import io.synap.logs.ingest.shipper.LogIngestBatch;
import io.synap.monitoring.request.HttpCapture;
import io.synap.monitoring.request.RequestDeduplicationWindow;
import io.synap.monitoring.request.RequestIngestCounters;
import io.synap.monitoring.request.RequestRecordEncoder;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The records of one batch. They are stored atomically. Confined to one thread. */
final class RequestIngestBatch {
    private static final int RECORDS_MAX = 100_000;
    private static final int REASONS_MAX = 10;

    /**
     * A fast path that skips redaction: every known secret format is longer than these path segments or uses other
     * characters.
     */
    private static final Pattern SECRET_FREE =
            Pattern.compile("(?:(?:[0-9a-f-]++|[a-z]++|[\\w.@-]{0,13}+)(?:/|\\z))*+");

    private final IngestHeapBudget.Reservation heap;
    private final RedactionSettings redactionSettings;
    private final List<NewEvent<byte[]>> events = new ArrayList<>();
    private final List<HttpCapture.Captured> captures = new ArrayList<>();
    private final List<LogIngestBatch.Reason> reasons = new ArrayList<>();
    private RequestRecordEncoder encoder = new RequestRecordEncoder();
    private long accepted;
    private long rejected;
    private long recordCount;

    /** @param errors why the first records were rejected */
    record Receipt(long accepted, long rejected, List<LogIngestBatch.Reason> errors) {}

    RequestIngestBatch(IngestHeapBudget.Reservation heap, RedactionSettings logRedaction) {
        this.heap = heap;
        this.redactionSettings = new RedactionSettings(/* personal= */ false, logRedaction.patterns());
    }

    /** Runs the decoder of one record, which adds or skips it. A validation error rejects only that record. */
    void decodeRecord(Runnable decoder) {
        if (recordCount++ == RECORDS_MAX) {
            throw new SynapException(
                    ErrorCode.BODY_TOO_LARGE,
                    "the request has too many records; send at most " + RECORDS_MAX + " at a time");
        }
        try {
            decoder.run();
        } catch (SynapException e) {
            if (e.code() != ErrorCode.MALFORMED && e.code() != ErrorCode.INVALID_ARGUMENT) {
                throw e;
            }
            if (rejected++ < REASONS_MAX) {
                reasons.add(new LogIngestBatch.Reason(recordCount - 1, String.valueOf(e.getMessage())));
            }
        }
    }

    void add(HttpRequestRecord record, @Nullable HttpCapture capture) {
        encoder.add(redact(record));
        accepted++;
        if (encoder.isFull()) {
            flushEncoder();
        }
        if (capture != null) {
            heap.reserve(2L * (record.path().length() + record.endpoint().length()));
            captures.add(new HttpCapture.Captured(record, capture));
        }
    }

    /**
     * A route template such as {@code /reset/{token:.+}} looks like a secret, so it is redacted only if the path
     * contains one.
     */
    private HttpRequestRecord redact(HttpRequestRecord record) {
        String path = redact(record.path());
        String endpoint = path.equals(record.path()) ? record.endpoint() : redact(record.endpoint());
        return record.with(endpoint, path, redact(record.user()), record.geo());
    }

    private String redact(String text) {
        if (redactionSettings.patterns().isEmpty() && SECRET_FREE.matcher(text).matches()) {
            return text;
        }
        TextRedactor redactor = new TextRedactor(redactionSettings);
        String redactedText = redactor.apply(text);
        return redactor.counts().isEmpty() ? text : redactedText;
    }

    /** Reserves heap budget for a capture. */
    void reserveHeap(long bytes) {
        heap.reserve(bytes);
    }

    private void flushEncoder() {
        // Reserve twice the size, because the append command copies the batches.
        heap.reserve(2L * encoder.bytes());
        events.add(encoder.toEvent());
        encoder = new RequestRecordEncoder();
    }

    /** @param append stores the encoded records, and blocks until they are durable */
    Receipt commit(
            Function<List<NewEvent<byte[]>>, RequestDeduplicationWindow.Outcome> append,
            RequestIngestCounters counters,
            String project,
            String protocol,
            HttpCapture.Sink sink) {
        if (encoder.count() > 0) {
            flushEncoder();
        }
        RequestDeduplicationWindow.Outcome outcome = append.apply(events);
        counters.addReceived(protocol, outcome.isStored() ? accepted : 0);
        counters.rejected.add(rejected);
        if (outcome.isStored() && !captures.isEmpty()) {
            sink.accept(project, captures);
        }
        return new Receipt(accepted, rejected, reasons);
    }
}
