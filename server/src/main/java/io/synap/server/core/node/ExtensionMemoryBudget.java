package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.stream.StreamRoom;
import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.extension.storage.ReservedNames;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.StreamEventFieldFormat;
import io.synap.protocol.operation.StreamOperation;
import io.synap.protocol.operation.StreamOperation.Trim;
import io.synap.server.core.extension.ExtensionRegistry;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.node.ExtensionMemoryUsage.Entry;
import io.synap.server.core.node.ExtensionMemoryUsage.Kind;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of the memory for the rooms and queues of logs, jobs and monitoring. Thread-safe; their shard's lock guards the usage.
 *
 * <p>Backlogs, jobs and project data each have a fixed share. A backlog or a job queue may grow while it is smaller than the free
 * rest of its share, so a busy one leaves memory for the others. A write is admitted while its share is not full, whatever its size.
 */
public final class ExtensionMemoryBudget {
    private static final Logger LOG = LoggerFactory.getLogger(ExtensionMemoryBudget.class);

    /** An overdraft without a limit, which can still be added to. */
    private static final long UNLIMITED = Long.MAX_VALUE / 4;

    /** More than a worker writes before it trims its input. */
    private static final long RESERVE_BYTES_MIN = 8 << 20;

    /** The size of a control event, and the growth of an item that is marked as deleted. */
    private static final int SMALL_BYTES = 256;

    /** Built-in jobs free memory, so each of their queues may hold this much while other jobs fill the share. */
    private static final long BUILT_IN_QUEUE_BYTES = 64 << 10;

    private static final int EVICTIONS_MAX = 64;
    private static final byte[] PREFIX = ReservedNames.PREFIX.getBytes(StandardCharsets.UTF_8);
    private static final byte[] BENCHMARK = ExtensionMemoryUsage.BENCHMARK.getBytes(StandardCharsets.UTF_8);
    private static final int SHARD = HashSlots.shardOf(PREFIX);

    private static final Set<String> BUILT_IN_QUEUES = ExtensionRegistry.namesWith(ExtensionStorageFlag.BUILT_IN_QUEUE);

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

    public void limit(Limits configured) {
        limits = configured;
    }

    public long bytesMax() {
        return limits.bytesMax().orElse(memory.maxBytes() == 0 ? UNLIMITED : memory.familiesMaxBytes() / 2);
    }

    public long evictions() {
        return evictions.sum();
    }

    private long backlogShare() {
        return bytesMax() / 8;
    }

    private long jobShare() {
        return bytesMax() / 4;
    }

    private long dataShare() {
        return bytesMax() - backlogShare() - jobShare();
    }

    private long ceiling(Entry entry) {
        return entry.project.isEmpty()
                ? UNLIMITED
                : limits.ceilings()
                        .getOrDefault(entry.project, limits.projectBytesMax().orElse(bytesMax() / 2));
    }

    /** Whether an operation on a room or a queue counts. The built-in benchmark checks the memory itself. */
    static boolean covers(long operation) {
        return startsWith(operation, PREFIX)
                && !startsWith(operation, BENCHMARK)
                && (EncodedOperation.database(operation) == 0
                        || EncodedOperation.type(operation) == OperationType.QUEUE_PUBLISH);
    }

    private static boolean startsWith(long operation, byte[] prefix) {
        return EncodedOperation.keyLength(operation) >= prefix.length
                && RawMemory.same(EncodedOperation.key(operation), prefix.length, prefix);
    }

    public long usedBytes(DataNode node) {
        return read(node, used -> used.all.data() + used.all.jobs() + used.all.of(Kind.BACKLOG));
    }

    /** By how much a room or a queue should grow at most; not positive if it is full.  */
    public long freeBytes(DataNode node, String name) {
        return read(node, used -> freeBytes(used.all, used.entry(name, null)));
    }

    private long read(DataNode node, ToLongFunction<ExtensionMemoryUsage> reader) {
        Shard shard = node.shard(SHARD);
        shard.visit();
        try {
            return reader.applyAsLong(usage(shard));
        } finally {
            shard.unlock();
        }
    }

