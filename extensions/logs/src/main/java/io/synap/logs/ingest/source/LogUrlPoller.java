package io.synap.logs.ingest.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.protocol.text.TextEncoding;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Polls a URL and commits the lines that earlier responses did not contain. Confined to one thread at a time.
 *
 * <p>Three kinds of endpoint are deduplicated. A growing file is resumed at the stored byte offset, if the cursor's
 * checksums still match. A sliding window of the latest lines is resumed after the lines whose hashes ended the
 * previous response. An export (a JSON or CSV document) that lists the newest entries first is read up to the entries
 * that began the previous response.
 */
final class LogUrlPoller implements LogSourceReader {
    static final int CHUNK_BYTES = 2 << 20;

    private static final long RESPONSE_TIMEOUT_SECONDS = 15;
    private static final long STOP_POLL_MILLIS = 100;
    private static final int REMEMBERED_HASHES_MAX = 8;
    private static final int VALIDATOR_CHARS_MAX = 200;
    private static final int NOT_MODIFIED = 304;
    private static final int RANGE_NOT_SATISFIABLE = 416;

    /**
     * The persisted state of the source.
     *
     * @param recent the hashes of the last lines
     * @param conditions the conditional request headers for the next poll
     * @param first the hashes of the first entries of an export; empty or null for a line-oriented log
     * @param skipsRest whether the remaining entries of the response are already stored
     */
    record Position(
            LogFileCursor cursor,
            List<Integer> recent,
            Map<String, String> conditions,
            @Nullable List<Integer> first,
            boolean skipsRest) {}

    private final LogSourceDefinition source;
    private final URI url;
    private final TextEncoding encoding;
    private final LogSourceAllowlist allowlist;
    private final LogSourceTransport transport;
    private final LogSourceSink sink;
    private final Semaphore requestPermits;
    private final BooleanSupplier isStopped;
    /** The cached position; null if it must be reloaded from the sink. */
    private @Nullable Position position;
    /** The length of the previous response. */
    private long previousLength = -1;

    private LogSourceStatus status = LogSourceStatus.RUNNING;

    LogUrlPoller(
            LogSourceDefinition source,
            LogSourceAllowlist allowlist,
            LogSourceTransport transport,
            LogSourceSink sink,
            LogSourceHeapBudget heapBudget,
            BooleanSupplier isStopped) {
        this.source = source;
        this.url = URI.create(source.url());
        this.encoding = source.textEncoding();
        this.allowlist = allowlist;
        this.transport = transport;
        this.sink = sink;
        this.requestPermits = heapBudget.httpRequestPermits;
        this.isStopped = isStopped;
    }

    /** Polls once, and returns the milliseconds until the next poll. */
    @Override
    public long step() throws IOException {
        status = sink.newBatch().isBacklogFull() ? LogSourceStatus.BACKLOG_FULL : LogSourceStatus.RUNNING;
        if (status.equals(LogSourceStatus.BACKLOG_FULL)) {
            return source.intervalMillis();
        }
        List<InetAddress> addresses = allowlist.addresses(url, transport.resolve(url));
        requestPermits.acquireUninterruptibly();
        try {
            return !isStopped.getAsBoolean() && poll(addresses) ? 0 : source.intervalMillis();
        } finally {
            requestPermits.release();
        }
    }

    /** Returns whether there is more to read. */
    private boolean poll(List<InetAddress> addresses) throws IOException {
        Position previous = position == null ? loadPosition() : position;
        position = previous;
        // Fetch a short log from offset 0. A range request whose checksum does not match needs a second request, which
        // would lose lines if the server discards them after sending.
        long chunkOffset = previous.cursor().offset() < CHUNK_BYTES / 2
                ? 0
                : previous.cursor().chunkStart();
        Map<String, String> headers = new HashMap<>(source.headers());
        headers.putAll(previous.conditions());
        LogSourceTransport.Response response =
                awaitResponseUnlessStopped(transport.get(url, addresses, headers, chunkOffset, CHUNK_BYTES));
        if (response == null || response.status() == NOT_MODIFIED) {
            return false;
        }
        // A 416 response to a range request means that the log has shrunk, which is handled below as replaced content.
        if (response.status() / 100 != 2 && (response.status() != RANGE_NOT_SATISFIABLE || chunkOffset == 0)) {
            throw new IOException("the server has answered with the status " + response.status()
                    + (response.status() / 100 == 3 ? ", and redirects are not followed" : ""));
        }
        if (!response.headers().getOrDefault("content-encoding", "identity").equalsIgnoreCase("identity")) {
            throw new IOException("the response is compressed, although the request did not allow that");
        }
        ByteBuffer chunk = response.body();
        boolean extendsPreviousContent = previous.cursor().matchesTail(chunk, chunkOffset)
                && (chunkOffset > 0 || previous.cursor().matchesHead(chunk));
        extendsPreviousContent = extendsPreviousContent
                && (isStaticFile(response) || isBetweenEntries(chunk, chunkOffset, previous.cursor()));
        // The content was replaced, and the response holds only a range of it. Poll again at once from offset 0.
        if (!extendsPreviousContent && chunkOffset > 0) {
            position = new Position(
                    LogFileCursor.START, previous.recent(), Map.of(), previous.first(), /* skipsRest= */ false);
            return true;
        }
        commitUnseenLines(
                response, chunkOffset, extendsPreviousContent ? previous.cursor() : LogFileCursor.START, previous);
        return response.more();
    }

