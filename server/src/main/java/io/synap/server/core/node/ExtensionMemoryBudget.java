package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.stream.StreamRoom;
import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.storage.ReservedNames;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.node.ExtensionMemoryUsage.Entry;
import io.synap.server.core.node.ExtensionMemoryUsage.Kind;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The memory budget for the internal rooms (streams) and queues of log analysis, monitoring and alerting.
 * They are all in one shard, whose lock guards the usage. Thread-safe. Operations are passed as native addresses.
 *
 * <p>The budget has two fixed shares:
 *
 * <ul>
 * <li>1/8 for <em>backlogs</em>: ingested log lines that workers have not processed yet.
 * <li>The rest for the data of projects (tenants), each of which also has its own <em>ceiling</em>. This data is either
 * evictable or <em>pinned</em> (never evicted); mined log patterns are pinned.
 * </ul>
 *
 * <p>A backlog may grow while it is smaller than the free part of its share, so a busy one leaves memory
 * for the others. A write of any size is admitted while its share is not full.
 *
 * <p>A write that leads to freeing memory, such as a worker's results, gets an <em>overdraft</em>: the number of bytes
 * by which it may exceed {@code memory.max}.
 */
public final class ExtensionMemoryBudget {
    private static final Logger LOG = LoggerFactory.getLogger(ExtensionMemoryBudget.class);

    /** Stands for no limit; small enough that additions do not overflow. */
    private static final long UNLIMITED = Long.MAX_VALUE / 4;

    /**
     * The lower bound of {@link #reserveBytes}. It is more than a worker writes as results before it frees memory by
     * trimming its backlog.
     */
    private static final long RESERVE_BYTES_MIN = 8 << 20;

    /**
     * The maximum size of a control event (a backlog event that instructs the worker instead of carrying log lines). It
     * also bounds how much an event grows when it is rewritten with a deletion mark.
     */
    private static final int SMALL_WRITE_BYTES_MAX = 256;

    private static final int EVICTIONS_PER_WRITE_MAX = 64;
    private static final byte[] PREFIX = ReservedNames.PREFIX.getBytes(StandardCharsets.UTF_8);
    private static final byte[] BENCHMARK_PREFIX =
            ExtensionMemoryUsage.BENCHMARK_PREFIX.getBytes(StandardCharsets.UTF_8);
    private static final byte[] JOB_QUEUE_PREFIX = JobStorageNames.PREFIX.getBytes(StandardCharsets.UTF_8);
    private static final int EXTENSION_SHARD = HashSlots.shardOf(PREFIX);

    /** The settings {@code logs.stored_bytes_max}, {@code logs.project_bytes_max} and {@code logs.project_ceilings}. */
    public record Limits(OptionalLong bytesMax, OptionalLong projectBytesMax, Map<String, Long> ceilings) {}

    private final DataMemoryBudget memory;
    private final LongAdder evictions = new LongAdder();
    private volatile Limits limits = new Limits(OptionalLong.empty(), OptionalLong.empty(), Map.of());

    // Guarded by the shard's lock.
    private @Nullable ExtensionMemoryUsage usage;

    ExtensionMemoryBudget(DataMemoryBudget memory) {
        this.memory = memory;
    }

    public void setLimits(Limits configured) {
        limits = configured;
    }

    /** Returns the whole budget: the configured size, or by default half of the memory limit for queues and streams. */
    public long bytesMax() {
        return limits.bytesMax().orElse(memory.maxBytes() == 0 ? UNLIMITED : memory.messagingMaxBytes() / 2);
    }

    public long evictions() {
        return evictions.sum();
    }

    private long backlogShareBytes() {
        return bytesMax() / 8;
    }

    private long dataShareBytes() {
        return bytesMax() - backlogShareBytes();
    }

    private long projectCeiling(Entry entry) {
        return entry.project.isEmpty()
                ? UNLIMITED
                : limits.ceilings()
                        .getOrDefault(entry.project, limits.projectBytesMax().orElse(bytesMax() / 2));
    }

    /**
     * Whether this budget applies to an operation on a room or queue. The built-in benchmark is exempt, because it
     * checks the memory itself. Job queues are exempt, because they use the memory of ordinary queues.
     */
    static boolean appliesTo(long operation) {
        return keyStartsWith(operation, PREFIX)
                && !keyStartsWith(operation, BENCHMARK_PREFIX)
                && !keyStartsWith(operation, JOB_QUEUE_PREFIX)
                && (EncodedOperation.database(operation) == 0
                        || EncodedOperation.type(operation) == OperationType.QUEUE_PUBLISH);
    }

    private static boolean keyStartsWith(long operation, byte[] prefix) {
        return EncodedOperation.keyLength(operation) >= prefix.length
                && RawMemory.contentEquals(EncodedOperation.keyAddress(operation), prefix.length, prefix);
    }

    public long usedBytes(DataNode node) {
        return readUsageUnderLock(
                node, currentUsage -> currentUsage.totals.data() + currentUsage.totals.of(Kind.BACKLOG));
    }

