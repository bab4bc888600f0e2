package io.synap.logs.mining.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.client.error.SynapClientException;
import io.synap.client.room.EventPage;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.Trim;
import io.synap.extension.storage.ExtensionStorageBudget;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.storage.StreamIds;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.mining.pattern.LogPatternRegistry;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogRecord;
import io.synap.logs.store.LogSourceProgress;
import io.synap.logs.store.MiningCheckpoint;
import io.synap.logs.store.MiningControlMessage;
import io.synap.logs.store.RawLineBatch;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Processes the input of one project from its committed offset. Confined to one thread at a time. After an exception it must
 * not be used again.
 *
 * <p>Input that was processed and not committed is processed again by the next consumer. The counts stay exact, because they
 * are stored with the offset. Records are not doubled, because their event has the stream id of its batch.
 */
final class ProjectLogConsumer {
    /** The linger time before a commit. */
    static final long COMMIT_MILLIS = 500;

    private static final Logger LOG = LoggerFactory.getLogger(ProjectLogConsumer.class);
    /** Then other projects have their turn. */
    private static final int STEP_EVENTS = 16;
    /** Input and records are both stored until a commit, so this bounds the memory that processing needs. */
    private static final long UNCOMMITTED_BYTES_MAX = 1 << 20;

    /** A project that is loading asks for heap after so many patterns. */
    private static final int PATTERNS_PER_GRANT = 1024;

    /** The statistics of the least recently active source are evicted for a new one. */
    private static final int SOURCES_MAX = 10_000;

    private static final long CLOCK_STEP_MILLIS_MIN = 60_000;
    /** A project keeps so many patterns also if others fill the memory. */
    private static final long PATTERN_BYTES_MIN = 256 << 10;

    private static final int REFUSALS_MAX = 16;
    private static final int FIXED_BYTES = 4096;
    private static final long SOURCE_BYTES = 1024;
    private static final String SOURCE_KEY = LogProjectRooms.SOURCE + "/";

    private final LogProjectRooms rooms;
    private final LogAnalysisCounters counters;
    private final long epoch;
    private final long streamBytesMax;
    private final LogPatternRegistry patterns;
    /** The least recently active one first. */
    private final LinkedHashMap<String, LogSourceParseState> sources = new LinkedHashMap<>();

    private final Set<String> changedSources = new HashSet<>();
    private final MiningCheckpointStore state;
    private final IngestCounts total;
    private final TreeMap<Long, MiningCheckpoint.Refusal> refusals;
    private long streamBytes;
    private long uncommittedBytes;
    private long restoredPatterns;
    private long number;
    private long inputOffset;
    private long controlOffset;
    private long remineOffset;
    private String remineEnd;
    private long evicted;
    /** The stream id of the last event of the input that was processed; empty if the input is trimmed. */
    private String processedId = "";

    /** A room with history proves that all members can read columns. A separate worker has no other way to know. */
    private boolean writesColumns;

    private boolean hasChanges;
    private long changedNanos;

    /**
     * Loads the project.
     *
     * @param bytesMax of its patterns; the parsers of its streams may use a seventh more
     * @param grant gets the heap that the patterns use while they are loaded, and returns how much they may keep
     */
    ProjectLogConsumer(LogProjectRooms rooms, long bytesMax, LongUnaryOperator grant, LogAnalysisCounters counters) {
        this.rooms = rooms;
        this.counters = counters;
        epoch = rooms.backlog().epoch();
        patterns = new LogPatternRegistry(bytesMax);
        streamBytesMax = bytesMax / 7;
        state = new MiningCheckpointStore(rooms, event -> restore(event, grant));
        MiningCheckpoint last = state.loaded();
        total = new IngestCounts(last.lines(), last.entries(), last.bytes(), last.problems(), Map.of());
        refusals = new TreeMap<>(last.refusals());
        number = last.number();
        inputOffset = last.inputOffset();
        controlOffset = last.controlOffset();
        remineOffset = last.remineOffset();
        remineEnd = last.remineEnd();
        evicted = last.evictedPatterns();
    }

