package io.synap.logs.analysis.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.logs.store.AnalysisRetention;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * Stores a project's analyses and their results in two compacted rooms (streams), created with the first analysis. An
 * analysis id contains the room's end offset at submission, where lookups start scanning. A result is two consecutive
 * compressed events: the report, then the data for comparisons. Nothing is cached on the heap. Methods block.
 * Thread-safe.
 */
final class LogAnalysisStore {
    /** Results of version 1.2 or earlier have the general kind of an anomaly in {@code kind}, and the exact one here. */
    private static final String EXACT_KIND_FIELD = "exact_kind";

    /** The field of the comparison input that lists the files which the analysis has read. */
    private static final String FILES_FIELD = "files";

    /** The number of recent analyses searched for a cached result. */
    private static final int CACHE_LOOKUP_EVENTS_MAX = 1000;

    /** Most searches end within the first page. */
    private static final int FIRST_PAGE_EVENTS = 8;

    private static final int PAGE_EVENTS = 250;

    /** Striped locks for read-modify-write by analysis id. */
    private static final List<Object> LOCKS =
            Stream.generate(Object::new).limit(64).toList();

    /** The storage usage. */
    record Usage(long count, long bytes) {}

    private final LogProjectStore store;
    private final String project;
    private final CompactedTable analyses;
    private final CompactedTable results;

    LogAnalysisStore(LogProjectStore store, String project) {
        this.store = store;
        this.project = project;
        LogProjectRooms rooms = new LogProjectRooms(store.client(), project);
        analyses = rooms.analyses();
        results = rooms.analysisResults();
    }

    /** @throws SynapException PROJECT_NOT_FOUND */
    static LogAnalysisStore of(LogProjectStore store, String project) {
        return new LogAnalysisStore(store, store.metadata().project(project).id());
    }

    Usage usage() {
        return analyses.infoIfExists()
                .map(room -> new Usage(
                        room.length(),
                        room.bytes()
                                + results.infoIfExists().map(RoomInfo::bytes).orElse(0L)))
                .orElse(new Usage(0, 0));
    }

