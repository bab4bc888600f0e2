package io.synap.logs.store;

import io.synap.client.SynapClient;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.PublishedEvent;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.client.room.RoomSettings;
import io.synap.client.room.Trim;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.ReservedNames;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.storage.StreamIds;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Access to the rooms (append-only streams) of a log project. Methods block on the server. Immutable, thread-safe.
 *
 * <p>Three rooms form the ingest pipeline. The <em>input</em> room holds {@link RawLineBatch} and
 * {@link MiningControlMessage} events until a worker has parsed them, mined their patterns and committed a checkpoint.
 * The <em>records</em> room holds each batch's {@link LogRecord}s under that batch's stream id. The compacted
 * <em>state</em> room holds the patterns, each source's {@link LogSourceProgress} and, as its last event, the
 * {@link MiningCheckpoint}.
 */
public record LogProjectRooms(SynapClient client, String project) {

    public static final String INPUT = ReservedNames.PREFIX + "input:";
    public static final String RECORDS = ReservedNames.PREFIX + "records:";
    public static final String REQUESTS = ReservedNames.PREFIX + "requests:";

    /** The room shared by the knowledge base entries of all projects. */
    public static final String KNOWLEDGE = ReservedNames.PREFIX + "knowledge";

    /** Workers receive the id of a project on this channel when its input has grown. */
    public static final String INPUT_NOTIFICATION_CHANNEL = "synap.logs.input";

    /** The types of the events in the state. */
    public static final String PATTERN = "pattern";

    public static final String SOURCE = "source";
    public static final String CHECKPOINT = "checkpoint";

    public RoomHandle input() {
        return room(INPUT + project);
    }

    public RoomHandle records() {
        return room(RECORDS + project);
    }

    public CompactedTable state() {
        return table("state");
    }

    /** The table of pattern classification rules and corrections. It exists only if the project has any. */
    public CompactedTable classifications() {
        return table("classes");
    }

    /** The room of request snapshots, created with the first snapshot. */
    public RoomHandle snapshots() {
        return room(ReservedNames.PREFIX + "snapshots:" + project);
    }

    /** The table of issue tickets, created with the first ticket. */
    public CompactedTable tickets() {
        return table("tickets");
    }

    /** The analysis table. It and {@link #analysisResults} are created with the first analysis. */
    public CompactedTable analyses() {
        return table("analyses");
    }

    public CompactedTable analysisResults() {
        return table("results");
    }

    /** The project's table with this reserved name. */
    public CompactedTable table(String name) {
        return new CompactedTable(client, ReservedNames.PREFIX + name + ":" + project);
    }

    /** Any room, by its full name. */
    public RoomHandle room(String name) {
        return new RoomHandle(client, name);
    }

    /**
     * Returns the name of the room that holds request metrics aggregated per time window. The room is created with its
     * first window.
     *
     * @param level {@code open}, {@code backfill}, {@code minute}, {@code hour} or {@code day}
     */
    public static String metricWindowsRoomName(String level, String project) {
        return ReservedNames.PREFIX + level + "-windows:" + project;
    }

    /**
     * Creates the input, records and state rooms if they are missing. A records room created here has no retention
     * limit.
     */
    public void create() {
        state().create();
        records().getOrCreate(RoomSettings.unchanged());
        if (input().getOrCreate(RoomSettings.unchanged())) {
            // Publish a temporary marker to raise each room's last stream id to the current time ("*" generates the
            // id). Stream ids must increase, so this fences off the writes of a worker that still serves a deleted
            // project with the same id. The trim removes anything that such a worker wrote before the marker.
            String markerStreamId = "*";
            for (RoomHandle room : List.of(input(), records(), state())) {
                NewEvent<byte[]> marker =
                        NewEvent.of(SnakeCaseJson.write(MiningCheckpoint.NONE)).streamId(markerStreamId);
                PublishedEvent published = room.publish(marker);
                var _ = room.trim(new Trim.BeforeOffset(published.offset()));
                // Remove the marker instead of trimming it, because a reader from offset 0 would see a trim as a gap.
                room.remove(published.offset());
                markerStreamId = published.streamId();
            }
        }
    }

    /** Deletes all existing rooms of the project. */
    public void delete() {
        List.of(input(), records(), state(), analyses(), analysisResults(), tickets(), classifications(), snapshots())
                .forEach(RoomHandle::deleteIfExists);
        room(REQUESTS + project).deleteIfExists();
        for (String level : List.of("open", "backfill", "minute", "hour", "day")) {
            room(metricWindowsRoomName(level, project)).deleteIfExists();
        }
    }

    /** Returns the receive time of an input or records event. */
    public static long receivedMillis(RoomEvent<byte[]> event) {
        String received = event.fields().get(LogRecord.RECEIVE_TIME_FIELD);
        return received == null ? StreamIds.millis(event.streamId()) : Long.parseLong(received);
    }

    /**
     * Appends events to the input, all or none, and returns the offset of the last one.
     *
     * @param durable whether to return only when they and all earlier events are on disk
     */
    public long appendInput(List<NewEvent<byte[]>> events, boolean durable) {
        RoomHandle writer = durable ? input().durable() : input();
        long offset = writer.publishAll(events).getLast().offset();
        // Workers also poll for input, so losing this notification is harmless.
        var _ = client.pubsub().publish(INPUT_NOTIFICATION_CHANNEL, project);
        return offset;
    }