    private void restore(RoomEvent<byte[]> event, LongUnaryOperator grant) {
        switch (event.type().orElse("")) {
            case LogProjectRooms.PATTERN -> {
                patterns.restore(event.value());
                if (++restoredPatterns % PATTERNS_PER_GRANT == 0) {
                    patterns.shrinkTo(grant.applyAsLong(patterns.bytes()));
                }
            }
            case LogProjectRooms.SOURCE -> {
                LogSourceProgress stored = SnakeCaseJson.read(event.value(), LogSourceProgress.class);
                keep(stored.source(), new LogSourceParseState(stored));
            }
            default -> {}
        }
    }

    String project() {
        return rooms.project();
    }

    boolean hasChanges() {
        return hasChanges;
    }

    /** About how much heap it uses. */
    long bytes() {
        return FIXED_BYTES + patterns.bytes() + state.bytes() + sources.size() * SOURCE_BYTES + streamBytes;
    }

    /** Evicts patterns and commits, if it uses more heap than this. Sources do not shrink, so patterns may keep half of the limit. */
    void shrinkTo(long limit) {
        if (bytes() > limit) {
            shrinkPatternsTo(Math.max(limit / 2, (long) ((double) limit / bytes() * patterns.bytes())));
        }
    }

    private void shrinkPatternsTo(long limit) {
        if (patterns.bytes() > limit) {
            patterns.shrinkTo(limit);
            changed();
            commit();
        }
    }

    /** Evicts an eighth of the patterns if they exceed their share of the server's memory. */
    void fitInto(ExtensionStorageBudget capacity) {
        if (patterns.bytes() > PATTERN_BYTES_MIN
                && capacity.freeBytes(rooms.state().name()) < 0) {
            shrinkPatternsTo(patterns.bytes() / 64 * 63);
        }
    }

    /** Processes some events, and commits if that is due. Returns whether there is more to do. */
    boolean step() {
        var input = rooms.backlog();
        if (input.epoch() != epoch) {
            throw SynapClientException.ofServer(ErrorCode.ROOM_NOT_FOUND.name(), "the project was created again");
        }
        if (!hasChanges && input.length() > 0 && input.firstOffset() < inputOffset) {
            // A worker has ended between its checkpoint and the trim.
            var _ = rooms.input().trim(new Trim.BeforeOffset(inputOffset));
        }
        EventPage<byte[]> page = read(rooms.input(), inputOffset);
        writesColumns = !page.events().isEmpty() && rooms.records().history().memoryBytesMax() > 0;
        for (RoomEvent<byte[]> event : page.events()) {
            boolean isAwaited = process(event);
            inputOffset = event.offset() + 1;
            processedId = event.streamId();
            changed();
            uncommittedBytes += event.data().map(data -> data.length).orElse(0);
            if (isAwaited || uncommittedBytes >= UNCOMMITTED_BYTES_MAX) {
                commit();
            }
        }
        if (remineOffset >= 0) {
            remine();
        }
        if (System.nanoTime() - changedNanos >= TimeUnit.MILLISECONDS.toNanos(COMMIT_MILLIS)) {
            commit();
        }
        return page.more() || remineOffset >= 0;
    }

    private EventPage<byte[]> read(RoomHandle room, long offset) {
        return room.read(ReadOptions.from(From.offset(offset)).limit(STEP_EVENTS));
    }

    private void changed() {
        changedNanos = hasChanges ? changedNanos : System.nanoTime();
        hasChanges = true;
    }

    /** Returns whether a client waits for the result. */
    private boolean process(RoomEvent<byte[]> event) {
        String type = event.type().orElse("");
        for (MiningControlMessage each : MiningControlMessage.values()) {
            if (each.type().equals(type)) {
                commitIfFull(RawLineBatch.LINES_MAX);
                apply(each, event);
                controlOffset = event.offset();
                return true;
            }
        }
        RawLineBatch batch;
        try {
            batch = RawLineBatch.of(event);
        } catch (RuntimeException foreign) {
            skip(event, foreign);
            return false;
        }
        commitIfFull(batch.lines().size());
        mine(batch, event);
        return batch.last();
    }