    /** @throws SynapException LIMIT_REACHED */
    AnalysisId prepareStorageAndCreateId() {
        AnalysisRetention limits = store.settings().analyses();
        Usage usage = usage();
        if (usage.count() >= limits.countMax() || usage.bytes() >= limits.bytesMax()) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "a project keeps at most " + limits.countMax() + " analyses (logs.analyses_max) with "
                            + limits.bytesMax() + " bytes (logs.analyses_bytes_max); delete some with hard=true");
        }
        if (usage.count() == 0) {
            store.metadata().addToProject(project, () -> {
                results.create();
                analyses.create();
            });
        }
        return AnalysisId.create(project, endOffset());
    }

    /** Stores the metadata, and blocks until it and all earlier log analysis events are durable. */
    void putDurably(AnalysisMetadata analysis) {
        analyses.durable().put(analysis.id(), analysis);
    }

    Optional<AnalysisMetadata> find(AnalysisId id) {
        return findEvent(id).map(LogAnalysisStore::decodeMetadata);
    }

    private Optional<RoomEvent<byte[]>> findEvent(AnalysisId id) {
        for (long from = id.offset(); ; ) {
            long end = endOffset();
            if (from >= end) {
                return Optional.empty();
            }
            Optional<RoomEvent<byte[]>> matchingEvent = scanEvents(From.offset(from), /* backwards= */ false)
                    .filter(event -> event.key().orElse("").equals(id.text()))
                    .findFirst();
            if (matchingEvent.isPresent()) {
                return matchingEvent;
            }
            // A concurrent update may have moved the event past the scanned range.
            from = end;
        }
    }

    /** Streams the events, most recently updated first. A concurrently updated analysis may be missed. */
    private Stream<RoomEvent<byte[]>> latestEvents() {
        return scanEvents(From.last(), /* backwards= */ true);
    }

    /**
     * Streams the analyses from an offset. A concurrently updated analysis can appear twice; the later version wins.
     */
    Stream<AnalysisMetadata> scanFrom(long offset) {
        return scanEvents(From.offset(offset), /* backwards= */ false).map(LogAnalysisStore::decodeMetadata);
    }

    long endOffset() {
        return analyses.infoIfExists().map(RoomInfo::nextOffset).orElse(0L);
    }

    /** Streams the completed, non-deleted analyses, most recently ended first. */
    Stream<AnalysisMetadata> scanCompleted() {
        return latestEvents()
                .map(LogAnalysisStore::decodeMetadata)
                .filter(analysis ->
                        analysis.deletedMs() == 0 && analysis.state().outcome() != null);
    }

    /** @throws SynapException ANALYSIS_NOT_FOUND, also if it is deleted */
    AnalysisMetadata get(AnalysisId id) {
        return find(id).filter(analysis -> analysis.deletedMs() == 0).orElseThrow(() -> AnalysisId.notFound(id.text()));
    }

    /** @throws SynapException ANALYSIS_NOT_FOUND; NO_PERMISSION, which does not name the room */
    AnalysisMetadata getReadable(AnalysisId id, Predicate<String> mayReadRoom) {
        AnalysisMetadata analysis = get(id);
        if (!analysis.scope().isReadable(mayReadRoom)) {
            throw new SynapException(
                    ErrorCode.NO_PERMISSION, "the analysis " + id.text() + " needs read on the room that it analyses");
        }
        return analysis;
    }

    /** The last analysis that was accepted before this one and is completed, of the same kind and the same room. */
    Optional<AnalysisMetadata> findPrevious(AnalysisMetadata later) {
        long offset = AnalysisId.parse(later.id()).offset();
        return scanCompleted()
                .filter(analysis -> AnalysisId.parse(analysis.id()).offset() < offset
                        && analysis.scope().kind().equals(later.scope().kind())
                        && analysis.scope().room().equals(later.scope().room()))
                .findFirst();
    }

    /** A completed analysis of the same records. */
    Optional<AnalysisMetadata> findByFingerprint(String fingerprint) {
        return latestEvents()
                .limit(CACHE_LOOKUP_EVENTS_MAX)
                // Searching the text is much faster than parsing it.
                .filter(event -> new String(event.value(), StandardCharsets.ISO_8859_1).contains(fingerprint))
                .map(LogAnalysisStore::decodeMetadata)
                .filter(analysis -> analysis.deletedMs() == 0
                        && analysis.state().outcome() != null
                        && analysis.state().outcome().fingerprint().equals(fingerprint))
                .findFirst();
    }

    private Stream<RoomEvent<byte[]>> scanEvents(From from, boolean backwards) {
        return analyses.scan(new ReadOptions(from, FIRST_PAGE_EVENTS, Duration.ZERO, backwards), PAGE_EVENTS);
    }

    private static AnalysisMetadata decodeMetadata(RoomEvent<byte[]> event) {
        return SnakeCaseJson.read(event.value(), AnalysisMetadata.class);
    }

    /** Returns the analysis after the change; empty if it does not exist. */
    Optional<AnalysisMetadata> updateAtomically(AnalysisId id, UnaryOperator<AnalysisMetadata> change) {
        synchronized (lockStripeFor(id)) {
            return find(id).map(before -> {
                AnalysisMetadata after = change.apply(before);
                if (!after.equals(before)) {
                    putDurably(after);
                }
                return after;
            });
        }
    }

    /** Removes an ended analysis. Its results are removed first, so that a retry can finish a partial removal. */
    void remove(AnalysisId id) {
        synchronized (lockStripeFor(id)) {
            findEvent(id).ifPresent(event -> {
                AnalysisMetadata.Outcome outcome = decodeMetadata(event).state().outcome();
                if (outcome != null) {
                    results.removeIfPresent(outcome.offset());
                    results.removeIfPresent(outcome.offset() + 1);
                }
                analyses.durable().remove(event.offset());
            });
        }
    }

    private static Object lockStripeFor(AnalysisId id) {
        return LOCKS.get(Math.floorMod(id.text().hashCode(), LOCKS.size()));
    }

    /** Stores the result within a {@link #updateAtomically}, replacing any result of an interrupted attempt. */
    AnalysisMetadata.Outcome putResult(
            String id, String fingerprint, LogAnalysisAttempt.Result result, Set<String> files) {
        byte[] report = compress(result.report());
        byte[] comparisonInput =
                compress(SnakeCaseJson.object(result.comparisonInput()).putPOJO(FILES_FIELD, files));
        long offset = results.publishAll(List.of(
                        NewEvent.of(report).key(id),
                        // The key suffix "/inventory" marks the event that holds the comparison input.
                        NewEvent.of(comparisonInput).key(id + "/inventory")))
                .getFirst()
                .offset();
        AnalysisReport.Summary summary = result.report().summary();
        return new AnalysisMetadata.Outcome(
                summary.partial() == null ? fingerprint : "",
                offset,
                (long) report.length + comparisonInput.length,
                summary.records(),
                summary.errors(),
                summary.anomalies(),
                result.report().quality().score());
    }

    <T> T readReport(AnalysisMetadata.Outcome outcome, Class<T> type) {
        ObjectNode json = readCompressed(outcome.offset(), ObjectNode.class);
        for (JsonNode node : json.path("anomalies")) {
            if (node instanceof ObjectNode finding && finding.has(EXACT_KIND_FIELD)) {
                finding.set("kind", finding.remove(EXACT_KIND_FIELD));
            }
        }
        json.putIfAbsent("exceptions", json.arrayNode());
        return SnakeCaseJson.MAPPER.convertValue(json, type);
    }

    AnalysisComparisonInput readComparisonInput(AnalysisMetadata.Outcome outcome) {
        return readCompressed(outcome.offset() + 1, AnalysisComparisonInput.class);
    }

    /** Whether an analysis is about a file, has read it, or may be reading it. */
    boolean mayQuote(AnalysisMetadata analysis, UploadedFileMetadata file) {
        LogAnalysisScope scope = analysis.scope();
        if (!scope.file().isEmpty() || !scope.room().isEmpty()) {
            return scope.file().equals(file.id());
        }
        AnalysisMetadata.Outcome outcome = analysis.state().outcome();
        if (outcome == null) {
            return analysis.status().equals(AnalysisMetadata.RUNNING);
        }
        if (analysis.state().endedMs() < file.createdMillis()) {
            return false;
        }
        // Results of earlier versions do not list their files, and an interrupted removal leaves no result.
        JsonNode files = StorageCalls.find(
                        ErrorCode.EVENT_NOT_FOUND, () -> readCompressed(outcome.offset() + 1, JsonNode.class))
                .orElseGet(SnakeCaseJson::object)
                .path(FILES_FIELD);
        return files.isMissingNode()
                || files.valueStream().anyMatch(id -> id.asText().equals(file.id()));
    }

    private static byte[] compress(Object value) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new DeflaterOutputStream(bytes)) {
            out.write(SnakeCaseJson.write(value));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private <T> T readCompressed(long offset, Class<T> type) {
        byte[] stored = results.get(offset).value();
        try (InputStream in = new InflaterInputStream(new ByteArrayInputStream(stored))) {
            return SnakeCaseJson.read(in.readAllBytes(), type);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