    /**
     * Appends a control message and waits until the worker has applied it.
     *
     * @return false on timeout; the message is still applied later
     * @throws SynapException if the worker rejected the message
     */
    public boolean sendControlMessageAndWait(MiningControlMessage kind, byte[] data, Duration timeout) {
        return awaitCommit(appendInput(List.of(NewEvent.of(data).type(kind.type())), /* durable= */ true), timeout);
    }

    /**
     * Waits until the worker has committed the input event at this offset.
     *
     * @return false on timeout
     * @throws SynapException if the worker rejected the event
     */
    public boolean awaitCommit(long offset, Duration timeout) {
        MiningCheckpoint checkpoint = awaitCheckpoint(candidate -> candidate.inputOffset() > offset, timeout);
        MiningCheckpoint.Refusal refusal = checkpoint.refusals().get(offset);
        if (refusal != null) {
            throw new SynapException(ErrorCode.valueOf(refusal.code()), refusal.message());
        }
        return checkpoint.inputOffset() > offset;
    }

    /** Waits until the checkpoint satisfies the condition or the timeout expires, and returns the latest checkpoint. */
    public MiningCheckpoint awaitCheckpoint(Predicate<MiningCheckpoint> condition, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (true) {
            long next = state().info().nextOffset();
            MiningCheckpoint checkpoint = checkpoint();
            Duration remaining = Duration.ofMillis((deadline - System.nanoTime()) / 1_000_000);
            if (condition.test(checkpoint) || !remaining.isPositive()) {
                return checkpoint;
            }
            // Block until the state room has another event.
            var _ = state().read(ReadOptions.from(From.offset(next)).limit(1).waitFor(remaining));
        }
    }

    /** The input that is not committed: its events and their compressed bytes. */
    public RoomInfo backlog() {
        return input().info();
    }

    public MiningCheckpoint checkpoint() {
        return checkpointEvent()
                .map(event -> SnakeCaseJson.read(event.value(), MiningCheckpoint.class))
                .orElse(MiningCheckpoint.NONE);
    }

    /**
     * Finds the latest checkpoint, normally the last event of the state room. Compaction can remove that event during
     * the read, so the read continues forward to the next checkpoint. If it finds none, the whole room is scanned.
     */
    private Optional<RoomEvent<byte[]>> checkpointEvent() {
        return checkpointFrom(From.last()).or(() -> checkpointFrom(From.first()));
    }

    private Optional<RoomEvent<byte[]>> checkpointFrom(From from) {
        return state().events(from)
                .filter(event -> event.type().orElse("").equals(CHECKPOINT))
                .findFirst();
    }

    /**
     * Streams the stored patterns, keyed by id. A pattern that changes during the scan can appear twice; the later
     * version wins.
     */
    public Stream<RoomEvent<byte[]>> patterns() {
        return patterns(From.first());
    }

    /** Streams the patterns among the state room's latest events. */
    public Stream<RoomEvent<byte[]>> latestPatterns(int eventCount) {
        return patterns(From.offset(Math.max(0, state().info().nextOffset() - eventCount)));
    }

    /** Returns the progress of each source and file that has delivered lines, by id. */
    public Map<String, LogSourceProgress> readSourceProgress() {
        Map<String, LogSourceProgress> progressBySource = new LinkedHashMap<>();
        Set<Long> visitedOffsets = new HashSet<>();
        // An event is missing if a later checkpoint replaced it. Retry with that checkpoint's offsets.
        for (boolean isMissing = true; isMissing; ) {
            isMissing = false;
            for (long offset : sourceProgressOffsets()) {
                if (visitedOffsets.add(offset)) {
                    isMissing |= !StorageCalls.runIgnoring(ErrorCode.EVENT_NOT_FOUND, () -> {
                        LogSourceProgress progress =
                                SnakeCaseJson.read(state().get(offset).value(), LogSourceProgress.class);
                        progressBySource.put(progress.source(), progress.withoutParsers());
                    });
                }
            }
        }
        return progressBySource;
    }

    /**
     * Returns the state room offsets of all sources' progress events. Sources changed by the last checkpoint directly
     * precede it; the checkpoint lists the others.
     */
    private List<Long> sourceProgressOffsets() {
        List<Long> offsets = new ArrayList<>();
        checkpointEvent().ifPresent(event -> {
            MiningCheckpoint last = SnakeCaseJson.read(event.value(), MiningCheckpoint.class);
            // Read the active sources first, because their events are replaced soonest.
            LongStream.range(event.offset() - last.changedSources(), event.offset())
                    .forEach(offsets::add);
            offsets.addAll(last.earlierSources());
        });
        return offsets;
    }

    /** Returns a source's resume position, taken from its last batch; empty if it has none. */
    public String readResumePosition(String source) {
        // Read the input before the state, so that a batch committed in between is found in the state.
        List<String> uncommittedPositions = new ArrayList<>();
        input().events(From.first())
                .filter(event -> RawLineBatch.sourceOf(event).equals(source))
                .map(RawLineBatch::positionOf)
                .filter(Objects::nonNull)
                .forEach(uncommittedPositions::add);
        return uncommittedPositions.isEmpty()
                ? readSourceProgress()
                        .getOrDefault(source, LogSourceProgress.none(source))
                        .position()
                : uncommittedPositions.getLast();
    }

    private Stream<RoomEvent<byte[]>> patterns(From from) {
        MiningCheckpoint last = checkpoint();
        return state().events(from)
                .filter(event -> event.type().orElse("").equals(PATTERN) && !last.isObsolete(event.offset()));
    }
}