    private void mine(RawLineBatch batch, RoomEvent<byte[]> event) {
        long receivedMillis = receivedMillis(event);
        LogSourceParseState source = Objects.requireNonNullElseGet(
                take(batch.source()), () -> new LogSourceParseState(LogSourceProgress.none(batch.source())));
        LineBatchMiner miner = new LineBatchMiner(batch, receivedMillis, source, patterns, counters);
        miner.mine();
        if (!miner.records.isEmpty()) {
            // While the records are mined again, known patterns have no entries.
            publish(
                    batch,
                    event.streamId(),
                    receivedMillis,
                    miner.records,
                    remineOffset < 0 ? miner.firstOfPatterns.toString() : "");
        }
        source.processed(batch, miner.tally, receivedMillis, event.streamId());
        total.add(miner.tally);
        counters.processed.add(miner.tally.lines);
        keep(batch.source(), source);
        changedSources.add(batch.source());
        if (sources.size() > SOURCES_MAX) {
            sources.entrySet().stream()
                    .filter(each -> !each.getValue().hasPosition())
                    .findFirst()
                    .ifPresent(each -> forget(each.getKey()));
        }
    }

    /** Stream ids stand still after the clock was set back, until it has caught up. The timestamp follows the clock. */
    private static long receivedMillis(RoomEvent<byte[]> input) {
        long byId = LogProjectRooms.receivedMillis(input);
        long byClock = input.timestamp().toEpochMilli();
        return byId - byClock > CLOCK_STEP_MILLIS_MIN ? byClock : byId;
    }

    private void publish(
            RawLineBatch batch, String streamId, long receivedMillis, List<LogRecord> records, String first) {
        try {
            append(batch, streamId, receivedMillis, records, first);
        } catch (SynapClientException failure) {
            if (!failure.is(ErrorCode.MESSAGE_TOO_LARGE)) {
                throw failure;
            }
            // The lines alone have fitted into an event of the input.
            append(
                    batch,
                    streamId,
                    receivedMillis,
                    records.stream()
                            .map(each -> new LogRecord(
                                    ParsedLogEntry.unparsed(each.entry().body()), each.patternId(), ""))
                            .toList(),
                    first);
        }
    }

    private void append(
            RawLineBatch batch, String streamId, long receivedMillis, List<LogRecord> records, String first) {
        NewEvent<byte[]> event = NewEvent.of(
                        writesColumns ? LogRecord.encodeColumns(records) : LogRecord.encode(records))
                .type(LogRecord.TYPE)
                .source(batch.source())
                .field(LogRecord.TIMES, LogRecord.timesOf(records, receivedMillis))
                .streamId(streamId);
        NewEvent<byte[]> timed = receivedMillis == StreamIds.millis(streamId)
                ? event
                : event.field(LogRecord.RECEIVED, Long.toString(receivedMillis));
        // An earlier consumer has appended them if the id is too small.
        StorageCalls.unless(
                ErrorCode.EVENT_ID_TOO_SMALL,
                () -> rooms.records().publish(first.isEmpty() ? timed : timed.field(LogRecord.FIRST, first)));
    }

    private void apply(MiningControlMessage control, RoomEvent<byte[]> event) {
        byte[] data = event.data().orElse(new byte[0]);
        switch (control) {
            case EDIT -> edit(data, event.offset());
            case REMINE -> {
                patterns.reset();
                remineOffset = 0;
                remineEnd = event.streamId();
            }
            case FORGET_SOURCE -> forget(new String(data, UTF_8));
            case PURGE_SOURCE -> purge(new String(data, UTF_8), event.streamId());
        }
    }

    private void edit(byte[] edit, long offset) {
        try {
            patterns.edit(edit);
        } catch (RuntimeException refused) {
            ErrorCode code = refused instanceof SynapException known ? known.code() : ErrorCode.INVALID_ARGUMENT;
            refusals.put(offset, new MiningCheckpoint.Refusal(code.name(), String.valueOf(refused.getMessage())));
            if (refusals.size() > REFUSALS_MAX) {
                refusals.pollFirstEntry();
            }
        }
    }

