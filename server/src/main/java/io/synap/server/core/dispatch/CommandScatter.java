package io.synap.server.core.dispatch;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Executes the commands that span shard groups and need not be atomic. Each group runs the ordinary handler on its
 * part, as a {@link RemoteCommand}, and the results are merged here. Confined to one event loop, except where noted.
 *
 * <p>If a group has a lower feature level, a split command fails with CROSS_SLOT, and statistics cover this group.
 */
public final class CommandScatter {
    /**
     * The commands that are split by their argument {@code keys}. Their handlers must authorize all keys before they
     * fail with CROSS_SLOT, and a write must execute exactly one operation for each key.
     */
    static final List<String> SPLIT = List.of("kv.mget", "kv.mdel", "kv.touch");

    /** The commands without arguments whose results are summed over all shards. */
    private static final List<String> SUMMED = List.of(
            "kv.stats",
            "hash.stats",
            "list.stats",
            "set.stats",
            "sortedset.stats",
            "bitmap.stats",
            "hyperloglog.stats",
            "geospatial.stats");

    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    private final CommandExecutor executor;
    private final DataNode node;
    private final RemoteCommandClient client;

    private CommandScatter(CommandExecutor executor, DataNode node) {
        this.executor = executor;
        this.node = node;
        this.client = new RemoteCommandClient(node.groups());
    }

    /** Wraps the registered handlers of these commands and of their routes. */
    public static void install(CommandExecutor executor, DataNode node) {
        CommandScatter scatter = new CommandScatter(executor, node);
        CommandRegistry registry = executor.registry();
        SPLIT.forEach(name -> registry.wrap(name, (route, handler) -> call -> scatter.split(call, route, handler)));
        SUMMED.forEach(name -> registry.wrap(name, (route, handler) -> call -> scatter.sum(call, route, handler)));
    }

    private void split(CommandCall call, String route, CommandHandler handler) {
        int sizeBefore = call.out().size();
        try {
            handler.handle(call);
        } catch (SynapException e) {
            if (e.code() != ErrorCode.CROSS_SLOT) {
                throw e;
            }
            long shards = executor.access().refusedShards();
            if (!scattersHere(call, shards)) {
                throw e;
            }
            if (call.out().size() != sizeBefore) {
                // A shard has left after the handler began its result. A restart discards that output.
                throw executor.prepareSuspension(CompletableFuture.completedFuture(null));
            }
            // The parts bypass the connection's forwarding links, so they must not run beside its other requests.
            executor.access().requireNoEarlierRequests(shards);
            SplitCommand command = new SplitCommand(client, executor.currentReply(), route, call.payload());
            call.holdLaterCommands();
            call.await(command.start(node.groups()), result -> RemoteCommandClient.write(call.out(), result));
        }
    }

    private void sum(CommandCall call, String route, CommandHandler handler) {
        if (node.groups().servesAll() || !scattersHere(call, -1L)) {
            handler.handle(call);
            return;
        }
        RemoteCommand command = RemoteCommand.of(executor.currentReply(), route, Arguments.none());
        call.await(
                node.groups().scatterGather().start(_ -> withRatios(sumWithRetry(command))),
                result -> RemoteCommandClient.write(call.out(), result));
    }

    /** @throws LeaderRequiredException if the leader of this group has to decide */
    private boolean scattersHere(CommandCall call, long shards) {
        if (call.isRemoteCommand() || executor.access().isInTransaction()) {
            return false;
        }
        if (LeaderForwardingPolicy.forwards(node, executor.currentReply())) {
            throw new LeaderRequiredException();
        }
        return client.isSupportedFor(shards);
    }

    /** Starts again if a shard migrates meanwhile, so that each shard is counted once. Thread-safe, and blocks. */
    private Value sumWithRetry(RemoteCommand command) throws InterruptedException {
        Deadline deadline = node.scheduler().deadline(Duration.ofMillis(LeaderTracker.LEADER_WAIT_MILLIS_MAX));
        do {
            try {
                return sumOnce(command);
            } catch (SynapException e) {
                if (e.code() != ErrorCode.CROSS_SLOT) {
                    throw e;
                }
            }
            node.scheduler().sleep(RETRY_DELAY);
        } while (!deadline.isExpired());
        throw new SynapException(ErrorCode.SHARD_MOVING);
    }

    private Value sumOnce(RemoteCommand command) throws InterruptedException {
        Map<Integer, Long> shardsByGroup = new TreeMap<>();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            shardsByGroup.merge(node.groups().owner(shard), 1L << shard, Long::sum);
        }
        Value sum = Value.nothing();
        for (long shards : shardsByGroup.values()) {
            byte[] result = client.execute(Long.numberOfTrailingZeros(shards), command.withServedShards(shards));
            sum = add(sum, RemoteCommandClient.decode(result));
        }
        return sum;
    }

    /** Adds the integers of two results, field by field. Other fields keep their first value. */
    static Value add(Value left, Value right) {
        if (left instanceof Value.Whole && right instanceof Value.Whole) {
            return new Value.Whole(left.integer() + right.integer());
        }
        if (left instanceof Value.Structure && right instanceof Value.Structure) {
            Map<String, Value> sum = new LinkedHashMap<>(left.members());
            right.members().forEach((name, value) -> sum.merge(name, value, CommandScatter::add));
            return new Value.Structure(sum);
        }
        return left.isNull() ? right : left;
    }

    /** Recomputes the fields of statistics that are not sums. */
    private static Value withRatios(Value sum) {
        Map<String, Value> fields = new LinkedHashMap<>(sum.members());
        fields.computeIfPresent("hit_rate", (_, _) -> {
            long hits = sum.get("operations").get("hits").integer();
            return ratio(hits, hits + sum.get("operations").get("misses").integer());
        });
        fields.computeIfPresent(
                "avg_members_per_key",
                (_, _) -> ratio(
                        sum.get("total_members").integer(),
                        sum.get("total_keys").integer()));
        return new Value.Structure(fields);
    }

    private static Value ratio(long dividend, long divisor) {
        return new Value.Fraction(divisor == 0 ? 0 : (double) dividend / divisor);
    }
}
