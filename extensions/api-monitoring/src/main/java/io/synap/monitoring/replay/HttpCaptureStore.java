package io.synap.monitoring.replay;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomInfo;
import io.synap.client.room.RoomSettings;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.store.LogProjectDefinition;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.monitoring.request.HttpCapture;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Samples, rate-limits and redacts HTTP captures (the headers and bodies that a service reports). A stored capture is a
 * <em>snapshot</em>, and each project has one room (stream) of them. Snapshots are not cached on the heap. Thread-safe.
 */
public final class HttpCaptureStore implements HttpCapture.Sink {
    /** The per-project limit. A list query holds the ids of all matching snapshots on the heap. */
    private static final int SNAPSHOTS_MAX = 20_000;

    /** The token bucket's capacity in seconds. Captures arrive in bursts, because services batch them. */
    private static final int BURST_SECONDS = 10;

    /**
     * A snapshot costs one extra token per this many bytes. This bounds redaction time, including for compressed
     * bodies.
     */
    private static final int BYTES_PER_TOKEN = 32 << 10;

    /** A small page size, because a snapshot can be several megabytes. */
    private static final int READ_EVENTS_MAX = 8;

    private static final int WRITE_BYTES_MAX = 1 << 20;
    private static final int WRITE_EVENTS_MAX = 200;

    /** Matches a snapshot id: the project id followed by the stream id. */
    private static final Pattern ID = Pattern.compile("([A-Za-z0-9][A-Za-z0-9._-]{0,63})-(\\d{1,18}-\\d{1,18})");

    private final HttpReplayCounters counters;
    private final LogProjectStore store;
    private final HttpReplaySettings settings;
    private final RandomGenerator random;

    /** Keyed by project id and creation time, so that a recreated project starts with fresh state. */
    private final Map<Map.Entry<String, Long>, ProjectState> projectStates = new ConcurrentHashMap<>();

    /** The token bucket and capture counters of one project. */
    private final class ProjectState {
        final HttpReplayCounters.Captures counts = new HttpReplayCounters.Captures();
        volatile @Nullable String lastError;
        private double tokens;
        private long lastRefillMillis;

        synchronized boolean tryTakeToken() {
            long now = store.nowMillis();
            double seconds = Math.max(0, now - lastRefillMillis) / 1000.0;
            int rate = settings.snapshotsPerSecond();
            tokens = Math.min(rate * BURST_SECONDS, tokens + seconds * rate);
            lastRefillMillis = now;
            boolean hasToken = tokens >= 1;
            tokens -= hasToken ? 1 : 0;
            return hasToken;
        }

        synchronized void chargeForBytes(int bytes) {
            tokens -= Math.floorDiv(bytes, BYTES_PER_TOKEN);
        }

        void count(Function<HttpReplayCounters.Captures, LongAdder> outcome, int captures) {
            outcome.apply(counts).add(captures);
            outcome.apply(counters.captures).add(captures);
        }
    }

    public HttpCaptureStore(LogProjectStore store, HttpReplaySettings settings, HttpReplayCounters counters) {
        this.settings = settings;
        this.counters = counters;
        this.store = store;
        this.random = new Random(store.nowMillis());
    }

    /**
     * Blocks until the snapshots are durable. Failures are counted instead of thrown, because a retry of the batch
     * would duplicate its request records.
     */
    @Override
    public void accept(String project, List<HttpCapture.Captured> captures) {
        ProjectState projectState;
        try {
            projectState = getOrCreateProjectState(project);
        } catch (SynapException | SynapClientException e) {
            counters.captures.failed.add(captures.size());
            return;
        }
        // Counts the captures that are not yet stored, skipped or dropped. After an error, they count as failed.
        int unsettledCount = captures.size();
        try {
            RequestCapturePolicy policy = RequestCapturePolicy.of(store, project);
            List<NewEvent<byte[]>> events = new ArrayList<>();
            int bytes = 0;
            for (HttpCapture.Captured captured : captures) {
                boolean isSampled = !captured.capture().headers().containsKey(HttpReplayRequest.REPLAY_HEADER)
                        && policy.shouldKeep(captured.record(), random.nextDouble());
                if (isSampled && projectState.tryTakeToken()) {
                    events.add(
                            NewEvent.of(StoredHttpCapture.redactAndEncode(captured, HttpRedactor.of(store, settings))));
                    bytes += events.getLast().data().length;
                    projectState.chargeForBytes(events.getLast().data().length);
                } else {
                    projectState.count(counts -> isSampled ? counts.dropped : counts.skipped, 1);
                    unsettledCount--;
                }
                // Write when the batch is full, or when it holds all captures that remain.
                if (!events.isEmpty()
                        && (events.size() == Math.min(unsettledCount, WRITE_EVENTS_MAX) || bytes >= WRITE_BYTES_MAX)) {
                    createOrConfigureRoom(project).durable().publishAll(events);
                    projectState.count(counts -> counts.stored, events.size());
                    unsettledCount -= events.size();
                    events = new ArrayList<>();
                    bytes = 0;
                }
            }
        } catch (SynapException | SynapClientException e) {
            projectState.count(counts -> counts.failed, unsettledCount);
            projectState.lastError = String.valueOf(e.getMessage());
        }
    }