    /** Whether the response appears to be a static file rather than generated content. */
    private static boolean isStaticFile(LogSourceTransport.Response response) {
        return response.headers().containsKey("last-modified");
    }

    /**
     * Whether the cursor is on an entry boundary: at either end of the chunk, next to a line break or other control
     * character, or after an export entry's closing brace or quote. This keeps "count 12" from being taken as a
     * continuation of "count 1".
     */
    private static boolean isBetweenEntries(ByteBuffer chunk, long chunkOffset, LogFileCursor cursor) {
        long index = cursor.offset() - chunkOffset;
        return index == 0
                || (cursor.export() != null && "}\"".indexOf(chunk.get((int) index - 1)) >= 0)
                || index == chunk.limit()
                || Character.isISOControl(chunk.get((int) index - 1))
                || Character.isISOControl(chunk.get((int) index));
    }

    /** Commits the response's unseen lines in batches, each atomically with the position after it. */
    private void commitUnseenLines(
            LogSourceTransport.Response response, long chunkOffset, LogFileCursor start, Position previous) {
        ByteBuffer chunk = response.body();
        long length = chunkOffset + chunk.limit();
        // A file's last line may be partly written, so hold it back until the next response has the same length.
        boolean isFinal = !response.more() && (!isStaticFile(response) || length == previousLength);
        previousLength = length;
        // Newest-first export: only the entries before the previous response's first entries are unseen.
        List<Integer> entryHashes = start.offset() == 0 ? exportHashes(chunk, isFinal) : List.of();
        List<Integer> firstEntryHashes = start.offset() > 0
                ? previous.first()
                : entryHashes.stream().limit(REMEMBERED_HASHES_MAX).toList();
        int prependedEntryCount =
                countPrependedEntries(entryHashes, Objects.requireNonNullElse(previous.first(), List.of()));
        boolean skipsRest = prependedEntryCount > 0 || (start.offset() > 0 && previous.skipsRest());
        long[] linesToAdd = {skipsRest ? prependedEntryCount : Long.MAX_VALUE};
        // Sliding window: skip the leading lines that ended the previous response. The one-element arrays are counters
        // that the lambda below decrements.
        long[] duplicatesToSkip = {
            start.offset() == 0 && prependedEntryCount == 0
                    ? countOverlappingLines(chunk, isFinal, previous.recent())
                    : 0
        };
        Deque<Integer> recent = new ArrayDeque<>(length == 0 ? List.of() : previous.recent());
        Position stored = previous;
        for (LogFileCursor cursor = start; ; ) {
            LogSourceSink.Batch lines = sink.newBatch();
            LogFileCursor next = consumeEntries(cursor, chunk, chunkOffset, isFinal, (text, isRest, isCut) -> {
                if (!text.isEmpty() && duplicatesToSkip[0]-- <= 0) {
                    addRecentHash(recent, text);
                    if (linesToAdd[0]-- > 0) {
                        lines.add(RawLogLine.of(text).asRestIf(isRest));
                        lines.count(IngestProblem.CUT, isCut ? 1 : 0);
                    }
                }
            });
            boolean isLastBatch = next.equals(cursor) || next.offset() == length;
            // Keep the ETag or date only once the whole response is consumed. Otherwise a 304 would hide the unread
            // rest.
            boolean isResponseConsumed = isFinal ? isLastBatch : next.offset() == length && !response.more();
            Position nextPosition = new Position(
                    next,
                    List.copyOf(recent),
                    isResponseConsumed ? conditionalHeaders(response) : Map.of(),
                    firstEntryHashes,
                    skipsRest && (!isLastBatch || response.more()));
            if (duplicatesToSkip[0] <= 0 && !nextPosition.equals(stored)) {
                // If the commit throws, its outcome is unknown, and the next poll must reload the position.
                position = null;
                lines.commit(new String(SnakeCaseJson.write(nextPosition), UTF_8));
                position = nextPosition;
                stored = nextPosition;
            }
            if (isLastBatch) {
                return;
            }
            cursor = next;
        }
    }

