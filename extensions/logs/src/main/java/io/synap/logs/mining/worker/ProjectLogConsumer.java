package io.synap.logs.mining.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.client.error.SynapClientException;
import io.synap.client.room.EventPage;
import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.Trim;
import io.synap.extension.storage.ExtensionStorageBudget;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.storage.StreamIds;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.mining.pattern.FormerPattern;
import io.synap.logs.mining.pattern.LogPatternRegistry;
import io.synap.logs.parse.LogLineBatcher;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogSourceProgress;
import io.synap.logs.store.MiningCheckpoint;
import io.synap.logs.store.MiningControlMessage;
import io.synap.logs.store.RawLineBatch;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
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
 * Consumes one project's raw log lines from its committed offset: parses them, mines their patterns and appends the
 * resulting records. Confined to one thread at a time, and unusable after an exception.
 *
 * <p>Input, records and mining state each have a room (a stream). The input also carries control messages, such as
 * pattern edits, purges and requests to re-mine, which rebuilds the patterns from the stored records.
 *
 * <p>The next consumer reprocesses uncommitted input. Counts stay exact, because they are committed atomically with the
 * offset. Appending records is idempotent, because their event reuses the stream id of its input batch.
 */
final class ProjectLogConsumer {
    /** The linger time before a commit. */
    static final long COMMIT_LINGER_MILLIS = 500;

    private static final Logger LOG = LoggerFactory.getLogger(ProjectLogConsumer.class);
    /** The most events per step, after which other projects get the thread. */
    private static final int STEP_EVENTS = 16;
    /** Input and records are both stored until a commit, so this bounds the memory that processing needs. */
    private static final long UNCOMMITTED_BYTES_MAX = 1 << 20;

    /** While loading, a project requests heap each time it has restored this many patterns. */
    private static final int PATTERNS_PER_GRANT = 1024;

    /** The statistics of the least recently active source are evicted for a new one. */
    private static final int SOURCES_MAX = 10_000;

    /** A stream id that is ahead of its event's timestamp by more than this shows that the clock was set back. */
    private static final long CLOCK_STEP_MILLIS_MIN = 60_000;
    /** The pattern memory that a project keeps even if other projects exhaust the budget. */
    private static final long PATTERN_BYTES_MIN = 256 << 10;

    /** A project shrinks this fraction below its heap limit, so that its next lines fit. */
    private static final int HEADROOM_DIVISOR = 64;

    private static final int REFUSALS_MAX = 16;
    private static final int FIXED_BYTES = 4096;
    private static final long SOURCE_BYTES = 1024;
    private static final String SOURCE_KEY_PREFIX = LogProjectRooms.SOURCE + "/";

    private final LogProjectRooms rooms;
    private final LogRecordAppender recordAppender;
    private final LogAnalysisCounters counters;

    /** The input room's epoch, which changes if the project is deleted and recreated. */
    private final long inputEpoch;

    private final long parserBytesMax;
    private final LogPatternRegistry patterns;
    private final PatternReminer reminer;
    /** The sources by id, least recently active first. */
    private final LinkedHashMap<String, LogSourceParseState> sources = new LinkedHashMap<>();

    private final Set<String> changedSources = new HashSet<>();
    private final LogDeduplicationWindow deduplication = new LogDeduplicationWindow();
    private final FormerPatternPages formerPages = new FormerPatternPages();
    private final MiningCheckpointStore checkpointStore;
    private final IngestCounts total;

    /**
     * The errors of the latest rejected control messages, by input offset. Their senders read them from the checkpoint.
     */
    private final TreeMap<Long, MiningCheckpoint.Refusal> refusals;

    /** The estimated heap usage of all sources' line parsers. */
    private long parserBytes;

    private long uncommittedBytes;
    private long unflushedLines;
    private long restoredPatterns;
    private long checkpointNumber;
    private long inputOffset;

    /** The input offset of the last control message processed. */
    private long controlOffset;