    private ProjectState getOrCreateProjectState(String project) {
        Map.Entry<String, Long> key = key(project);
        if (!projectStates.containsKey(key)) {
            // Drop the state of projects that were deleted or re-created.
            projectStates.keySet().removeIf(other -> !other.equals(key(other.getKey())));
        }
        return projectStates.computeIfAbsent(key, _ -> new ProjectState());
    }

    private Map.Entry<String, Long> key(String project) {
        return Map.entry(
                project,
                store.metadata()
                        .find(ProjectMetadataStore.PROJECTS, project, "")
                        .map(LogProjectDefinition::createdMillis)
                        .orElse(-1L));
    }

    /** Creates the room or adjusts its retention, and returns it. */
    private RoomHandle createOrConfigureRoom(String project) {
        LogProjectRooms rooms = store.rooms(project);
        long projectRetentionMillis = store.metadata().project(project).retentionMillis();
        RoomSettings roomSettings = RoomSettings.unchanged()
                .keepEvents(SNAPSHOTS_MAX)
                .keepBytes(settings.retentionBytes())
                .keepFor(Duration.ofMillis(Math.min(
                        settings.retention().toMillis(),
                        projectRetentionMillis == 0 ? Long.MAX_VALUE : projectRetentionMillis)))
                .compactByKey(false);
        if (!rooms.snapshots().infoIfExists().map(RoomInfo::settings).equals(Optional.of(roomSettings))) {
            store.metadata().addToProject(project, () -> rooms.snapshots().getOrCreate(roomSettings));
        }
        return rooms.snapshots();
    }

    /** A project's storage usage, and its capture counters in this process. */
    ObjectNode statistics(String project) {
        Optional<RoomInfo> room = store.rooms(project).snapshots().infoIfExists();
        ProjectState projectState = getOrCreateProjectState(project);
        return SnakeCaseJson.object()
                .put("snapshots", room.map(RoomInfo::length).orElse(0L))
                .put("bytes", room.map(RoomInfo::bytes).orElse(0L))
                .put("stored", projectState.counts.stored.sum())
                .put("skipped", projectState.counts.skipped.sum())
                .put("dropped", projectState.counts.dropped.sum())
                .put("failed", projectState.counts.failed.sum())
                .put("last_error", projectState.lastError);
    }

    /** Streams a project's snapshots, oldest first. */
    Stream<StoredHttpCapture> scan(String project) {
        LogProjectRooms rooms = new LogProjectRooms(store.client(), project);
        return rooms.snapshots()
                .scan(ReadOptions.from(From.first()).limit(READ_EVENTS_MAX), READ_EVENTS_MAX)
                .map(event -> new StoredHttpCapture(project, event));
    }

    /**
     * Extracts the project from a snapshot id.
     *
     * @throws SynapException REQUEST_NOT_FOUND if the id is malformed
     */
    static String projectOf(String id) {
        Matcher parts = ID.matcher(id);
        if (!parts.matches()) {
            throw notFound(id);
        }
        return parts.group(1);
    }

    /**
     * Returns the snapshot with this id.
     *
     * @throws SynapException REQUEST_NOT_FOUND, PROJECT_NOT_FOUND
     */
    StoredHttpCapture get(String id) {
        LogProjectRooms rooms = store.rooms(projectOf(id));
        String streamId = id.substring(rooms.project().length() + 1);
        ReadOptions options = ReadOptions.from(From.streamId(streamId)).limit(1);
        return rooms.snapshots().readIfExists(options).events().stream()
                .filter(event -> event.streamId().equals(streamId))
                .map(event -> new StoredHttpCapture(rooms.project(), event))
                .findFirst()
                .orElseThrow(() -> notFound(id));
    }

    void remove(String id) {
        long offset = get(id).offset();
        if (!store.rooms(projectOf(id)).snapshots().durable().removeIfPresent(offset)) {
            throw notFound(id);
        }
    }

    private static SynapException notFound(String id) {
        return new SynapException(
                ErrorCode.REQUEST_NOT_FOUND, "no snapshot has the id '" + TextTruncation.abridge(id, 120) + "'");
    }

    /**
     * Finds the snapshots with this correlation or trace id, or with one of these request ids, oldest first. The caller
     * must check read permission on the project.
     *
     * @return summaries with the snapshot {@code id} and the request record's fields, whose id is named
     *     {@code request_id}
     */
    public List<ObjectNode> findRelatedSummaries(
            String project, String correlationId, Set<String> requestIds, int limit) {
        return scan(project)
                .filter(snapshot ->
                        (!snapshot.text("request_id").isEmpty() && requestIds.contains(snapshot.text("request_id")))
                                || (!correlationId.isEmpty()
                                        && List.of(snapshot.text("correlation_id"), snapshot.text("trace_id"))
                                                .contains(correlationId)))
                .limit(limit)
                .map(StoredHttpCapture::summary)
                .toList();
    }
}
