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
 * The three rooms of a project. Its methods wait for the server. Immutable, thread-safe.
 *
 * <p>The <em>input</em> has {@link RawLineBatch}es and {@link MiningControlMessage} events until they are committed. The <em>records</em> have
 * the {@link LogRecord}s of each batch, with the stream id of that batch. The <em>state</em> is compacted, and has the
 * patterns, the {@link LogSourceProgress}s and, as its last event, the {@link MiningCheckpoint}.
 */
public record LogProjectRooms(SynapClient client, String project) {

    public static final String INPUT = ReservedNames.PREFIX + "input:";
    public static final String RECORDS = ReservedNames.PREFIX + "records:";
    public static final String REQUESTS = ReservedNames.PREFIX + "requests:";

    /** One room for the entries of all projects. */
    public static final String KNOWLEDGE = ReservedNames.PREFIX + "knowledge";

    /** Workers receive the id of a project on this channel when its input has grown. */
    public static final String CHANNEL = "synap.logs.input";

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

    /** A further room, of a project that has rules or corrections for the classes of its patterns. */
    public CompactedTable classes() {
        return table("classes");
    }

    /** It exists from the first snapshot of a request on. */
    public RoomHandle snapshots() {
        return room(ReservedNames.PREFIX + "snapshots:" + project);
    }

    /** It exists from the first ticket on. */
    public CompactedTable tickets() {
        return table("tickets");
    }

    /** It exists from the first analysis on, as does {@link #results}. */
    public CompactedTable analyses() {
        return table("analyses");
    }