    private ExtensionMemoryUsage usage(Shard shard) {
        if (usage == null || usage.isStale()) {
            usage = new ExtensionMemoryUsage(shard);
        }
        return usage;
    }

    private long freeBytes(ExtensionMemoryUsage.Totals all, Entry entry) {
        return switch (entry.kind) {
            case BACKLOG -> (backlogShare() / 8 * 7 - all.of(Kind.BACKLOG) - entry.bytes) / 2;
            case JOB_QUEUE ->
                Math.max(
                        (jobShare() - all.jobs() - entry.bytes) / 2,
                        BUILT_IN_QUEUES.contains(entry.name) ? BUILT_IN_QUEUE_BYTES - entry.bytes : 0);
            case JOB_LEDGER -> jobShare() / 2 - entry.bytes;
            case PATTERNS -> Math.min(ceiling(entry) / 2, dataShare() / 4 * 3 - all.of(Kind.PATTERNS)) - entry.bytes;
            case EVICTABLE, PINNED -> Math.min(dataShare() - all.data(), ceiling(entry) - entry.ofProject.data());
        };
    }

    /**
     * Admits an operation that the budget {@link #covers}, and evicts old records for it.
     *
     * @return by how much it may exceed {@code memory.max}, because it leads to a removal
     * @throws SynapException OUT_OF_MEMORY, QUEUE_FULL, TOO_MANY_REQUESTS
     */
    long admit(long operation, DataNode node, KeyEvictor eviction, ShardAccessor access) {
        Shard shard = node.shard(SHARD);
        long key = EncodedOperation.key(operation);
        int length = EncodedOperation.keyLength(operation);
        long growth;
        long overdraft;
        Entry entry;
        ExtensionMemoryUsage used;
        access.acquire(shard);
        try {
            growth = shard.growth(operation, access.now());
            shard.selectDatabase(0);
            StreamRoom room = EncodedOperation.type(operation) == OperationType.ROOM_APPEND
                    ? shard.streams().find(key, length)
                    : null;
            long replaced = room == null ? 0 : shard.streams().replacedBytes(room, operation, access.now());
            if (growth <= 0 || (replaced > 0 && EncodedOperation.valueLength(operation) <= replaced + SMALL_BYTES)) {
                return UNLIMITED;
            }
            used = usage(shard);
            entry = used.entry(new String(RawMemory.toArray(key, length), StandardCharsets.ISO_8859_1), room);
            boolean isControl = room != null
                    && entry.kind == Kind.BACKLOG
                    && EncodedOperation.valueLength(operation) <= SMALL_BYTES
                    && shard.streams().lacksField(operation, StreamEventFieldFormat.SOURCE, access.now());
            overdraft = check(used.all, entry, room != null, isControl);
            if (entry.has(ExtensionStorageFlag.URGENT_QUEUE)
                    && EncodedOperation.type(operation) == OperationType.QUEUE_PUBLISH) {
                overdraft = reserveBytes() / 2;
            }
            entry.add(growth);
        } finally {
            shard.unlock();
        }
        if (!access.isInTransaction()
                && (entry.kind == Kind.EVICTABLE || entry.kind == Kind.PINNED || entry.kind == Kind.PATTERNS)) {
            // Twice the growth, so that the usage approaches a limit that was lowered.
            long wanted = 2 * growth;
            for (int i = 0; i < EVICTIONS_MAX && wanted > 0; i++) {
                long freed = evict(used.all, entry, wanted, shard, eviction, access);
                wanted = freed == 0 ? 0 : wanted - freed;
            }
        }
        return overdraft;
    }

    /** By how much results may exceed {@code memory.max}. */
    long reserveBytes() {
        return Math.max(RESERVE_BYTES_MIN, memory.maxBytes() / 8);
    }

