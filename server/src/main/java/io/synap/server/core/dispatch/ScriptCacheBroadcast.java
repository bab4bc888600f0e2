package io.synap.server.core.dispatch;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.topology.ShardGroupTopology;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Executes {@code script.load}, {@code exists}, {@code flush} and {@code kill} on the leaders of all shard groups, because
 * an HTTP or WebSocket client cannot choose the group that runs its script. Stateless.
 *
 * <p>An unavailable group is skipped: the cache is not replicated, so clients must handle NOSCRIPT anyway.
 */
public final class ScriptCacheBroadcast {
    private ScriptCacheBroadcast() {}

    /** Starts the current command in all groups. Returns false if there is no other one, so that the caller executes it. */
    public static boolean tryStart(CommandExecutor executor, CommandCall call, Arguments arguments) {
        return tryBroadcast(executor, call, arguments, Value.nothing(), _ -> false);
    }

    /**
     * Like {@link #tryStart}, after the caller has executed {@code script.kill} here. An RPC to this group would queue
     * behind the commands that wait for the script.
     */
    public static boolean tryKillInOtherGroups(CommandExecutor executor, CommandCall call, boolean terminated) {
        Value ownResult = new Value.Structure(Map.of("terminated", new Value.Flag(terminated)));
        return tryBroadcast(
                executor, call, Arguments.none(), ownResult, code -> code.kind() != ErrorCode.Kind.UNAVAILABLE);
    }

    private static boolean tryBroadcast(
            CommandExecutor executor,
            CommandCall call,
            Arguments arguments,
            Value ownResult,
            Predicate<ErrorCode> isFatal) {
        ShardGroupTopology topology = executor.access().groups();
        List<Integer> groups = new ArrayList<>(topology.otherGroups());
        groups.removeIf(group -> !PartialGather.isAvailable(topology, group));
        if (groups.isEmpty() || call.isRemoteCommand() || executor.access().isInTransaction()) {
            return false;
        }
        if (ownResult.isNull()) {
            groups.add(topology.ownGroup());
        }
        RemoteCommand command = RemoteCommand.of(executor.currentReply(), "", arguments);
        // A pipelined script.evalsha must not overtake its script.load.
        call.holdLaterCommands();
        call.await(
                PartialGather.start(topology, groups, CommandRpcs.EXECUTE.asRead(), _ -> command, isFatal), parts -> {
                    Value merged = parts.responses().values().stream()
                            .map(RemoteCommandClient::decode)
                            .reduce(ownResult, (left, right) -> left.isNull() ? right : merge(left, right));
                    RemoteCommandClient.write(call.out(), merged);
                });
        return true;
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
