package io.synap.logs.ingest;

import io.synap.client.room.NewEvent;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.Sha256;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.descriptor.LogCommandFields;
import io.synap.logs.parse.LogLineBatcher;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.logs.store.ProjectLogFormats;
import io.synap.logs.store.RawLineBatch;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.InvalidTextCounter;
import io.synap.protocol.text.TextEncoding;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;

/**
 * Collects the lines of one source into compressed batches and appends them to the project's input room, the stream
 * from which a background worker parses them. The backlog is the part of that stream that the worker has not processed.
 *
 * <p>All ingest protocols use this class, so it enforces the per-line limits. Confined to one thread at a time; methods
 * may block.
 */
public final class LogIngester {
    /** The limit on the total length of a line's attribute names and values. */
    private static final int ATTRIBUTE_CHARS_MAX = 32 << 10;

    private static final int ATTRIBUTES_MAX = 128;

    /** The length limit of a stream name, which can include label names. */
    private static final int STREAM_CHARS_MAX = 8 << 10;
    /** The limit on pending batches, which are all appended by a single command. */
    private static final int BATCHES_MAX = 1000;

    /** Separates the deduplication keys of a line's excess attributes from those of its parts. */
    private static final long EXCESS_KEY_DISTANCE = 1L << 32;

    /** Capacity is polled, because commits of other projects can also free it. */
    private static final Duration CAPACITY_POLL_INTERVAL = Duration.ofMillis(200);

    private static final Set<String> FILE_PROTOCOLS = Set.of("upload", "file");

    private final LogProjectStore store;
    private final LogProjectRooms rooms;
    private final ZoneId zone;
    private final ProjectLogFormats formats;
    private final String source;
    private final String protocol;
    private final LogLineBatcher batcher;
    private final List<NewEvent<byte[]>> sealedBatches = new ArrayList<>();
    private final Map<IngestProblem, Long> batchProblems = new EnumMap<>(IngestProblem.class);
    private final Map<IngestProblem, Long> totalProblems = new EnumMap<>(IngestProblem.class);
    private final InvalidTextCounter invalidText = new InvalidTextCounter();
    private long pendingBytes;
    private long uncommittedLineCount;
    private long lastOffset = -1;
    private int unbatchedLines;

    /** The deduplication key of the next batch; 0 if the request has none. */
    private long nextBatchKey;

    private boolean batchKeyNeedsTimestamps;

    /**
     * @param source the id of the source or the file
     * @param protocol for the metrics
     * @throws SynapException PROJECT_NOT_FOUND; SOURCE_REFUSED for a source of the type push that is stopped or deleted
     */
    public LogIngester(LogProjectStore store, String project, String source, String protocol) {
        this.store = store;
        this.zone = ZoneId.of(store.metadata().project(project).timeZone());
        this.formats =
                store.metadata().findCached(ProjectLogFormats.KIND, project, "").orElse(ProjectLogFormats.NONE);
        this.rooms = new LogProjectRooms(store.client(), project);
        this.source = source;
        this.protocol = protocol;
        batcher = new LogLineBatcher(formats.compiled(), lines -> sealBatch(lines, "", /* last= */ false));
        if (store.metadata()
                .find(LogSourceDefinition.KIND, project, source)
                .filter(found -> found.type().equals(LogSourceDefinition.PUSH) && !found.enabled())
                .isPresent()) {
            throw new SynapException(ErrorCode.SOURCE_REFUSED, "the source '" + source + "' is stopped or deleted");
        }
    }

    /**
     * Returns the encoding that a request names.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    public static TextEncoding encodingOf(ExtensionRequest request) {
        try {
            return TextEncoding.named(request.text(LogCommandFields.ENCODING, ""));
        } catch (IllegalArgumentException e) {
            throw ExtensionRequest.invalid(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Buffers a line. A line marked {@code whole} is a complete entry, and never continues the previous line.
     *
     * @throws SynapException BODY_TOO_LARGE if too many lines are added without a commit
     */
    public void add(RawLogLine logLine) {
        int lines = logLine.isRest() ? 0 : 1;
        uncommittedLineCount += lines;
        unbatchedLines += lines;
        countProblem(IngestProblem.INVALID_TEXT, invalidText.add(logLine.text(), logLine.isRest()) ? 1 : 0);
        if (logLine.stream().length() <= STREAM_CHARS_MAX
                && logLine.attributes().size() <= ATTRIBUTES_MAX
                && countChars(logLine.attributes()) <= ATTRIBUTE_CHARS_MAX) {
            batcher.add(logLine);
        } else {
            addWithExcessAttributes(logLine);
        }
    }

    /**
     * Makes the worker skip the lines of a request that repeats this body. Lines without a timestamp are never skipped,
     * because their sender can log the same text again. Call before the first line.
     */
    public void deduplicateByContent(byte[] body) {
        nextBatchKey = deduplicationKey(Sha256.hex(body));
        batchKeyNeedsTimestamps = true;
    }

    /**
     * Makes the worker skip the lines of a request that repeats this id. It applies to the batches that are not
     * complete yet.
     */
    public void deduplicateById(String id) {
        nextBatchKey = deduplicationKey(id);
    }

    /** Returns the key by which the worker recognizes a repetition of this identity from this source. */
    public long deduplicationKey(String identity) {
        return Sha256.prefix((source + "\n" + identity).getBytes(StandardCharsets.UTF_8));
    }

    /** Counts lines that were truncated or lost before reaching the ingester. */
    public void countProblem(IngestProblem problem, long count) {
        if (count > 0) {
            batchProblems.merge(problem, count, Long::sum);
            totalProblems.merge(problem, count, Long::sum);
            store.counters().problem(problem, count);
        }
    }

