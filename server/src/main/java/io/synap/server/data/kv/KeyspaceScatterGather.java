package io.synap.server.data.kv;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.sharding.RpcAttempts;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.control.listing.ScatterGatherNames;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcAttempt;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.kv.KeyspaceRpcs.FlushDeadline;
import io.synap.server.data.kv.KeyspaceRpcs.FlushKeysRequest;
import io.synap.server.data.kv.KeyspaceRpcs.KeyCountResponse;
import io.synap.server.data.kv.KeyspaceRpcs.RandomKeyResponse;
import io.synap.server.data.kv.KeyspaceRpcs.ScanChunk;
import io.synap.server.data.kv.KeyspaceRpcs.ScanKeysRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Executes keyspace-wide commands (count, flush, random key and scan) across shard groups by scatter-gather. A set of
 * shards is a bit mask, so -1 means all shards. Stateless.
 */
public final class KeyspaceScatterGather {
    private static final int FLUSH_LOG_BYTES = HashSlots.SHARDS * 512;

    /** The number of keys that one scan call on a shard asks for, at most. */
    private static final int CHUNK_KEYS_MAX = 64;

    /**
     * The maximum number of RPC rounds for one page. Without it, a client whose permissions hide most keys would scan
     * the whole keyspace and delay other clients.
     */
    private static final int ROUNDS_MAX = 32;

    // The limits of one group's response to a scan RPC.
    private static final int RESPONSE_BYTES_MAX = 1 << 20;
    private static final int RESPONSE_VISITS_MAX = 500_000;

    /**
     * One page of scanned keys.
     *
     * @param cursor null after the last key
     */
    record Page(List<Bytes> keys, @Nullable String cursor) {}

    private KeyspaceScatterGather() {}

    /** Registers the handlers with which this group serves the keyspace RPCs. */
    public static void registerRpcHandlers(ShardGroupRpcClient rpcClient) {
        rpcClient.registerShardHandler(KeyspaceRpcs.COUNT, (accessor, shards, _) -> {
            long count = countLocalKeys(accessor, shards);
            long deadlineMillis = rpcClient.node().time().now() + LeaderTracker.LEADER_WAIT_MILLIS_MAX;
            return new KeyCountResponse(
                    count, new FlushDeadline(accessor.groups().ownGroup(), deadlineMillis));
        });
        RpcAttempts flushAttempts = new RpcAttempts(rpcClient.node(), "flush");
        rpcClient.registerShardHandler(KeyspaceRpcs.FLUSH, (accessor, _, request) -> {
            // Ignore a delayed attempt if a later retry of the same flush has already arrived.
            if (flushAttempts.isSuperseded(request.attempt())) {
                return 0L;
            }
            accessor.awaitLogSpace(FLUSH_LOG_BYTES);
            ensureBeforeDeadline(rpcClient.node(), request.deadlines());
            return new KvService(accessor).flushAll();
        });
        rpcClient.registerShardHandler(KeyspaceRpcs.RANDOM_KEY, (accessor, shards, seed) -> {
            List<Bytes> found = new ArrayList<>(1);
            accessor.keys().randomEntry(seed, entry -> found.add(Bytes.of(keyOf(entry))));
            return found.isEmpty()
                    ? new RandomKeyResponse(0, Bytes.EMPTY)
                    : new RandomKeyResponse(Math.max(1, countLocalKeys(accessor, shards)), found.getLast());
        });
        rpcClient.registerShardHandler(KeyspaceRpcs.SCAN, KeyspaceScatterGather::handleScan);
    }

    /**
     * Refuses a delayed flush RPC, which could delete keys written after the client was told that it failed. The
     * request lists each group's deadline, and a group checks only its own, so clocks need not agree. A list without
     * this group's deadline is refused too.
     */
    private static void ensureBeforeDeadline(DataNode node, List<FlushDeadline> deadlines) {
        int group = node.groups().ownGroup();
        FlushDeadline own = deadlines.stream()
                .filter(deadline -> deadline.group() == group)
                .min(Comparator.comparingLong(FlushDeadline::timeMillis))
                .orElseThrow(() ->
                        new SynapException(ErrorCode.LEADER_LOST, "it may have reached group " + group + " too late"));
        if (node.time().now() >= own.timeMillis()) {
            throw new SynapException(ErrorCode.LEADER_LOST, "it has reached group " + group + " too late");
        }
    }