    private long evictedPatterns;
    /** The stream id of the last input event that this consumer processed; empty before the first. */
    private String lastProcessedStreamId = "";

    /** Whether records use the columnar encoding, as they do in a room with on-disk history. */
    private boolean writesColumns;

    private boolean hasChanges;
    private long dirtySinceNanos;

    /**
     * Loads the project.
     *
     * @param bytesMax the heap limit for patterns; stream parsers may use another seventh of it
     * @param grantHeap called during loading with the patterns' heap usage; returns how much they may keep
     */
    ProjectLogConsumer(
            LogProjectRooms rooms, long bytesMax, LongUnaryOperator grantHeap, LogAnalysisCounters counters) {
        this.rooms = rooms;
        this.recordAppender = new LogRecordAppender(rooms.records());
        this.counters = counters;
        inputEpoch = rooms.backlog().epoch();
        patterns = new LogPatternRegistry(bytesMax);
        parserBytesMax = bytesMax / 7;
        List<FormerPattern> former = new ArrayList<>();
        checkpointStore = new MiningCheckpointStore(rooms, event -> restore(event, grantHeap, former));
        MiningCheckpoint last = checkpointStore.loaded();
        total = new IngestCounts(last.lines(), last.entries(), last.bytes(), last.problems(), Map.of());
        refusals = new TreeMap<>(last.refusals());
        checkpointNumber = last.number();
        inputOffset = last.inputOffset();
        controlOffset = last.controlOffset();
        reminer = new PatternReminer(
                rooms.records(),
                patterns,
                last,
                this::beforeReminingChange,
                this::forceCommit,
                this::storeFormerPatterns,
                this::reportUnreadableEvent);
        // Loading the other patterns must not discard these, and a crash can leave them without a running re-mining.
        if (reminer.isRunning() && formerPages.count() > 0) {
            patterns.restoreFormerPatterns(former);
        }
        evictedPatterns = last.evictedPatterns();
    }

    private void restore(RoomEvent<byte[]> event, LongUnaryOperator grantHeap, List<FormerPattern> former) {
        switch (event.type().orElse("")) {
            case LogProjectRooms.PATTERN -> {
                patterns.restore(event.value());
                if (++restoredPatterns % PATTERNS_PER_GRANT == 0) {
                    patterns.shrinkTo(grantHeap.applyAsLong(patterns.estimateHeapBytes()));
                }
            }
            case LogProjectRooms.SOURCE -> {
                LogSourceProgress stored = SnakeCaseJson.read(event.value(), LogSourceProgress.class);
                putSourceAndTrimParsers(stored.source(), new LogSourceParseState(stored));
            }
            case LogDeduplicationWindow.EVENT_TYPE -> deduplication.restore(event.value());
            case FormerPatternPages.EVENT_TYPE -> former.addAll(formerPages.restore(event));
            default -> {}
        }
    }

    String project() {
        return rooms.project();
    }

    boolean hasChanges() {
        return hasChanges;
    }

    /** The estimated heap usage. */
    long bytes() {
        return FIXED_BYTES
                + patterns.estimateHeapBytes()
                + checkpointStore.bytes()
                + deduplication.bytes()
                + sources.size() * SOURCE_BYTES
                + parserBytes;
    }

    /** Evicts patterns and commits, if it uses more heap than this. Sources do not shrink, so patterns may keep half of the limit. */
    void evictAndCommitIfAbove(long limit) {
        if (bytes() > limit) {
            evictPatternsAndCommit(
                    Math.max(limit / 2, (long) ((double) limit / bytes() * patterns.estimateHeapBytes())));
        }
        // The estimate above assumes that keys shrink with the patterns, but compressing statistics frees no key. Any
        // excess would make the worker unload a project.
        if (bytes() > limit) {
            long otherBytes = bytes() - patterns.estimateHeapBytes();
            evictPatternsAndCommit(Math.max(limit / 2, limit - limit / HEADROOM_DIVISOR - otherBytes));
        }
    }

