package io.synap.server.data.kv;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.Bytes;
import io.synap.server.cluster.sharding.RpcAttempts;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.control.listing.ScatterGatherNames;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.value.NativeByteString;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Executes keyspace-wide commands across shard groups by scatter-gather. Stateless. */
public final class KeyspaceScatterGather {
    private static final String COUNT = "count keys";
    private static final String FLUSH = "flush keys";
    private static final String SCAN = "scan keys";
    private static final String RANDOM = "random key";

    private static final byte[] NOTHING = {};
    private static final int FLUSH_BYTES = HashSlots.SHARDS * 512;
    private static final int STEP_KEYS = 64;

    /** For one page. A client that may see few keys would otherwise hold up the other clients. */
    private static final int ROUNDS_MAX = 32;

    // Where a group ends one answer to a scan.
    private static final int ANSWER_BYTES = 1 << 20;
    private static final int ANSWER_VISITS = 500_000;

    /** @param cursor null after the last key */
    record Page(List<Bytes> keys, @Nullable String cursor) {}

    /** Keys of one shard that belong to the same page, and the cursor before them. */
    private record Step(int shard, String cursor, List<Bytes> keys) {}

    private KeyspaceScatterGather() {}

    /** Lets this group answer the others. */
    public static void serve(ShardGroupRpcClient questions) {
        questions.onShards(COUNT, (access, shards, question, out) -> {
            out.writeLong(count(access, shards));
            // The deadline of a flush that follows.
            out.writeInt(access.groups().self());
            out.writeLong(questions.node().time().now() + LeaderTracker.WAIT_MILLIS_MAX);
        });
        RpcAttempts flushes = new RpcAttempts(questions.node(), "flush");
        questions.onShards(FLUSH, (access, shards, question, out) -> {
            if (flushes.isSuperseded(question)) {
                out.writeLong(0);
                return;
            }
            access.awaitLogSpace(FLUSH_BYTES);
            ensureBeforeDeadline(questions.node(), question);
            out.writeLong(new KvService(access).flushAll());
        });
        questions.onShards(RANDOM, (access, shards, question, out) -> {
            byte[][] key = {NOTHING};
            long[] count = {0};
            access.keys().randomEntry(question.readLong(), entry -> {
                key[0] = keyOf(entry);
                count[0] = 1;
            });
            out.writeLong(count[0] * Math.max(1, count(access, shards)));
            ShardGroupRpcCodec.write(out, key[0]);
        });
        questions.onShards(SCAN, KeyspaceScatterGather::answerScan);
    }

    /**
     * A group compares only the deadline that it has set itself, so the clocks of the groups need not agree. If only other groups have
     * set one, it cannot tell whether the flush is late. Earlier versions send no deadlines.
     */
    private static void ensureBeforeDeadline(DataNode node, DataInputStream deadlines) throws IOException {
        boolean lacksOwnDeadline = deadlines.available() > 0;
        while (deadlines.available() > 0) {
            int group = deadlines.readInt();
            long deadline = deadlines.readLong();
            if (group == node.groups().self() && node.time().now() >= deadline) {
                throw new SynapException(ErrorCode.LEADER_LOST, "it has reached group " + group + " too late");
            }
            lacksOwnDeadline &= group != node.groups().self();
        }
        if (lacksOwnDeadline) {
            throw new SynapException(
                    ErrorCode.LEADER_LOST,
                    "it may have reached group " + node.groups().self() + " too late");
        }
    }

