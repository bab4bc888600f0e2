package io.synap.server.core.dispatch;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.Frames;
import io.synap.client.wire.Value;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** Executes commands on the leaders of shard groups, including this node's own group. Thread-safe. */
public final class RemoteCommandClient {
    private final ShardGroupTopology topology;

    public RemoteCommandClient(ShardGroupTopology topology) {
        this.topology = topology;
    }

    /** Whether there are other groups, and this group is not an isolated copy. */
    public boolean isAvailable() {
        return !topology.otherGroups().isEmpty() && !topology.recognition().isCopy();
    }

    /** Executes a command in the group that serves a shard, and responds to the call with its result. */
    public void forward(CommandCall call, int shard, RemoteCommand command) {
        call.await(
                start(topology.owner(shard), call.effects(), _ -> execute(shard, command)),
                result -> write(call.out(), decode(result)));
    }

    /** Executes a read as the server's own client, in the group that serves a shard. The result is encoded. */
    public CompletableFuture<byte[]> read(int shard, String name, Arguments arguments) {
        RemoteCommand command = RemoteCommand.ofServer(name, arguments);
        return start(topology.owner(shard), RequestEffects.NONE, _ -> execute(shard, command));
    }

    /** Starts a job in the pool of a group. If that pool is full, the future fails. */
    <T> CompletableFuture<T> start(int group, RequestEffects effects, ScatterGather.Job<T> job) {
        try {
            return topology.scatterGather().start(group, effects, job).toCompletableFuture();
        } catch (SynapException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Executes a command in the group that serves a shard, and blocks. It follows migrations and failovers. */
    byte[] execute(int shard, RemoteCommand command) throws InterruptedException {
        ScatterGather groups = topology.scatterGather();
        if (command.mayWrite() && command.session().isEmpty()) {
            var _ = groups.callOwner(shard, CommandRpcs.PROBE, () -> NoBody.INSTANCE);
            return groups.callOwner(shard, CommandRpcs.EXECUTE_ONCE, () -> command);
        }
        AtomicBoolean wasSent = new AtomicBoolean();
        return groups.callOwner(
                shard,
                command.mayWrite() ? CommandRpcs.EXECUTE : CommandRpcs.EXECUTE.asRead(),
                () -> wasSent.getAndSet(true) ? command.asRetry() : command);
    }

    static Value decode(byte[] result) {
        return Frames.payload(result, result.length).tree();
    }

    /** Repeats the calls that the remote handler has made on its encoder. */
    static void write(ResultEncoder out, Value result) {
        switch (result) {
            case Value.Null _ -> out.nullValue();
            case Value.Flag(boolean flag) -> out.flag(flag);
            case Value.Whole(long number) -> out.number(number);
            case Value.Fraction(double number) -> out.fraction(number);
            case Value.Text(String text) -> out.text(text);
            case Value.Octets octets -> out.base64(octets.value());
            case Value.Json json -> out.verbatim(json.bytes());
            case Value.Sequence(List<Value> elements) -> {
                out.beginArray();
                elements.forEach(element -> write(out, element));
                out.endArray();
            }
            case Value.Structure(Map<String, Value> members) -> {
                out.beginObject();
                members.forEach((name, member) -> write(out.name(name), member));
                out.endObject();
            }
        }
    }
}
