package io.synap.server.core.dispatch;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.Utf8;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * One multi-key command, split into a part for each shard group. The parts run in parallel. Lists in their results are
 * merged in the order of the keys, and integers are added. Created on an event loop, and then thread-safe.
 *
 * <p>In an idempotency session, each key keeps the operation number that it has in the whole command. A retry is
 * therefore deduplicated even if it is split differently, or not at all.
 */
final class SplitCommand {
    private static final String KEYS = "keys";

    /** The heap that a decoded result needs for each encoded byte, until it is written to the reply. */
    private static final int HEAP_PER_RESULT_BYTE = 4;

    /** The result for the keys at these positions of the whole command. */
    private record Part(List<Integer> positions, Value result) {}

    private final RemoteCommandClient client;
    private final RemoteCommand command;
    private final RequestEffects effects;
    private final Optional<IdempotencySequencer> session;
    private final List<byte[]> keys = new ArrayList<>();
    private final List<Part> finishedParts = new CopyOnWriteArrayList<>();
    private final AtomicLong reservedBytes = new AtomicLong();

    SplitCommand(RemoteCommandClient client, PendingReply request, String route, JsonObjectReader payload) {
        this.client = client;
        this.effects = request.effects();
        this.command = RemoteCommand.of(request, route, Arguments.none());
        this.session = Optional.ofNullable(request.session());
        for (JsonNode key : payload.requireNode(KEYS)) {
            keys.add(
                    key instanceof BinaryNode binary
                            ? binary.binaryValue()
                            : Utf8.requireEncodable(key.textValue()).getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Returns the merged result. The stage completes when all parts have ended, even if one has failed. */
    CompletionStage<Value> start(ShardGroupTopology topology) {
        // The owners are read once, so that a migration cannot separate the keys of one shard.
        int[] owners = IntStream.range(0, HashSlots.SHARDS).map(topology::owner).toArray();
        List<CompletableFuture<NoBody>> jobs = new ArrayList<>();
        IntStream.range(0, keys.size())
                .boxed()
                .collect(Collectors.groupingBy(position -> owners[shardOf(position)]))
                .forEach((group, positions) -> jobs.add(client.start(group, effects, _ -> {
                    executeOrSplitByShard(positions);
                    return NoBody.INSTANCE;
                })));
        return CompletableFuture.allOf(jobs.toArray(CompletableFuture<?>[]::new))
                .handle((_, failure) -> {
                    RequestHeapBudget.GLOBAL.release(reservedBytes.get());
                    if (failure != null) {
                        throw new CompletionException(errorOf(jobs));
                    }
                    return merge();
                });
    }

    private int shardOf(int position) {
        return HashSlots.shardOf(keys.get(position));
    }

    private void executeOrSplitByShard(List<Integer> positions) throws InterruptedException {
        try {
            execute(positions);
        } catch (SynapException e) {
            if (e.code() != ErrorCode.CROSS_SLOT) {
                throw e;
            }
            // A migration has separated these keys, and this node may not know the owners yet.
            for (List<Integer> ofShard : positions.stream()
                    .collect(Collectors.groupingBy(this::shardOf))
                    .values()) {
                execute(ofShard);
            }
        }
    }

    private void execute(List<Integer> positions) throws InterruptedException {
        Arguments arguments = Arguments.none()
                .bytesList(KEYS, positions.stream().map(keys::get).toList());
        byte[] result = client.execute(
                shardOf(positions.getFirst()),
                command.withArguments(arguments, session.map(whole -> whole.subset(positions))));
        if (!command.mayWrite()) {
            reserveHeap((long) HEAP_PER_RESULT_BYTE * result.length);
        }
        finishedParts.add(new Part(positions, RemoteCommandClient.decode(result)));
    }

    private void reserveHeap(long bytes) {
        RequestHeapBudget budget = RequestHeapBudget.GLOBAL;
        if (!budget.tryReserveMore(bytes)) {
            throw reservedBytes.get() + bytes > budget.bytesMax()
                    ? new SynapException(ErrorCode.REPLY_TOO_LARGE)
                    : budget.overloadedError();
        }
        reservedBytes.addAndGet(bytes);
    }

    /** Returns the error of the whole command. The error of one part describes it only if no part may have written. */
    private Throwable errorOf(List<CompletableFuture<NoBody>> jobs) {
        List<Throwable> failures = jobs.stream()
                .filter(CompletableFuture::isCompletedExceptionally)
                .map(CompletableFuture::exceptionNow)
                .toList();
        // In a session a rejection is final, which does not hold for the keys of a part that was unavailable.
        Throwable failure = failures.stream()
                .filter(each ->
                        each instanceof SynapException error && error.code().retryIsSafe())
                .findFirst()
                .orElse(failures.getFirst());
        if (!(failure instanceof SynapException error)) {
            return failure;
        }
        boolean isUnknownForAllParts = error.code().kind() == ErrorCode.Kind.INDETERMINATE
                && failures.stream()
                        .allMatch(each -> each instanceof SynapException other && other.code() == error.code());
        return isUnknownForAllParts
                ? error
                : effects.errorOfStep(error, "the command may have been executed for some of its keys");
    }

    private Value merge() {
        Value sum = finishedParts.stream().map(Part::result).reduce(Value.nothing(), CommandScatter::add);
        Map<String, Value> fields = new LinkedHashMap<>(sum.members());
        fields.replaceAll((name, value) -> value instanceof Value.Sequence ? inKeyOrder(name) : value);
        return new Value.Structure(fields);
    }

    private Value inKeyOrder(String field) {
        Value[] merged = new Value[keys.size()];
        for (Part part : finishedParts) {
            Iterator<Value> elements = part.result().get(field).elements().iterator();
            part.positions().forEach(position -> merged[position] = elements.next());
        }
        return new Value.Sequence(List.of(merged));
    }
}