    private void purge(String source, String beforeId) {
        LogSourceParseState known = sources.get(source);
        From first = known == null ? From.first() : From.streamId(known.state().firstMillis() + "-0");
        rooms.records()
                .events(first)
                .takeWhile(event -> StreamIds.isBefore(event.streamId(), beforeId))
                .filter(event -> RawLineBatch.sourceOf(event).equals(source))
                .forEach(event -> rooms.records().removeIfPresent(event.offset()));
        forget(source);
    }

    private void forget(String source) {
        var _ = take(source);
        changedSources.remove(source);
        state.remove(SOURCE_KEY + source);
    }

    private @Nullable LogSourceParseState take(String id) {
        LogSourceParseState source = sources.remove(id);
        streamBytes -= source == null ? 0 : source.streamBytes();
        return source;
    }

    private void keep(String id, LogSourceParseState source) {
        sources.put(id, source);
        streamBytes += source.streamBytes();
        if (streamBytes > streamBytesMax) {
            // Half of it at once, so that this is rare.
            for (Iterator<LogSourceParseState> byAge = sources.values().iterator();
                    streamBytes > streamBytesMax / 2; ) {
                LogSourceParseState idle = byAge.next();
                streamBytes -= idle.streamBytes();
                idle.forgetStreams();
            }
        }
    }

    /** Adds some of the records from before the request again. Later ones are counted when they arrive. */
    private void remine() {
        EventPage<byte[]> page = read(rooms.records(), remineOffset);
        boolean hasMore = page.more();
        for (RoomEvent<byte[]> event : page.events()) {
            if (!StreamIds.isBefore(event.streamId(), remineEnd)) {
                hasMore = false;
                break;
            }
            commitIfFull(RawLineBatch.LINES_MAX);
            remine(event);
            remineOffset = event.offset() + 1;
            changed();
        }
        if (!hasMore) {
            remineOffset = -1;
            changed();
            commit();
        }
    }

    private void remine(RoomEvent<byte[]> event) {
        try {
            for (LogRecord each : LogRecord.decode(event.value())) {
                if (!each.patternId().isEmpty()) {
                    var _ = patterns.add(each.patternId(), each.entry(), LogProjectRooms.receivedMillis(event));
                }
            }
        } catch (RuntimeException unreadable) {
            skip(event, unreadable);
        }
    }

    private void skip(RoomEvent<byte[]> event, RuntimeException reason) {
        LOG.warn("the event {} is skipped, because it cannot be read: {}", event.id(), reason.toString());
        total.count(IngestProblem.FAILED, 1);
        counters.problem(IngestProblem.FAILED, 1);
    }

    private void commitIfFull(int nextLines) {
        if (state.isFull(patterns.changedCount() + changedSources.size(), nextLines)) {
            commit();
        }
    }

    /** Stores the changes with the offset, and removes the input before it. */
    void commit() {
        if (!hasChanges) {
            return;
        }
        LogPatternRegistry.Changes changes = patterns.takeChanges();
        changes.removed().forEach(state::remove);
        changes.changed().forEach((id, data) -> state.put(LogProjectRooms.PATTERN, id, data));
        for (String id : changedSources) {
            LogSourceParseState source = Objects.requireNonNull(sources.get(id));
            state.put(LogProjectRooms.SOURCE, SOURCE_KEY + id, SnakeCaseJson.write(source.state()));
        }
        evicted += changes.evicted();
        state.write(new MiningCheckpoint(
                ++number,
                inputOffset,
                controlOffset,
                remineOffset,
                remineEnd,
                total.lines,
                total.entries,
                total.bytes,
                total.problems,
                state.size() - sources.size(),
                evicted,
                sources.keySet().stream()
                        .filter(id -> !changedSources.contains(id))
                        .map(id -> state.offset(SOURCE_KEY + id))
                        .toList(),
                changedSources.size(),
                state.obsoleteRanges(),
                refusals));
        changedSources.clear();
        hasChanges = false;
        uncommittedBytes = 0;
        counters.checkpoints.increment();
        counters.evictedPatterns.add(changes.evicted());
        if (!processedId.isEmpty()) {
            // By id, because the offsets of a project that was created again start at 0.
            var _ = rooms.input().trim(new Trim.BeforeStreamId(StreamIds.next(processedId)));
        }
    }
}