    /** Returns the bytes by which a room or queue may still grow; not positive if it is full. */
    public long freeBytes(DataNode node, String name) {
        return readUsageUnderLock(node, currentUsage -> freeBytes(currentUsage.totals, currentUsage.entry(name, null)));
    }

    private long readUsageUnderLock(DataNode node, ToLongFunction<ExtensionMemoryUsage> reader) {
        Shard shard = node.shard(EXTENSION_SHARD);
        shard.lockForInspection();
        try {
            return reader.applyAsLong(usageRescannedIfStale(shard));
        } finally {
            shard.unlock();
        }
    }

    private ExtensionMemoryUsage usageRescannedIfStale(Shard shard) {
        if (usage == null || usage.isStale()) {
            usage = new ExtensionMemoryUsage(shard);
        }
        return usage;
    }

    private long freeBytes(ExtensionMemoryUsage.Totals totals, Entry entry) {
        return switch (entry.kind) {
            // A backlog may grow until it equals the free part of the share. Each added byte also shrinks that part,
            // hence the division by 2. Only 7/8 of the share is offered, so that backpressure starts before the hard
            // limit.
            case BACKLOG -> (backlogShareBytes() / 8 * 7 - totals.of(Kind.BACKLOG) - entry.bytes) / 2;
            case UNCHARGED -> UNLIMITED;
            // Patterns may use at most half of their project's ceiling, and no more than is still free within 3/4 of
            // the data share.
            case PATTERNS ->
                Math.min(projectCeiling(entry) / 2, dataShareBytes() / 4 * 3 - totals.of(Kind.PATTERNS)) - entry.bytes;
            case EVICTABLE, PINNED ->
                Math.min(dataShareBytes() - totals.data(), projectCeiling(entry) - entry.projectTotals.data());
        };
    }

    /**
     * Admits an operation to which the budget {@linkplain #appliesTo applies}, evicting old records if necessary.
     *
     * @return the overdraft of the operation
     * @throws SynapException OUT_OF_MEMORY, QUEUE_FULL, TOO_MANY_REQUESTS
     */
    long admitAndGetOverdraft(long operation, DataNode node, KeyEvictor evictor, ShardAccessor access) {
        Shard shard = node.shard(EXTENSION_SHARD);
        long nameAddress = EncodedOperation.keyAddress(operation);
        int length = EncodedOperation.keyLength(operation);
        long growth;
        long overdraft;
        Entry entry;
        ExtensionMemoryUsage currentUsage;
        access.lockShard(shard);
        try {
            growth = shard.growth(operation, access.now());
            shard.selectDatabase(0);
            StreamRoom room = EncodedOperation.type(operation) == OperationType.ROOM_APPEND
                    ? shard.streams().find(nameAddress, length)
                    : null;
            long replacedBytes = room == null ? 0 : shard.streams().replacedBytes(room, operation, access.now());
            // Always admit a write that adds nothing, or that replaces an event with one of about the same size, so
            // that deletion works when memory is full.
            if (growth <= 0
                    || (replacedBytes > 0
                            && EncodedOperation.valueLength(operation) <= replacedBytes + SMALL_WRITE_BYTES_MAX)) {
                return UNLIMITED;
            }
            currentUsage = usageRescannedIfStale(shard);
            entry = currentUsage.entry(
                    new String(RawMemory.toArray(nameAddress, length), StandardCharsets.ISO_8859_1), room);
            // A control event is recognized as a small backlog append without a source field.
            boolean isControlEvent = room != null
                    && entry.kind == Kind.BACKLOG
                    && EncodedOperation.valueLength(operation) <= SMALL_WRITE_BYTES_MAX
                    && shard.streams()
                            .isSingleEventWithoutField(operation, StreamEventFieldFormat.SOURCE, access.now());
            overdraft = checkSharesAndGetOverdraft(currentUsage.totals, entry, room != null, isControlEvent);
            if (entry.has(ExtensionStorageFlag.URGENT_QUEUE)
                    && EncodedOperation.type(operation) == OperationType.QUEUE_PUBLISH) {
                // A publish to an urgent queue may use half of the reserve; the other half remains for workers'
                // results.
                overdraft = reserveBytes() / 2;
            }
            entry.add(growth);
        } finally {
            shard.unlock();
        }
        if (!access.isInTransaction()
                && (entry.kind == Kind.EVICTABLE || entry.kind == Kind.PINNED || entry.kind == Kind.PATTERNS)) {
            // Evict twice the growth, so that the usage converges on a limit that was lowered.
            long bytesToFree = 2 * growth;
            for (int i = 0; i < EVICTIONS_PER_WRITE_MAX && bytesToFree > 0; i++) {
                long freed = sealOrTrimLargestRoom(currentUsage.totals, entry, bytesToFree, shard, evictor, access);
                bytesToFree = freed == 0 ? 0 : bytesToFree - freed;
            }
        }
        return overdraft;
    }

    /** The bytes by which the results of workers may exceed {@code memory.max}. */
    long reserveBytes() {
        return Math.max(RESERVE_BYTES_MIN, memory.maxBytes() / 8);
    }

