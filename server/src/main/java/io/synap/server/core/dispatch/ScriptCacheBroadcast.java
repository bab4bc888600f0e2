package io.synap.server.core.dispatch;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardGroupTopology;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Executes {@code script.load}, {@code exists}, {@code flush} and {@code kill} on the leaders of all shard groups, because
 * an HTTP or WebSocket client cannot choose the group that runs its script. Stateless.
 *
 * <p>A group without a leader is skipped: the cache is not replicated, so its next leader would lack the script anyway.
 */
public final class ScriptCacheBroadcast {
    private ScriptCacheBroadcast() {}

    /** Starts the current command in all groups. Returns false if there is no other one, so that the caller executes it. */
    public static boolean tryStart(CommandExecutor executor, CommandCall call, Arguments arguments) {
        ShardGroupTopology topology = executor.access().groups();
        List<Integer> others = topology.otherGroups().stream()
                .filter(group ->
                        topology.leader(group) != null && topology.supportsLevel(group, FeatureLevel.REMOTE_COMMANDS))
                .toList();
        if (others.isEmpty() || call.isRemoteCommand() || executor.access().isInTransaction()) {
            return false;
        }
        RemoteCommand command = RemoteCommand.of(executor.currentReply(), "", arguments);
        ScatterGather groups = topology.scatterGather();
        var result = groups.start(_ -> {
            Value merged = execute(groups, topology.ownGroup(), command);
            for (int group : others) {
                merged = merge(merged, execute(groups, group, command));
            }
            return merged;
        });
        // A pipelined script.evalsha must not overtake its script.load.
        call.holdLaterCommands();
        call.await(result, merged -> RemoteCommandClient.write(call.out(), merged));
        return true;
    }

    private static Value execute(ScatterGather groups, int group, RemoteCommand command) throws InterruptedException {
        return RemoteCommandClient.decode(groups.callWithRetry(
                () -> group, LeaderTracker.LEADER_WAIT_MILLIS_MAX, CommandRpcs.EXECUTE, () -> command));
    }

    private static Value merge(Value left, Value right) {
        Map<String, Value> fields = new LinkedHashMap<>(left.members());
        fields.replaceAll((name, value) -> switch (name) {
            case "cleared" ->
                new Value.Whole(Math.max(value.integer(), right.get(name).integer()));
            case "terminated" -> new Value.Flag(value.flag() || right.get(name).flag());
            case "exists" -> existInBoth(value.elements(), right.get(name).elements());
            default -> value;
        });
        return new Value.Structure(fields);
    }

    private static Value existInBoth(List<Value> left, List<Value> right) {
        return new Value.Sequence(IntStream.range(0, left.size())
                .mapToObj(i -> left.get(i).flag() ? right.get(i) : left.get(i))
                .toList());
    }
}