    /** The count of lines with this problem so far. */
    public long problemCount(IngestProblem problem) {
        return totalProblems.getOrDefault(problem, 0L);
    }

    /** The size of the batches that are complete and not appended. */
    public long pendingBytes() {
        return pendingBytes;
    }

    /** The number of lines added since the last commit. */
    public long uncommittedLineCount() {
        return uncommittedLineCount;
    }

    /** The number of lines that are in no complete batch yet. */
    public int unbatchedLines() {
        return unbatchedLines;
    }

    /** The number of complete, unappended batches. */
    public int pendingBatches() {
        return sealedBatches.size();
    }

    /**
     * Whether backpressure applies: the worker's backlog exceeds its limit, or the storage budget is exhausted. If so,
     * also increments the throttling counter.
     */
    public boolean isBacklogFull() {
        boolean isFull = rooms.backlog().bytes() > store.settings().backlogBytesMax()
                || store.storageBudget().freeBytes(rooms.input().name()) <= 0;
        if (isFull) {
            store.counters().throttled.increment();
        }
        return isFull;
    }

    /**
     * Waits while the backlog is full.
     *
     * @throws SynapException TOO_MANY_REQUESTS if it is still full after this time, which can be zero
     */
    public void awaitBacklogCapacity(Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (isBacklogFull()) {
            Duration remaining = Duration.ofNanos(deadline - System.nanoTime());
            if (!remaining.isPositive()) {
                throw new SynapException(
                        ErrorCode.TOO_MANY_REQUESTS,
                        "the project has more unprocessed lines than logs.backlog_bytes_max or its share of"
                                + " logs.stored_bytes_max allows; retry later");
            }
            long backlogStartOffset = rooms.backlog().firstOffset();
            var _ = rooms.awaitCheckpoint(
                    checkpoint -> checkpoint.inputOffset() > backlogStartOffset,
                    remaining.compareTo(CAPACITY_POLL_INTERVAL) < 0 ? remaining : CAPACITY_POLL_INTERVAL);
        }
    }

    /** Appends the complete batches without waiting for the disk. A {@link #commit} must follow before they count as accepted. */
    public void appendSealedBatchesWithoutSync() {
        appendSealedBatches(false);
    }

    /**
     * Appends all lines atomically, and returns when they are on disk. After a failure they are still pending.
     *
     * @param position where the source continues after these lines; empty if it has none
     * @param last whether the source has ended
     * @return the offset in the input of the last batch so far; -1 if there is none
     */
    public long commit(String position, boolean last) {
        if (last || batcher.pendingLines() > 0 || !batchProblems.isEmpty() || !position.isEmpty()) {
            sealBatch(batcher.takePending(), position, last);
        }
        appendSealedBatches(true);
        store.counters().received(protocol, uncommittedLineCount);
        uncommittedLineCount = 0;
        return lastOffset;
    }

    private void appendSealedBatches(boolean durable) {
        if (!sealedBatches.isEmpty()) {
            lastOffset = rooms.appendInput(sealedBatches, durable);
            sealedBatches.clear();
            pendingBytes = 0;
        }
    }

    private void sealBatch(List<RawLogLine> lines, String position, boolean last) {
        if (sealedBatches.size() == BATCHES_MAX) {
            throw new SynapException(ErrorCode.BODY_TOO_LARGE, "the request has too many lines; send fewer at a time");
        }
        boolean hasKey = nextBatchKey != 0
                && (!batchKeyNeedsTimestamps || lines.stream().allMatch(line -> line.timeNanos() != 0));
        sealedBatches.add(new RawLineBatch(
                        source, zone, position, last, FILE_PROTOCOLS.contains(protocol), batchProblems, lines, formats)
                .toEvent(hasKey ? nextBatchKey : 0));
        nextBatchKey += nextBatchKey == 0 ? 0 : 1;
        unbatchedLines -= (int) lines.stream().filter(line -> !line.isRest()).count();
        pendingBytes +=
                sealedBatches.getLast().data().length + (long) formats.json().length();
        batchProblems.clear();
    }

    /** Adds a line with the attributes that fit, and then the others in full as a further part, with a line for each. */
    private void addWithExcessAttributes(RawLogLine line) {
        Map<String, String> fitting = new LinkedHashMap<>();
        StringJoiner excess = new StringJoiner("\n");
        long remainingChars = ATTRIBUTE_CHARS_MAX;
        for (Map.Entry<String, String> attribute : line.attributes().entrySet()) {
            long remaining = remainingChars - attribute.getKey().length();
            if (remaining > 0 && fitting.size() < ATTRIBUTES_MAX) {
                // A value gets at most half of the remaining budget, which leaves space for later attributes.
                String value = TextTruncation.truncate(attribute.getValue(), (int) (remaining + 1) / 2);
                fitting.put(attribute.getKey(), value);
                remainingChars = remaining - value.length();
            }
            if (!attribute.getValue().equals(fitting.get(attribute.getKey()))) {
                excess.add(attribute.getKey() + "=" + attribute.getValue());
            }
        }
        String stream = TextTruncation.truncate(line.stream(), STREAM_CHARS_MAX);
        countProblem(IngestProblem.CUT, stream.equals(line.stream()) ? 0 : 1);
        long key = line.deduplicationKey();
        RawLogLine fitted = new RawLogLine(line.text(), stream, line.timeNanos(), fitting, line.whole(), key);
        batcher.add(fitted);
        batcher.add(fitted.rest(excess.toString()).withDeduplicationKey(key == 0 ? 0 : key + EXCESS_KEY_DISTANCE));
    }

    private static long countChars(Map<String, String> attributes) {
        long chars = 0;
        for (Map.Entry<String, String> attribute : attributes.entrySet()) {
            chars += attribute.getKey().length() + attribute.getValue().length();
        }
        return chars;
    }
}