    /** Throws if the entry's share is full; otherwise returns the overdraft of the write. */
    private long checkSharesAndGetOverdraft(
            ExtensionMemoryUsage.Totals totals, Entry entry, boolean isAppend, boolean isControlEvent) {
        // Workers' results bypass the share limits, because the backlog can be trimmed only after they are stored.
        if ((isAppend && entry.has(ExtensionStorageFlag.RESULTS))
                || entry.has(ExtensionStorageFlag.RESULTS_ON_DEMAND)) {
            return reserveBytes();
        }
        // This is the hard limit. Backpressure stops senders earlier, but several can pass that check concurrently.
        if (entry.kind == Kind.BACKLOG && totals.of(Kind.BACKLOG) > backlogShareBytes()) {
            throw recordRefusal(
                    ErrorCode.TOO_MANY_REQUESTS,
                    "unprocessed lines fill their share of logs.stored_bytes_max; retry later");
        }
        if (isControlEvent) {
            return UNLIMITED;
        }
        if (entry.kind != Kind.UNCHARGED) {
            checkNonEvictableLimits(totals, entry);
        }
        return 0;
    }

    /**
     * Refuses a write if non-evictable bytes have reached a fraction of the project's ceiling or of the data share. The
     * fractions are staggered, so that writes stop in this order: patterns at 6/8, incoming lines and evictable data at
     * 7/8, and everything else at 8/8.
     */
    private void checkNonEvictableLimits(ExtensionMemoryUsage.Totals totals, Entry entry) {
        int thresholdEighths = switch (entry.kind) {
            case PATTERNS -> 6;
            case BACKLOG, EVICTABLE -> 7;
            case PINNED, UNCHARGED -> 8;
        };
        if (entry.projectTotals.pinned() >= projectCeiling(entry) / 8 * thresholdEighths) {
            throw recordRefusal(
                    ErrorCode.OUT_OF_MEMORY,
                    "the project has reached logs.project_bytes_max or logs.project_ceilings; set its retention_bytes,"
                            + " or delete data");
        }
        if (totals.pinned() >= dataShareBytes() / 8 * thresholdEighths) {
            throw recordRefusal(
                    ErrorCode.OUT_OF_MEMORY,
                    "projects fill their share of logs.stored_bytes_max; set their retention_bytes, or delete data");
        }
    }

    private static SynapException recordRefusal(ErrorCode code, String message) {
        return LimitHitCounter.LOGS_STORED.recordRefusal(new SynapException(code, message));
    }

    /**
     * Frees memory in the largest evictable room: that of the project if it exceeds its ceiling, otherwise that of all
     * projects if they exceed the data share. A room with tiered storage is sealed (old events move to disk); any other
     * is trimmed. Returns the freed bytes.
     */
    private long sealOrTrimLargestRoom(
            ExtensionMemoryUsage.Totals totals,
            Entry growingEntry,
            long bytesToFree,
            Shard shard,
            KeyEvictor evictor,
            ShardAccessor access) {
        Bytes name;
        long keptBytes;
        long freed;
        access.lockShard(shard);
        try {
            long projectExcess = growingEntry.projectTotals.data() - projectCeiling(growingEntry);
            long excess = projectExcess > 0 ? projectExcess : totals.data() - dataShareBytes();
            Entry victim = excess <= 0
                    ? null
                    : (projectExcess > 0 ? growingEntry.projectTotals : totals)
                            .evictable.stream()
                                    .max(Comparator.comparingLong(candidate -> candidate.bytes))
                                    .orElse(null);
            if (victim == null) {
                return 0;
            }
            name = Bytes.of(victim.name.getBytes(StandardCharsets.ISO_8859_1));
            StreamRoom room = shard.streams().roomIndex().of(0).find(name);
            if (room == null || !ExtensionMemoryUsage.isEvictable(room)) {
                return 0;
            }
            if (room.config().memoryBytes() > 0) {
                // This room has tiered storage. A trim would remove its oldest events, which are already on disk, so
                // seal instead.
                NodeHistory history = access.history();
                access.requireLogSpace();
                long sealed =
                        shard.isServed() && history.canSeal() ? history.sealer().seal(shard, room, 0, access) : 0;
                victim.add(-sealed);
                return sealed;
            }
            freed = Math.min(room.bytes(), Math.min(bytesToFree, excess));
            keptBytes = room.bytes() - freed;
            victim.add(-freed);
        } finally {
            shard.unlock();
        }
        StreamOperation trim = new StreamOperation.TrimRoom(
                name, new Trim(Trim.By.BYTES, /* approximate= */ false, keptBytes, /* number= */ 0, /* limit= */ 0));
        evictor.apply(EXTENSION_SHARD, trim, access);
        if (evictions.sum() == 0) {
            LOG.warn("logs have reached logs.stored_bytes_max, logs.project_bytes_max or logs.project_ceilings, so old"
                    + " records are evicted before their retention ends; synap_logs_budget_evictions_total counts"
                    + " that");
        }
        evictions.increment();
        return freed;
    }
}
