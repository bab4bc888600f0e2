package io.synap.server.core.dispatch;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ShardGroupTopology;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * Executes the commands that span shard groups and need not be atomic. Each group runs the ordinary handler on its
 * part, as a {@link RemoteCommand}, and the results are merged here. Confined to one event loop, except where noted.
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

    /** A scan of more keys may exceed the timeout of an RPC, so it runs in the client's request and covers one group. */
    private static final long SCANNED_KEYS_MAX = 5_000_000;

    /** How long statistics wait for a cutover, which cannot end while one of its groups is down. */
    private static final Duration CUTOVER_WAIT = Duration.ofSeconds(2);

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
            if (!scattersHere(call)) {
                throw e;
            }
            if (call.out().size() != sizeBefore) {
                // A shard has left after the handler began its result. A restart discards that output.
                throw executor.prepareSuspension(CompletableFuture.completedFuture(null));
            }
            // The parts bypass the connection's forwarding links, so they must not run beside its other requests.
            executor.access().requireNoEarlierRequests(shards);
            suspendUntilFenced(shards);
            SplitCommand command = new SplitCommand(client, executor.currentReply(), route, call.payload());
            call.holdLaterCommands();
            call.await(command.start(node.groups()), result -> RemoteCommandClient.write(call.out(), result));
        }
    }

    /** The RPCs of a split write need no ticket, so it waits here until the writes that this node has lost are fenced. */
    private void suspendUntilFenced(long shards) {
        PendingReply reply = executor.currentReply();
        if (!reply.writes() || (shards & LeaderForwardingPolicy.unfencedShards(node)) == 0) {
            return;
        }
        if (node.scheduler().millisSince(reply.startNanos()) > LeaderTracker.LEADER_WAIT_MILLIS_MAX) {
            throw new SynapException(ErrorCode.NO_LEADER);
        }
        Executor afterDelay = node.scheduler().delayedExecutor("synap-split-fence", RETRY_DELAY);
        throw executor.prepareSuspension(CompletableFuture.runAsync(() -> {}, afterDelay));
    }

    private void sum(CommandCall call, String route, CommandHandler handler) {
        if (node.groups().servesAll() || call.isRemoteCommand() || !canSum() || !scattersHere(call)) {
            handler.handle(call);
            return;
        }
        RemoteCommand command = RemoteCommand.of(executor.currentReply(), route, Arguments.none());
        call.await(
                sumWithRetry(command, node.scheduler().deadline(CUTOVER_WAIT)),
                result -> RemoteCommandClient.write(call.out(), result));
    }

    /** Whether this group can contribute its statistics by RPC. */
    private boolean canSum() {
        LeaderTracker leader = node.leaderTracker();
        return leader != null
                && (!node.isNonLeaderMember() || leader.hasLeaderContact())
                && (executor.currentReply().commandName().equals("kv.stats")
                        || executor.access().keys().keyCount() <= SCANNED_KEYS_MAX);
    }

    /** The groups that the handler of a statistics command must report as missing; none if its result is summed. */
    public static List<Integer> missingFromLocalResult(CommandCall call, ShardGroupTopology topology) {
        return topology.otherGroups().stream()
                .filter(group -> !call.isRemoteCommand() && topology.shardsOf(group) != 0)
                .toList();
    }

    /** @throws LeaderRequiredException if the leader of this group has to decide */
    private boolean scattersHere(CommandCall call) {
        if (call.isRemoteCommand() || executor.access().isInTransaction()) {
            return false;
        }
        if (LeaderForwardingPolicy.forwards(node, executor.currentReply())) {
            throw new LeaderRequiredException();
        }
        return client.isAvailable();
    }

    /**
     * Until the deadline, starts again if a shard migrates meanwhile, so that each is counted once. After it, a group that
     * does not serve the expected shards is reported as missing. Thread-safe.
     */
    private CompletableFuture<Value> sumWithRetry(RemoteCommand command, Deadline deadline) {
        boolean isLastAttempt = deadline.isExpired();
        Map<Integer, Long> shardsByGroup = new TreeMap<>();
        // Even without shards, this group supplies the fields of the result.
        int ownGroup = node.groups().ownGroup();
        shardsByGroup.put(ownGroup, 0L);
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            shardsByGroup.merge(node.groups().owner(shard), 1L << shard, Long::sum);
        }
        BooleanSupplier servesOwnShards =
                () -> node.groups().servedShards() == shardsByGroup.getOrDefault(ownGroup, 0L);
        boolean servedOwnShards = servesOwnShards.getAsBoolean();
        CompletableFuture<PartialGather<byte[]>> parts = PartialGather.start(
                node.groups(),
                shardsByGroup.keySet(),
                CommandRpcs.EXECUTE.asRead(),
                group -> isLastAttempt && group == ownGroup
                        ? command
                        : command.withServedShards(shardsByGroup.getOrDefault(group, 0L)),
                code -> !isLastAttempt && code == ErrorCode.CROSS_SLOT);
        return parts.thenApply(gathered -> !isLastAttempt || (servedOwnShards && servesOwnShards.getAsBoolean())
                        ? gathered
                        : gathered.withMissing(ownGroup))
                .thenApply(CommandScatter::mergeStatistics)
                .exceptionallyComposeAsync(
                        failure -> !isLastAttempt
                                        && failure.getCause() instanceof SynapException e
                                        && e.code() == ErrorCode.CROSS_SLOT
                                ? sumWithRetry(command, deadline)
                                : CompletableFuture.<Value>failedFuture(failure),
                        node.scheduler().delayedExecutor("synap-statistics-retry", RETRY_DELAY));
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

    /** Adds the statistics of the groups, and recomputes the fields that are not sums. */
    private static Value mergeStatistics(PartialGather<byte[]> parts) {
        Value sum = parts.responses().values().stream()
                .map(RemoteCommandClient::decode)
                .reduce(Value.nothing(), CommandScatter::add);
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
        if (!parts.missingGroups().isEmpty()) {
            List<Value> missing =
                    parts.missingGroups().stream().<Value>map(Value.Whole::new).toList();
            fields.put(CommonCommandFields.MISSING_GROUPS.name(), new Value.Sequence(missing));
        }
        return new Value.Structure(fields);
    }

    private static Value ratio(long dividend, long divisor) {
        return new Value.Fraction(divisor == 0 ? 0 : (double) dividend / divisor);
    }
}