    private void evictPatternsAndCommit(long limit) {
        if (patterns.estimateHeapBytes() > limit) {
            patterns.shrinkTo(limit);
            markDirty();
            commit();
        }
    }

    /**
     * Evicts about an eighth of the pattern memory if the stored patterns exceed their share of the server's storage
     * budget.
     */
    void evictIfOverStorageBudget(ExtensionStorageBudget storageBudget) {
        if (patterns.estimateHeapBytes() > PATTERN_BYTES_MIN
                && storageBudget.freeBytes(rooms.state().name()) < 0) {
            // A limit just below the current size suffices, because an eviction pass goes down to 7/8 of its limit.
            evictPatternsAndCommit(patterns.estimateHeapBytes() / 64 * 63);
        }
    }

    /** Processes some events, and commits if that is due. Returns whether there is more to do. */
    boolean processNextPage() {
        var input = rooms.backlog();
        if (input.epoch() != inputEpoch) {
            throw SynapClientException.ofServer(ErrorCode.ROOM_NOT_FOUND.name(), "the project was created again");
        }
        if (!hasChanges && input.length() > 0 && input.firstOffset() < inputOffset) {
            // A worker stopped between writing its checkpoint and trimming the input.
            var _ = rooms.input().trim(new Trim.BeforeOffset(inputOffset));
        }
        EventPage<byte[]> page = read(rooms.input(), inputOffset);
        writesColumns = !page.events().isEmpty() && rooms.records().history().memoryBytesMax() > 0;
        for (RoomEvent<byte[]> event : page.events()) {
            boolean needsImmediateCommit = process(event);
            inputOffset = event.offset() + 1;
            lastProcessedStreamId = event.streamId();
            markDirty();
            uncommittedBytes += event.data().map(data -> data.length).orElse(0);
            if (needsImmediateCommit || uncommittedBytes >= UNCOMMITTED_BYTES_MAX) {
                commit();
            }
        }
        flushRecords();
        if (reminer.isRunning()) {
            remineNextPage();
        }
        if (System.nanoTime() - dirtySinceNanos >= TimeUnit.MILLISECONDS.toNanos(COMMIT_LINGER_MILLIS)) {
            commit();
        }
        return page.more() || reminer.isRunning();
    }

    private EventPage<byte[]> read(RoomHandle room, long offset) {
        return room.read(ReadOptions.from(From.offset(offset)).limit(STEP_EVENTS));
    }

    private void markDirty() {
        dirtySinceNanos = hasChanges ? dirtySinceNanos : System.nanoTime();
        hasChanges = true;
    }

    /**
     * Processes a control message or a batch of lines. Returns whether a client may be waiting for the result, so that
     * it should be committed at once.
     */
    private boolean process(RoomEvent<byte[]> event) {
        String type = event.type().orElse("");
        for (MiningControlMessage control : MiningControlMessage.values()) {
            if (control.type().equals(type)) {
                commitIfCheckpointWouldOverflow(LogLineBatcher.LINES_MAX);
                flushRecords();
                applyControlMessage(control, event);
                controlOffset = event.offset();
                return true;
            }
        }
        RawLineBatch batch;
        try {
            batch = RawLineBatch.of(event);
        } catch (RuntimeException e) {
            reportUnreadableEvent(event.id(), e.toString());
            return false;
        }
        commitIfCheckpointWouldOverflow(batch.lines().size());
        mineAndAppendBatch(
                deduplication.filter(batch, RawLineBatch.deduplicationKeyOf(event), receivedMillis(event)), event);
        return batch.last();
    }