    private LogFileCursor consumeEntries(
            LogFileCursor from,
            ByteBuffer chunk,
            long chunkOffset,
            boolean isFinal,
            LogFileCursor.EntryConsumer consumer) {
        return from.consumeLines(chunk, chunkOffset, encoding, isFinal, consumer);
    }

    /**
     * Returns the hashes of an export's first {@link LogFileCursor#LINES_MAX} entries; empty for a line-oriented log.
     */
    private List<Integer> exportHashes(ByteBuffer chunk, boolean isFinal) {
        List<Integer> hashes = new ArrayList<>();
        LogFileCursor end = consumeEntries(LogFileCursor.START, chunk, 0, isFinal, (text, _, _) -> {
            if (!text.isEmpty()) {
                hashes.add(text.hashCode());
            }
        });
        return end.export() == null ? List.of() : hashes;
    }

    /** The number of entries before the start of the previous response, if the newest come first; otherwise 0. */
    private static int countPrependedEntries(List<Integer> entryHashes, List<Integer> previousFirstHashes) {
        // Require two matching entries where possible, because a single match at the end could be a repeated message.
        for (int index = 0; index <= entryHashes.size() - Math.min(2, previousFirstHashes.size()); index++) {
            int length = Math.min(previousFirstHashes.size(), entryHashes.size() - index);
            if (entryHashes.subList(index, index + length).equals(previousFirstHashes.subList(0, length))) {
                return index;
            }
        }
        return 0;
    }

    /** The number of lines at the start of a response that overlap the previous response, as in a sliding window. */
    private long countOverlappingLines(ByteBuffer chunk, boolean isFinal, List<Integer> recent) {
        Deque<Integer> window = new ArrayDeque<>();
        long[] scannedLines = {0};
        long[] overlap = {0};
        for (LogFileCursor cursor = LogFileCursor.START, previous = null;
                !recent.isEmpty() && !cursor.equals(previous); ) {
            previous = cursor;
            cursor = consumeEntries(cursor, chunk, 0, isFinal, (text, _, _) -> {
                if (!text.isEmpty() && overlap[0] < recent.size()) {
                    scannedLines[0]++;
                    addRecentHash(window, text);
                    int length = Math.min(window.size(), recent.size());
                    List<Integer> last = List.copyOf(window).subList(window.size() - length, window.size());
                    overlap[0] = last.equals(recent.subList(recent.size() - length, recent.size()))
                            ? scannedLines[0]
                            : overlap[0];
                }
            });
        }
        return overlap[0];
    }

    private static void addRecentHash(Deque<Integer> recent, String line) {
        recent.addLast(line.hashCode());
        if (recent.size() > REMEMBERED_HASHES_MAX) {
            recent.removeFirst();
        }
    }

    private static Map<String, String> conditionalHeaders(LogSourceTransport.Response response) {
        String etag = response.headers().getOrDefault("etag", "");
        String modified = response.headers().getOrDefault("last-modified", "");
        if (!etag.isEmpty() && etag.length() <= VALIDATOR_CHARS_MAX) {
            return Map.of("if-none-match", etag);
        }
        // Last-Modified has one-second resolution, so it is unusable if the response was sent in that same second.
        boolean isModifiedInEarlierSecond =
                !response.headers().getOrDefault("date", modified).equals(modified);
        return isModifiedInEarlierSecond && !modified.isEmpty() && modified.length() <= VALIDATOR_CHARS_MAX
                ? Map.of("if-modified-since", modified)
                : Map.of();
    }

    private Position loadPosition() {
        String text = sink.position();
        return text.isEmpty()
                ? new Position(LogFileCursor.START, List.of(), Map.of(), null, /* skipsRest= */ false)
                : SnakeCaseJson.read(text.getBytes(UTF_8), Position.class);
    }

    /** Waits for the response. Returns null if the source is stopped first. */
    private LogSourceTransport.@Nullable Response awaitResponseUnlessStopped(
            CompletableFuture<LogSourceTransport.Response> pendingResponse) throws IOException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(RESPONSE_TIMEOUT_SECONDS);
        try {
            while (System.nanoTime() - deadline < 0) {
                try {
                    return pendingResponse.get(STOP_POLL_MILLIS, TimeUnit.MILLISECONDS);
                } catch (TimeoutException e) {
                    if (isStopped.getAsBoolean()) {
                        return null;
                    }
                }
            }
            throw new IOException(
                    "the server has not answered completely within " + RESPONSE_TIMEOUT_SECONDS + " seconds");
        } catch (ExecutionException e) {
            throw new IOException(LogSourceStatus.reasonOf(Objects.requireNonNullElse(e.getCause(), e)), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return null;
        } finally {
            pendingResponse.cancel(false);
        }
    }

    @Override
    public LogSourceStatus status() {
        return status;
    }

    @Override
    public void close() {
        // No resources are held between steps.
    }
}