    /** Returns the overdraft. */
    private long check(ExtensionMemoryUsage.Totals all, Entry entry, boolean isAppend, boolean isControl) {
        if ((isAppend && entry.has(ExtensionStorageFlag.RESULTS))
                || entry.has(ExtensionStorageFlag.RESULTS_ON_DEMAND)) {
            return reserveBytes();
        }
        // Senders wait earlier, but several of them can pass that check at once.
        if (entry.kind == Kind.BACKLOG && all.of(Kind.BACKLOG) > backlogShare()) {
            throw refusal(
                    ErrorCode.TOO_MANY_REQUESTS,
                    "unprocessed lines fill their share of logs.stored_bytes_max; retry later");
        }
        if (entry.kind == Kind.JOB_QUEUE && freeBytes(all, entry) <= 0) {
            throw refusal(ErrorCode.QUEUE_FULL, "jobs and dead letters fill their share of logs.stored_bytes_max");
        }
        if (isControl) {
            return UNLIMITED;
        }
        if (!entry.has(ExtensionStorageFlag.JOB_SHARE)) {
            checkPinned(all, entry);
        }
        return 0;
    }

    /** Further projects are refused first, then lines. So existing projects keep working, and have memory for their records. */
    private void checkPinned(ExtensionMemoryUsage.Totals all, Entry entry) {
        int eighths = switch (entry.kind) {
            case PATTERNS -> 6;
            case BACKLOG, EVICTABLE -> 7;
            case PINNED, JOB_QUEUE, JOB_LEDGER -> 8;
        };
        if (entry.ofProject.pinned() >= ceiling(entry) / 8 * eighths) {
            throw refusal(
                    ErrorCode.OUT_OF_MEMORY,
                    "the project has reached logs.project_bytes_max or logs.project_ceilings; set its retention_bytes,"
                            + " or delete data");
        }
        if (all.pinned() >= dataShare() / 8 * eighths) {
            throw refusal(
                    ErrorCode.OUT_OF_MEMORY,
                    "projects fill their share of logs.stored_bytes_max; set their retention_bytes, or delete data");
        }
    }

    private static SynapException refusal(ErrorCode code, String message) {
        return LimitHitCounter.LOGS_STORED.refuses(new SynapException(code, message));
    }

    /** Seals or trims the largest evictable room if a limit is exceeded, and returns the freed bytes. */
    private long evict(
            ExtensionMemoryUsage.Totals all,
            Entry grown,
            long wanted,
            Shard shard,
            KeyEvictor eviction,
            ShardAccessor access) {
        Bytes name;
        long kept;
        long freed;
        access.acquire(shard);
        try {
            long ofProject = grown.ofProject.data() - ceiling(grown);
            long excess = ofProject > 0 ? ofProject : all.data() - dataShare();
            Entry victim = excess <= 0
                    ? null
                    : (ofProject > 0 ? grown.ofProject : all)
                            .evictable.stream()
                                    .max(Comparator.comparingLong(each -> each.bytes))
                                    .orElse(null);
            if (victim == null) {
                return 0;
            }
            name = Bytes.of(victim.name.getBytes(StandardCharsets.ISO_8859_1));
            StreamRoom room = shard.streams().tables().of(0).find(name);
            if (room == null || !ExtensionMemoryUsage.isEvictable(room)) {
                return 0;
            }
            if (room.config().memoryBytes() > 0) {
                // A trim would remove sealed events, which frees almost no memory.
                NodeHistory history = access.history();
                access.ensureLogSpace();
                long sealed =
                        shard.isServed() && history.canSeal() ? history.sealer().seal(shard, room, 0, access) : 0;
                victim.add(-sealed);
                return sealed;
            }
            freed = Math.min(room.bytes(), Math.min(wanted, excess));
            kept = room.bytes() - freed;
            victim.add(-freed);
        } finally {
            shard.unlock();
        }
        StreamOperation trim = new StreamOperation.TrimRoom(name, new Trim(Trim.By.BYTES, false, kept, 0, 0));
        eviction.apply(SHARD, trim, access);
        if (evictions.sum() == 0) {
            LOG.warn("logs have reached logs.stored_bytes_max, logs.project_bytes_max or logs.project_ceilings, so old"
                    + " records are evicted before their retention ends; synap_logs_budget_evictions_total counts"
                    + " that");
        }
        evictions.increment();
        return freed;
    }
}