    private void mineAndAppendBatch(RawLineBatch batch, RoomEvent<byte[]> event) {
        long receivedMillis = receivedMillis(event);
        LogSourceParseState source = Objects.requireNonNullElseGet(
                detachSource(batch.source()), () -> new LogSourceParseState(LogSourceProgress.none(batch.source())));
        LineBatchMiner miner =
                new LineBatchMiner(batch, receivedMillis, source, patterns, reminer.isRunning(), counters);
        miner.mine();
        if (!miner.records.isEmpty()) {
            String newPatternIndexes = miner.newPatternIndexes.toString();
            recordAppender.add(
                    new LogRecordAppender.Batch(
                            batch.source(), event.streamId(), receivedMillis, miner.records, newPatternIndexes),
                    writesColumns);
        }
        source.recordBatch(batch, miner.counts, receivedMillis, event.streamId());
        total.add(miner.counts);
        unflushedLines += miner.counts.lines;
        putSourceAndTrimParsers(batch.source(), source);
        changedSources.add(batch.source());
        // Evict the least recently active source that has no read position to resume from.
        if (sources.size() > SOURCES_MAX) {
            sources.entrySet().stream()
                    .filter(entry -> !entry.getValue().hasPosition())
                    .findFirst()
                    .ifPresent(entry -> removeSource(entry.getKey()));
        }
    }

    /**
     * Returns the batch's receive time. Stream ids stall after the clock is set back, so the event timestamp is used
     * until the clock catches up.
     */
    private static long receivedMillis(RoomEvent<byte[]> input) {
        long streamIdMillis = LogProjectRooms.receivedMillis(input);
        long eventMillis = input.timestamp().toEpochMilli();
        return streamIdMillis - eventMillis > CLOCK_STEP_MILLIS_MIN ? eventMillis : streamIdMillis;
    }

    private void flushRecords() {
        recordAppender.flush();
        counters.processed.add(unflushedLines);
        unflushedLines = 0;
    }

    private void applyControlMessage(MiningControlMessage control, RoomEvent<byte[]> event) {
        byte[] data = event.data().orElse(new byte[0]);
        switch (control) {
            case EDIT -> applyEditOrRecordRefusal(data, event.offset());
            case REMINE ->
                reminer.start(event.streamId(), new String(data, UTF_8).equals(MiningControlMessage.RESET_COUNTS));
            case FORGET_SOURCE -> removeSource(new String(data, UTF_8));
            case PURGE_SOURCE -> purge(new String(data, UTF_8), event);
        }
    }

    private void applyEditOrRecordRefusal(byte[] edit, long offset) {
        try {
            patterns.applyUserEdit(edit);
        } catch (RuntimeException e) {
            ErrorCode code = e instanceof SynapException error ? error.code() : ErrorCode.INVALID_ARGUMENT;
            recordRefusal(offset, code, String.valueOf(e.getMessage()));
        }
    }

    private void recordRefusal(long offset, ErrorCode code, String message) {
        refusals.put(offset, new MiningCheckpoint.Refusal(code.name(), message));
        if (refusals.size() > REFUSALS_MAX) {
            refusals.pollFirstEntry();
        }
    }

    /**
     * Purges a source's records, and rebuilds the patterns, whose templates, examples and values quote them. The
     * request fails if events are unreadable, because they may belong to the source, and retrying here would block the input.
     */
    private void purge(String source, RoomEvent<byte[]> request) {
        if (!StorageCalls.runIgnoring(
                ErrorCode.HISTORY_UNREADABLE, () -> removeRecordsAndRemine(source, request.streamId()))) {
            recordRefusal(
                    request.offset(),
                    ErrorCode.HISTORY_UNREADABLE,
                    "a history file of the project is damaged or missing");
        }
        reminer.endPurge();
    }

    private void removeRecordsAndRemine(String source, String beforeId) {
        LogSourceParseState parseState = sources.get(source);
        reminer.purge(source, parseState == null ? null : parseState.progress(), beforeId);
        removeSource(source);
    }

    private void removeSource(String source) {
        var _ = detachSource(source);
        changedSources.remove(source);
        checkpointStore.remove(SOURCE_KEY_PREFIX + source);
    }

    private @Nullable LogSourceParseState detachSource(String id) {
        LogSourceParseState source = sources.remove(id);
        parserBytes -= source == null ? 0 : source.streamBytes();
        return source;
    }