    private static byte[] keyOf(long entry) {
        return RawMemory.toArray(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
    }

    private static long countLocalKeys(ShardAccessor accessor, long shards) {
        long sum = 0;
        for (long remainingShards = shards; remainingShards != 0; remainingShards &= remainingShards - 1) {
            sum += accessor.openShardOrPlaceholder(Long.numberOfTrailingZeros(remainingShards))
                    .databases()
                    .liveKeyCount(0, accessor.now());
            accessor.close();
        }
        return sum;
    }

    static CompletionStage<Long> countKeys(ShardAccessor accessor) {
        return accessor.groups()
                .scatterGather()
                .start(
                        RequestEffects.NONE,
                        groupQuery -> groupQuery.query(KeyspaceRpcs.COUNT, -1L, NoBody.INSTANCE).stream()
                                .mapToLong(KeyCountResponse::count)
                                .sum());
    }

    /**
     * Deletes all keys in all groups, and returns their number. First each group supplies a deadline, after which it
     * refuses the flush. Then the flush is sent, and is retried until after those deadlines.
     */
    static CompletionStage<Long> flushAllGroups(ShardAccessor accessor) {
        RequestEffects effects = accessor.effects();
        return accessor.groups().scatterGather().start(effects, groupQuery -> {
            List<FlushDeadline> deadlines = groupQuery.query(KeyspaceRpcs.COUNT, -1L, NoBody.INSTANCE).stream()
                    .map(KeyCountResponse::flushDeadline)
                    .toList();
            Supplier<RpcAttempt> attempts = RpcAttempt.newRequest();
            try {
                // Use a separate timeout. The job's timeout expires before the flush deadlines, so a flush could still
                // be applied after the client has received the error.
                List<Long> counts = accessor.groups()
                        .scatterGather()
                        .gather(KeyspaceRpcs.FLUSH, -1L, () -> new FlushKeysRequest(attempts.get(), deadlines));
                return counts.stream().mapToLong(Long::longValue).sum();
            } catch (SynapException e) {
                throw effects.errorOfStep(e, "the flush may be partial, and may still take effect");
            }
        });
    }

    /** Returns a random key, from a group that is chosen in proportion to its number of keys. */
    static CompletionStage<Optional<Bytes>> randomKey(ShardAccessor accessor, long seed) {
        return accessor.groups().scatterGather().start(RequestEffects.NONE, groupQuery -> {
            RandomGenerator random = new SplittableRandom(seed);
            Optional<Bytes> key = Optional.empty();
            long sum = 0;
            for (RandomKeyResponse response : groupQuery.query(KeyspaceRpcs.RANDOM_KEY, -1L, seed)) {
                long count = response.weight();
                sum += count;
                // Weighted reservoir sampling.
                if (count > 0 && random.nextLong(sum) < count) {
                    key = Optional.of(response.key());
                }
            }
            return key;
        });
    }

    /**
     * Scans one page across all groups, like a {@link KeyScanPageWriter}. A limit of {@link Integer#MAX_VALUE} returns
     * all keys.
     */
    static CompletionStage<Page> scan(
            ShardAccessor accessor,
            ResourceAccessFilter accessFilter,
            KeyScanFilter filter,
            @Nullable String cursor,
            int limit) {
        int firstShard = ScanCursorCodec.shardOf(ScanCursorCodec.parse(accessor, cursor));
        ScanChunk start = new ScanChunk(firstShard, cursor == null ? "" : cursor, List.of());
        return accessor.groups().scatterGather().start(RequestEffects.NONE, groupQuery -> {
            ScatterGatherNames pageKeys = new ScatterGatherNames();
            NativeByteString text = new NativeByteString();
            int rounds = 0;
            for (ScanChunk from = start; from.shard() < HashSlots.SHARDS; ) {
                if (limit < Integer.MAX_VALUE && rounds++ == ROUNDS_MAX) {
                    return new Page(pageKeys.list(), from.cursor());
                }
                List<ScanChunk> chunks = fetchChunks(
                        groupQuery, filter, from, limit - pageKeys.list().size());
                for (ScanChunk chunk : chunks) {
                    List<Bytes> keys = chunk.keys().stream()
                            .filter(key -> accessFilter.contains(text.set(key.toArray())))
                            .toList();
                    int count = pageKeys.list().size();
                    // End a non-empty page if it is full, or if this chunk would exceed the limit.
                    if (chunk.shard() < HashSlots.SHARDS && count > 0 && count + Math.max(1, keys.size()) > limit) {
                        return new Page(pageKeys.list(), chunk.cursor());
                    }
                    keys.forEach(pageKeys::add);
                }
                from = chunks.getLast();
            }
            return new Page(pageKeys.list(), null);
        });
    }

    /**
     * Fetches the next chunks from all groups, in shard order and without gaps. The last chunk has no keys, and marks
     * where the scan continues.
     */
    private static List<ScanChunk> fetchChunks(
            ScatterGather.Shards groupQuery, KeyScanFilter filter, ScanChunk from, int limit)
            throws IOException, InterruptedException {
        ScanKeysRequest request = filter.toRequest(from.cursor(), limit);
        List<ScanChunk> chunks = new ArrayList<>();
        ScanChunk end = new ScanChunk(HashSlots.SHARDS, "", List.of());
        for (List<ScanChunk> response : groupQuery.query(KeyspaceRpcs.SCAN, -1L << from.shard(), request)) {
            chunks.addAll(response.subList(0, response.size() - 1));
            end = response.getLast().shard() < end.shard() ? response.getLast() : end;
        }
        int lastShard = end.shard();
        // Keep only the shards up to the lowest one at which a group has stopped. Later keys would leave a gap.
        chunks.removeIf(candidate -> candidate.shard() > lastShard);
        chunks.sort(Comparator.comparingInt(ScanChunk::shard));
        chunks.add(end);
        return chunks;
    }

    /** Responds with the chunks that have keys, followed by an empty chunk that marks where the scan continues. */
    private static List<ScanChunk> handleScan(ShardAccessor accessor, long shards, ScanKeysRequest request) {
        KeyScanFilter filter = new KeyScanFilter(request.pattern(), request.prefix());
        long position = ScanCursorCodec.parse(accessor, request.cursor());
        int remaining = request.limit();
        List<ScanChunk> chunks = new ArrayList<>();
        long responseBytes = 0;
        int[] visited = {0};
        for (long remainingShards = shards; remainingShards != 0; remainingShards &= remainingShards - 1) {
            int shard = Long.numberOfTrailingZeros(remainingShards);
            // A bare shard number is the scan position at the start of that shard.
            position = ScanCursorCodec.shardOf(position) == shard ? position : shard;
            while (ScanCursorCodec.shardOf(position) == shard) {
                String cursor = ScanCursorCodec.format(accessor, position);
                if (remaining <= 0 || responseBytes >= RESPONSE_BYTES_MAX || visited[0] >= RESPONSE_VISITS_MAX) {
                    chunks.add(new ScanChunk(shard, cursor, List.of()));
                    return chunks;
                }
                List<Bytes> keys = new ArrayList<>();
                position = accessor.keys().scan(position, Math.min(CHUNK_KEYS_MAX, remaining), entry -> {
                    visited[0]++;
                    if (filter.matches(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry))) {
                        keys.add(Bytes.of(keyOf(entry)));
                    }
                });
                if (!keys.isEmpty()) {
                    chunks.add(new ScanChunk(shard, cursor, keys));
                    responseBytes += chunks.getLast().encodedBytes();
                    remaining -= keys.size();
                }
            }
        }
        chunks.add(new ScanChunk(HashSlots.SHARDS, "", List.of()));
        return chunks;
    }
}
