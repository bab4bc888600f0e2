package io.synap.logs.analysis.report;

import io.synap.client.codec.Codec;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.EventPage;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.client.room.RoomSettings;
import io.synap.client.transport.Durability;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.AnalysisSettings;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectRooms;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * The analyses of a project and their results, in two compacted rooms that exist from its first analysis on. Nothing of them stays
 * on the heap. Its methods wait for the server. Thread-safe.
 */
final class AnalysisStore {
    /** A repeated request is looked for among so many latest analyses. */
    private static final int RECENT_MAX = 1000;

    /** Most searches end within the first page. */
    private static final int FIRST_PAGE_EVENTS = 8;

    private static final int PAGE_EVENTS = 250;

    /** A change reads and writes under the lock of its id. */
    private static final List<Object> LOCKS =
            Stream.generate(Object::new).limit(64).toList();

    /** What a project keeps. */
    record Use(long count, long bytes) {}

    private final LogProjectStore store;
    private final ProjectRooms project;
    private final BlockingRooms<byte[]> rooms;
    private final BlockingRooms<byte[]> durable;

    AnalysisStore(LogProjectStore store, String project) {
        this.store = store;
        this.project = new ProjectRooms(store.client(), project);
        rooms = this.project.rooms();
        durable = store.client().durable(Durability.DISK).rooms(Codec.bytes()).blocking();
    }

    private Optional<RoomInfo> info(String room) {
        List<RoomInfo> found = new ArrayList<>();
        ProjectRooms.unless(ErrorCode.ROOM_NOT_FOUND, () -> found.add(rooms.info(room)));
        return found.stream().findFirst();
    }

    Use use() {
        return info(project.analyses())
                .map(room -> new Use(
                        room.length(),
                        room.bytes()
                                + info(project.results()).map(RoomInfo::bytes).orElse(0L)))
                .orElse(new Use(0, 0));
    }