    public CompactedTable results() {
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

    /** @param level {@code open}, {@code minute}, {@code hour} or {@code day}; each room exists from its first window on */
    public static String windows(String level, String project) {
        return ReservedNames.PREFIX + level + "-windows:" + project;
    }

    /** Creates those of the three rooms that are missing. Records then have no retention. */
    public void create() {
        state().create();
        records().getOrCreate(RoomSettings.unchanged());
        if (input().getOrCreate(RoomSettings.unchanged())) {
            // The rooms start at a stream id of this moment, so they refuse a worker of an earlier project with this
            // id. The trim removes what such a worker has written since they were created.
            String start = "*";
            for (RoomHandle room : List.of(input(), records(), state())) {
                NewEvent<byte[]> mark =
                        NewEvent.of(SnakeCaseJson.write(MiningCheckpoint.NONE)).streamId(start);
                PublishedEvent published = room.publish(mark);
                var _ = room.trim(new Trim.BeforeOffset(published.offset()));
                // Not by the trim, which a reader from offset 0 would see as a gap.
                room.remove(published.offset());
                start = published.streamId();
            }
        }
    }

    /** Deletes those rooms that exist. */
    public void delete() {
        List.of(input(), records(), state(), analyses(), results(), tickets(), classes(), snapshots())
                .forEach(RoomHandle::deleteIfExists);
        room(REQUESTS + project).deleteIfExists();
        for (String level : List.of("open", "minute", "hour", "day")) {
            room(windows(level, project)).deleteIfExists();
        }
    }

    /** When the lines of an event of the input or of the records were received. */
    public static long receivedMillis(RoomEvent<byte[]> event) {
        String received = event.fields().get(LogRecord.RECEIVED);
        return received == null ? StreamIds.millis(event.streamId()) : Long.parseLong(received);
    }

    /**
     * Appends events to the input, all or none, and returns the offset of the last one.
     *
     * @param durable whether to return only when they and all earlier events are on disk
     */
    public long append(List<NewEvent<byte[]>> events, boolean durable) {
        RoomHandle writer = durable ? input().durable() : input();
        long offset = writer.publishAll(events).getLast().offset();
        // Workers also look for input regularly, so this message may be lost.
        var _ = client.pubsub().publish(CHANNEL, project);
        return offset;
    }

    /**
     * Appends an event for the worker, and waits until that has applied it.
     *
     * @return false if it is not applied within this time; it will be applied later
     * @throws SynapException if the worker has refused it
     */
    public boolean sendControlMessage(MiningControlMessage kind, byte[] data, Duration timeout) {
        return awaitCommit(append(List.of(NewEvent.of(data).type(kind.type())), true), timeout);
    }

    /** As {@link #sendControlMessage}, for an event that is in the input already. */
    public boolean awaitCommit(long offset, Duration timeout) {
        MiningCheckpoint checkpoint = awaitCheckpoint(candidate -> candidate.inputOffset() > offset, timeout);
        MiningCheckpoint.Refusal refusal = checkpoint.refusals().get(offset);
        if (refusal != null) {
            throw new SynapException(ErrorCode.valueOf(refusal.code()), refusal.message());
        }
        return checkpoint.inputOffset() > offset;
    }

    /** Returns the checkpoint as soon as it is as wanted, or as it is after this time. */
    public MiningCheckpoint awaitCheckpoint(Predicate<MiningCheckpoint> condition, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (true) {
            long next = state().info().nextOffset();
            MiningCheckpoint checkpoint = checkpoint();
            Duration remaining = Duration.ofMillis((deadline - System.nanoTime()) / 1_000_000);
            if (condition.test(checkpoint) || !remaining.isPositive()) {
                return checkpoint;
            }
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

    /** A read finds its start first. If the checkpoint there is replaced then, the next one follows after its patterns. */
    private Optional<RoomEvent<byte[]>> checkpointEvent() {
        return checkpointFrom(From.last()).or(() -> checkpointFrom(From.first()));
    }

    private Optional<RoomEvent<byte[]>> checkpointFrom(From from) {
        return state().events(from)
                .filter(event -> event.type().orElse("").equals(CHECKPOINT))
                .findFirst();
    }

    /**
     * The stored patterns; the key of each event is the id. A pattern that changes during the reading can appear again
     * later, and then that form counts.
     */
    public Stream<RoomEvent<byte[]>> patterns() {
        return patterns(From.first());
    }

    /** Those of them that are among the latest events of the state. */
    public Stream<RoomEvent<byte[]>> latestPatterns(int events) {
        return patterns(From.offset(Math.max(0, state().info().nextOffset() - events)));
    }

    /** The states of the sources and files that have delivered something, by id. */
    public Map<String, LogSourceProgress> sources() {
        Map<String, LogSourceProgress> progressBySource = new LinkedHashMap<>();
        Set<Long> tried = new HashSet<>();
        // An event is missing if a later checkpoint has replaced it. That one tells where it is.
        for (boolean isMissing = true; isMissing; ) {
            isMissing = false;
            for (long offset : sourceOffsets()) {
                if (tried.add(offset)) {
                    isMissing |= !StorageCalls.runIgnoring(ErrorCode.EVENT_NOT_FOUND, () -> {
                        LogSourceProgress found =
                                SnakeCaseJson.read(state().get(offset).value(), LogSourceProgress.class);
                        progressBySource.put(found.source(), found.withoutParsers());
                    });
                }
            }
        }
        return progressBySource;
    }

    private List<Long> sourceOffsets() {
        List<Long> offsets = new ArrayList<>();
        checkpointEvent().ifPresent(event -> {
            MiningCheckpoint last = SnakeCaseJson.read(event.value(), MiningCheckpoint.class);
            // The active ones first, because they are replaced soon.
            LongStream.range(event.offset() - last.changedSources(), event.offset())
                    .forEach(offsets::add);
            offsets.addAll(last.earlierSources());
        });
        return offsets;
    }

    /** Where a source continues: the position of its last batch; empty if it has none. */
    public String position(String source) {
        // The input first: what leaves it meanwhile is in the state then.
        List<String> uncommittedPositions = new ArrayList<>();
        input().events(From.first())
                .filter(event -> RawLineBatch.sourceOf(event).equals(source))
                .map(RawLineBatch::positionOf)
                .filter(Objects::nonNull)
                .forEach(uncommittedPositions::add);
        return uncommittedPositions.isEmpty()
                ? sources().getOrDefault(source, LogSourceProgress.none(source)).position()
                : uncommittedPositions.getLast();
    }

    private Stream<RoomEvent<byte[]>> patterns(From from) {
        MiningCheckpoint last = checkpoint();
        return state().events(from)
                .filter(event -> event.type().orElse("").equals(PATTERN) && !last.isObsolete(event.offset()));
    }
}
