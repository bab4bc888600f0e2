package io.synap.server.core.dispatch;

import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.ResultEncoder;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The responses of the available shard groups, for a command that must work during an outage. Immutable.
 *
 * @param responses by group number
 * @param missingGroups the requested groups without a complete response, in ascending order
 */
public record PartialGather<R>(Map<Integer, R> responses, List<Integer> missingGroups) {
    /** Long enough to replace a pooled connection to a former leader. */
    private static final long RETRY_MILLIS = 500;

    /** The longest wait for another group, including the time in the queue of its job pool. */
    private static final long WAIT_MILLIS_MAX = 5_000;

    /**
     * Calls the leaders in parallel, and skips the groups that are known to be down. Does not block.
     *
     * @param isFatal the errors of other groups that fail the future, as all errors of this node's group do
     */
    public static <Q, R> CompletableFuture<PartialGather<R>> start(
            ShardGroupTopology topology,
            Collection<Integer> groups,
            ShardGroupRpc<Q, R> rpc,
            IntFunction<Q> request,
            Predicate<ErrorCode> isFatal) {
        RemoteCommandClient client = new RemoteCommandClient(topology);
        int ownGroup = topology.ownGroup();
        Map<Integer, CompletableFuture<R>> calls = new TreeMap<>();
        for (int group : groups) {
            if (group == ownGroup || isAvailable(topology, group)) {
                Q body = request.apply(group);
                CompletableFuture<R> call = client.start(
                        group,
                        RequestEffects.NONE,
                        _ -> topology.scatterGather().callWithRetry(() -> group, RETRY_MILLIS, rpc, () -> body));
                calls.put(group, group == ownGroup ? call : call.orTimeout(WAIT_MILLIS_MAX, TimeUnit.MILLISECONDS));
            }
        }
        return CompletableFuture.allOf(calls.values().toArray(CompletableFuture<?>[]::new))
                .handle((_, _) -> {
                    Map<Integer, R> results = new TreeMap<>();
                    calls.forEach((group, call) -> {
                        if (!call.isCompletedExceptionally()) {
                            results.put(group, call.resultNow());
                        } else if (group == ownGroup
                                || (call.exceptionNow() instanceof SynapException e && isFatal.test(e.code()))) {
                            throw new CompletionException(call.exceptionNow());
                        }
                    });
                    List<Integer> missing = groups.stream()
                            .filter(group -> !results.containsKey(group))
                            .sorted()
                            .toList();
                    return new PartialGather<R>(results, missing);
                });
    }

    /** Also names a group whose response is incomplete. */
    PartialGather<R> withMissing(int group) {
        return new PartialGather<>(
                responses,
                Stream.concat(missingGroups.stream(), Stream.of(group)).sorted().toList());
    }

    /** Whether another group has a known leader, and recognizes this group. */
    public static boolean isAvailable(ShardGroupTopology topology, int group) {
        return topology.leader(group) != null && !topology.recognition().isCopyFor(group);
    }

    /** Adds {@code missing_groups} to the open object, unless there are none. */
    public static ResultEncoder writeMissing(ResultEncoder out, List<Integer> groups) {
        return groups.isEmpty()
                ? out
                : out.name(CommonCommandFields.MISSING_GROUPS.name()).any(groups);
    }
}