    private static byte[] keyOf(long entry) {
        return RawMemory.toArray(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
    }

    private static long count(ShardAccessor access, long shards) {
        long sum = 0;
        for (long rest = shards; rest != 0; rest &= rest - 1) {
            sum += access.openAt(Long.numberOfTrailingZeros(rest)).databases().liveKeyCount(0, access.now());
            access.close();
        }
        return sum;
    }

    static CompletionStage<Long> count(ShardAccessor access) {
        return access.groups().scatterGather().start(shards -> sum(shards.ask(COUNT, -1L, NOTHING)));
    }

    /**
     * Deletes all keys, group by group, and returns their number. Each group with shards first sets a deadline that ends before the
     * retries do, and refuses later attempts. An earlier version sets none.
     */
    static CompletionStage<Long> flush(ShardAccessor access) {
        return access.groups().scatterGather().start(shards -> {
            ByteArrayOutputStream deadlines = new ByteArrayOutputStream();
            for (DataInputStream answer : shards.ask(COUNT, -1L, NOTHING)) {
                // Earlier versions send only the count.
                answer.skipNBytes(Long.BYTES);
                deadlines.writeBytes(answer.readAllBytes());
            }
            Supplier<byte[]> attempt = RpcAttempts.newRequest();
            try {
                // The timeout of the job ends before the deadlines, so a flush could follow its error.
                return sum(access.groups().scatterGather().gather(FLUSH, -1L, () -> {
                    ByteArrayOutputStream question = new ByteArrayOutputStream();
                    question.writeBytes(attempt.get());
                    question.writeBytes(deadlines.toByteArray());
                    return question.toByteArray();
                }));
            } catch (SynapException | InterruptedException failed) {
                // Other errors say that nothing has changed, and clients retry them.
                throw new SynapException(
                        ErrorCode.LEADER_LOST,
                        "the flush may be partial, and may still take effect: "
                                + Objects.requireNonNullElse(failed.getMessage(), "the server is shutting down"));
            }
        });
    }

    private static long sum(List<DataInputStream> answers) throws IOException {
        long sum = 0;
        for (DataInputStream answer : answers) {
            sum += answer.readLong();
        }
        return sum;
    }

    /** Selects a group by its number of keys, and one of these. */
    static CompletionStage<Optional<Bytes>> random(ShardAccessor access, long seed) {
        return access.groups().scatterGather().start(shards -> {
            RandomGenerator random = new SplittableRandom(seed);
            Optional<Bytes> key = Optional.empty();
            long sum = 0;
            for (DataInputStream answer :
                    shards.ask(RANDOM, -1L, ShardGroupRpcCodec.bytes(out -> out.writeLong(seed)))) {
                long count = answer.readLong();
                sum += count;
                if (count > 0 && random.nextLong(sum) < count) {
                    key = Optional.of(Bytes.of(ShardGroupRpcCodec.bytes(answer)));
                }
            }
            return key;
        });
    }

    /** As a {@link KeyScanPageWriter}. With the largest limit it returns all keys. */
    static CompletionStage<Page> scan(
            ShardAccessor access,
            ResourceAccessFilter allowed,
            KeyScanFilter filter,
            @Nullable String cursor,
            int limit) {
        int first = ScanCursorCodec.shardOf(ScanCursorCodec.parse(access, cursor));
        Step start = new Step(first, cursor == null ? "" : cursor, List.of());
        return access.groups().scatterGather().start(shards -> {
            ScatterGatherNames found = new ScatterGatherNames();
            NativeByteString text = new NativeByteString();
            int rounds = 0;
            for (Step from = start; from.shard() < HashSlots.SHARDS; ) {
                if (limit < Integer.MAX_VALUE && rounds++ == ROUNDS_MAX) {
                    return new Page(found.list(), from.cursor());
                }
                List<Step> steps =
                        steps(shards, filter, from, limit - found.list().size());
                for (Step step : steps) {
                    List<Bytes> keys = step.keys().stream()
                            .filter(key -> allowed.contains(text.set(key.toArray())))
                            .toList();
                    int count = found.list().size();
                    if (step.shard() < HashSlots.SHARDS && count > 0 && count + Math.max(1, keys.size()) > limit) {
                        return new Page(found.list(), step.cursor());
                    }
                    keys.forEach(found::add);
                }
                from = steps.getLast();
            }
            return new Page(found.list(), null);
        });
    }

    /** The next steps of all groups, without gaps. The last one has no keys, and says where the scan continues. */
    private static List<Step> steps(ScatterGather.Shards shards, KeyScanFilter filter, Step from, int limit)
            throws IOException, InterruptedException {
        byte[] question = ShardGroupRpcCodec.bytes(out -> {
            filter.writeTo(out);
            ShardGroupRpcCodec.write(out, from.cursor());
            out.writeInt(limit);
        });
        List<Step> steps = new ArrayList<>();
        Step end = new Step(HashSlots.SHARDS, "", List.of());
        for (DataInputStream in : shards.ask(SCAN, -1L << from.shard(), question)) {
            Step step = read(in);
            for (; !step.keys().isEmpty(); step = read(in)) {
                steps.add(step);
            }
            end = step.shard() < end.shard() ? step : end;
        }
        int last = end.shard();
        steps.removeIf(each -> each.shard() > last);
        steps.sort(Comparator.comparingInt(Step::shard));
        steps.add(end);
        return steps;
    }

    /** Answers steps with keys, and then one without. */
    private static void answerScan(ShardAccessor access, long shards, DataInputStream question, DataOutputStream out)
            throws IOException {
        KeyScanFilter filter = KeyScanFilter.read(question);
        long position = ScanCursorCodec.parse(access, ShardGroupRpcCodec.text(question));
        int left = question.readInt();
        int[] visited = {0};
        for (long rest = shards; rest != 0; rest &= rest - 1) {
            int shard = Long.numberOfTrailingZeros(rest);
            position = ScanCursorCodec.shardOf(position) == shard ? position : shard;
            while (ScanCursorCodec.shardOf(position) == shard) {
                String cursor = ScanCursorCodec.print(access, position);
                if (left <= 0 || out.size() >= ANSWER_BYTES || visited[0] >= ANSWER_VISITS) {
                    write(out, new Step(shard, cursor, List.of()));
                    return;
                }
                List<Bytes> keys = new ArrayList<>();
                position = access.keys().scan(position, Math.min(STEP_KEYS, left), entry -> {
                    visited[0]++;
                    if (filter.matches(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry))) {
                        keys.add(Bytes.of(keyOf(entry)));
                    }
                });
                if (!keys.isEmpty()) {
                    write(out, new Step(shard, cursor, keys));
                    left -= keys.size();
                }
            }
        }
        write(out, new Step(HashSlots.SHARDS, "", List.of()));
    }

    private static void write(DataOutputStream out, Step step) throws IOException {
        out.writeByte(step.shard());
        out.writeUTF(step.cursor());
        out.writeInt(step.keys().size());
        for (Bytes key : step.keys()) {
            ShardGroupRpcCodec.write(out, key.toArray());
        }
    }

    private static Step read(DataInputStream in) throws IOException {
        Step step = new Step(in.readByte(), in.readUTF(), new ArrayList<>());
        for (int left = in.readInt(); left > 0; left--) {
            step.keys().add(Bytes.of(ShardGroupRpcCodec.bytes(in)));
        }
        return step;
    }
}