    /** @throws SynapException LIMIT_REACHED */
    AnalysisId newId() {
        AnalysisSettings limits = store.settings().analyses();
        Use use = use();
        if (use.count() >= limits.countMax() || use.bytes() >= limits.bytesMax()) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "a project keeps at most " + limits.countMax() + " analyses (logs.analyses_max) with "
                            + limits.bytesMax() + " bytes (logs.analyses_bytes_max); delete some with hard=true");
        }
        if (use.count() == 0) {
            // Not after the removal of the project has started, which would leave the rooms behind.
            var _ = store.catalogue().exclusively(() -> {
                var _ = store.catalogue().project(project.project());
                rooms.getOrCreate(project.results(), RoomSettings.unchanged().compactByKey(true));
                return rooms.getOrCreate(
                        project.analyses(), RoomSettings.unchanged().compactByKey(true));
            });
        }
        return AnalysisId.create(project.project(), end());
    }

    /** Returns when it and all earlier events of log analysis are on disk. */
    void put(AnalysisMetadata analysis) {
        durable.publish(
                project.analyses(), NewEvent.of(SnakeCaseJson.write(analysis)).key(analysis.id()));
    }

    Optional<AnalysisMetadata> find(AnalysisId id) {
        return event(id).map(AnalysisStore::read);
    }

    private Optional<RoomEvent<byte[]>> event(AnalysisId id) {
        for (long from = id.offset(); ; ) {
            long end = end();
            if (from >= end) {
                return Optional.empty();
            }
            Optional<RoomEvent<byte[]>> found = events(From.offset(from), false)
                    .filter(event -> event.key().orElse("").equals(id.text()))
                    .findFirst();
            if (found.isPresent()) {
                return found;
            }
            // A change during the search has moved it behind the end.
            from = end;
        }
    }

    /** The latest change first. One that changes during the reading can be missing. */
    private Stream<RoomEvent<byte[]>> latestEvents() {
        return info(project.analyses()).isEmpty() ? Stream.of() : events(From.last(), true);
    }

    /** One that changes during the reading can appear again later, and then that form counts. */
    Stream<AnalysisMetadata> from(long offset) {
        return info(project.analyses()).isEmpty()
                ? Stream.of()
                : events(From.offset(offset), false).map(AnalysisStore::read);
    }

    long end() {
        return info(project.analyses()).map(RoomInfo::nextOffset).orElse(0L);
    }

    /** Those that are completed and not deleted, the one that ended last first. */
    Stream<AnalysisMetadata> completed() {
        return latestEvents()
                .map(AnalysisStore::read)
                .filter(each -> each.deletedMs() == 0 && each.state().outcome() != null);
    }

    /** @throws SynapException ANALYSIS_NOT_FOUND, also if it is deleted */
    AnalysisMetadata get(AnalysisId id) {
        return find(id).filter(found -> found.deletedMs() == 0).orElseThrow(() -> AnalysisId.notFound(id.text()));
    }

    /** The last analysis that was accepted before this one and is completed, of the same kind and the same room. */
    Optional<AnalysisMetadata> before(AnalysisMetadata later) {
        long offset = AnalysisId.parse(later.id()).offset();
        return completed()
                .filter(each -> AnalysisId.parse(each.id()).offset() < offset
                        && each.scope().kind().equals(later.scope().kind())
                        && each.scope().room().equals(later.scope().room()))
                .findFirst();
    }

    /** A completed analysis of the same records. */
    Optional<AnalysisMetadata> withFingerprint(String fingerprint) {
        return latestEvents()
                .limit(RECENT_MAX)
                // Searching the text is much faster than parsing it.
                .filter(event -> new String(event.value(), StandardCharsets.ISO_8859_1).contains(fingerprint))
                .map(AnalysisStore::read)
                .filter(each -> each.deletedMs() == 0
                        && each.state().outcome() != null
                        && each.state().outcome().fingerprint().equals(fingerprint))
                .findFirst();
    }

    private Stream<RoomEvent<byte[]>> events(From from, boolean backwards) {
        return Stream.iterate(
                        Optional.of(page(from, FIRST_PAGE_EVENTS, backwards)),
                        Optional::isPresent,
                        before -> before.filter(EventPage::more)
                                .map(page ->
                                        page(From.offset(page.nextOffset().orElseThrow()), PAGE_EVENTS, backwards)))
                .flatMap(page -> page.orElseThrow().events().stream());
    }

    private EventPage<byte[]> page(From from, int events, boolean backwards) {
        return rooms.read(project.analyses(), new ReadOptions(from, events, Duration.ZERO, backwards));
    }

    private static AnalysisMetadata read(RoomEvent<byte[]> event) {
        return SnakeCaseJson.read(event.value(), AnalysisMetadata.class);
    }

    /** Returns the analysis after the change; empty if it does not exist. */
    Optional<AnalysisMetadata> change(AnalysisId id, UnaryOperator<AnalysisMetadata> change) {
        synchronized (lock(id)) {
            return find(id).map(before -> {
                AnalysisMetadata after = change.apply(before);
                if (!after.equals(before)) {
                    put(after);
                }
                return after;
            });
        }
    }

    /** Removes an analysis that has ended. Its results go first, so that a repeated request completes a removal. */
    void remove(AnalysisId id) {
        synchronized (lock(id)) {
            event(id).ifPresent(event -> {
                AnalysisMetadata.Outcome outcome = read(event).state().outcome();
                if (outcome != null) {
                    removeResult(outcome.offset());
                    removeResult(outcome.offset() + 1);
                }
                durable.remove(project.analyses(), event.offset());
            });
        }
    }

    private void removeResult(long offset) {
        ProjectRooms.unless(ErrorCode.EVENT_NOT_FOUND, () -> rooms.remove(project.results(), offset));
    }

    private static Object lock(AnalysisId id) {
        return LOCKS.get(Math.floorMod(id.text().hashCode(), LOCKS.size()));
    }

    /** Stores the result within a {@link #change}. It replaces that of an attempt that was interrupted. */
    AnalysisMetadata.Outcome putResult(String id, String fingerprint, AnalysisAttempt.Result result) {
        byte[] report = deflated(result.report());
        byte[] inventory = deflated(result.inventory());
        long offset = rooms.publishAll(
                        project.results(),
                        List.of(
                                NewEvent.of(report).key(id),
                                NewEvent.of(inventory).key(id + "/inventory")))
                .getFirst()
                .offset();
        AnalysisReport.Summary summary = result.report().summary();
        return new AnalysisMetadata.Outcome(
                summary.partial() == null ? fingerprint : "",
                offset,
                (long) report.length + inventory.length,
                summary.records(),
                summary.errors(),
                summary.anomalies(),
                result.report().quality().score());
    }

    <T> T report(AnalysisMetadata.Outcome outcome, Class<T> form) {
        return inflated(outcome.offset(), form);
    }

    AnalysisComparisonInput inventory(AnalysisMetadata.Outcome outcome) {
        return inflated(outcome.offset() + 1, AnalysisComparisonInput.class);
    }

    private static byte[] deflated(Object value) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new DeflaterOutputStream(bytes)) {
            out.write(SnakeCaseJson.write(value));
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return bytes.toByteArray();
    }

    private <T> T inflated(long offset, Class<T> type) {
        byte[] stored = rooms.get(project.results(), offset).value();
        try (InputStream in = new InflaterInputStream(new ByteArrayInputStream(stored))) {
            return SnakeCaseJson.read(in.readAllBytes(), type);
        } catch (IOException damaged) {
            throw new UncheckedIOException(damaged);
        }
    }
}