    /**
     * Makes a source the most recently active one. If the parsers exceed their heap limit, discards those of the least
     * recently active sources.
     */
    private void putSourceAndTrimParsers(String id, LogSourceParseState source) {
        sources.put(id, source);
        parserBytes += source.streamBytes();
        if (parserBytes > parserBytesMax) {
            // Free half of the budget at once, to amortize the scan.
            for (Iterator<LogSourceParseState> byAge = sources.values().iterator();
                    parserBytes > parserBytesMax / 2; ) {
                LogSourceParseState idle = byAge.next();
                parserBytes -= idle.streamBytes();
                idle.clearParsers();
            }
        }
    }

    private void remineNextPage() {
        reminer.step();
        markDirty();
        if (!reminer.isRunning()) {
            commit();
        }
    }

    private void storeFormerPatterns(List<FormerPattern> former) {
        formerPages.store(former, checkpointStore, this::forceCommit);
    }

    private void forceCommit() {
        markDirty();
        commit();
    }

    private void beforeReminingChange() {
        markDirty();
        commitIfCheckpointWouldOverflow(LogLineBatcher.LINES_MAX);
    }

    private void reportUnreadableEvent(String event, String reason) {
        LOG.warn("the event {} is skipped, because it cannot be read: {}", event, reason);
        total.count(IngestProblem.FAILED, 1);
        counters.problem(IngestProblem.FAILED, 1);
    }

    /** Commits first if the changes from this many more lines might not fit in one checkpoint write. */
    private void commitIfCheckpointWouldOverflow(int nextLines) {
        // The keys of the next lines can change the newest segment, and start another.
        int changedSegments = deduplication.changedCount() + 2;
        if (checkpointStore.isFull(patterns.changedCount() + changedSources.size() + changedSegments, nextLines)) {
            commit();
        }
    }

    /** Stores the changes with the offset, and removes the input before it. */
    void commit() {
        flushRecords();
        if (!hasChanges) {
            return;
        }
        if (!patterns.hasFormerPatterns()) {
            formerPages.removeAll(checkpointStore);
        }
        LogPatternRegistry.Changes changes = patterns.takeChanges();
        changes.removed().forEach(checkpointStore::remove);
        changes.changed().forEach((id, data) -> checkpointStore.put(LogProjectRooms.PATTERN, id, data));
        deduplication.stageChanges(checkpointStore);
        for (String id : changedSources) {
            LogSourceParseState source = Objects.requireNonNull(sources.get(id));
            checkpointStore.put(LogProjectRooms.SOURCE, SOURCE_KEY_PREFIX + id, SnakeCaseJson.write(source.progress()));
        }
        evictedPatterns += changes.evicted();
        // The stored keys that are no sources, deduplication segments or former patterns are patterns. Unchanged
        // sources are listed by offset; changed ones are written with this checkpoint and only counted.
        checkpointStore.write(new MiningCheckpoint(
                ++checkpointNumber,
                inputOffset,
                controlOffset,
                reminer.offset(),
                reminer.endStreamId(),
                reminer.subtracts(),
                reminer.nextEndStreamId(),
                reminer.purgedPatterns(),
                reminer.purgeOffset(),
                total.lines,
                total.entries,
                total.bytes,
                total.problems,
                checkpointStore.size() - sources.size() - deduplication.segmentCount() - formerPages.count(),
                evictedPatterns,
                sources.keySet().stream()
                        .filter(id -> !changedSources.contains(id))
                        .map(id -> checkpointStore.offset(SOURCE_KEY_PREFIX + id))
                        .toList(),
                changedSources.size(),
                checkpointStore.obsoleteRanges(),
                refusals));
        changedSources.clear();
        hasChanges = false;
        uncommittedBytes = 0;
        counters.checkpoints.increment();
        counters.evictedPatterns.add(changes.evicted());
        if (!lastProcessedStreamId.isEmpty()) {
            // Trim by stream id, because offsets restart at 0 in a recreated project.
            var _ = rooms.input().trim(new Trim.BeforeStreamId(StreamIds.next(lastProcessedStreamId)));
        }
    }
}
