package io.synap.server.data.completion;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.security.OperationRequester;
import io.vertx.core.json.JsonObject;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Predicate;

/** Forwards the tasks of {@link CompletionEventPublisher} to the shard group that serves their room or queue. Thread-safe. */
final class CompletionEventForwarder {
    private static final String TASK = "completion";

    private static final int OPEN = 0;
    private static final int WRITE = 1;
    private static final int WATCH = 2;

    private final ShardGroupRpcClient rpcClient;

    /** @param accept takes a task of another group; false if too many wait */
    CompletionEventForwarder(ShardGroupRpcClient rpcClient, Predicate<CompletionEventPublisher.Task> accept) {
        this.rpcClient = rpcClient;
        DataNode node = rpcClient.node();
        rpcClient.on(TASK, in -> {
            Bytes name = Bytes.of(ShardGroupRpcCodec.bytes(in));
            if (!node.engine().shard(HashSlots.shardOf(name.toArray())).isServed()) {
                throw new SynapException(ErrorCode.SHARD_MOVING);
            }
            if (!accept.test(read(name, in))) {
                throw new SynapException(ErrorCode.OVERLOADED);
            }
            return Body.NONE;
        });
    }

    /** @throws SynapException if that group does not take it in time */
    void send(CompletionEventPublisher.Task task) throws InterruptedException {
        switch (task) {
            case CompletionEventPublisher.Task.Open open -> send(open.room(), out -> out.writeByte(OPEN));
            case CompletionEventPublisher.Task.Write write -> send(write.room(), out -> write(out, write.event()));
            case CompletionEventPublisher.Task.Watch(var redrive) ->
                send(redrive.source(), out -> {
                    out.writeByte(WATCH);
                    write(out, redrive.by());
                    ShardGroupRpcCodec.write(out, redrive.group().toArray());
                });
            case CompletionEventPublisher.Task.Stop _ -> {}
        }
    }

    private void send(Bytes name, Body task) throws InterruptedException {
        rpcClient.callOwner(name.toArray(), TASK, out -> {
            ShardGroupRpcCodec.write(out, name.toArray());
            task.writeTo(out);
        });
    }

    private static void write(DataOutputStream out, OperationCompletionEvent event) throws IOException {
        out.writeByte(WRITE);
        write(out, event.by());
        ShardGroupRpcCodec.write(out, event.type());
        ShardGroupRpcCodec.write(out, event.aggregateType());
        ShardGroupRpcCodec.write(out, event.aggregateId());
        ShardGroupRpcCodec.write(out, new JsonObject(event.data()).encode());
        out.writeBoolean(event.error() != null);
        ShardGroupRpcCodec.write(out, Objects.requireNonNullElse(event.error(), ""));
    }

    private static void write(DataOutputStream out, OperationRequester by) throws IOException {
        ShardGroupRpcCodec.write(out, by.requestId());
        ShardGroupRpcCodec.write(out, by.userId());
        out.writeBoolean(by.hasRequestRoom());
    }

    private static CompletionEventPublisher.Task read(Bytes name, DataInputStream in) throws IOException {
        int kind = in.readByte();
        if (kind == OPEN) {
            return new CompletionEventPublisher.Task.Open(name);
        }
        OperationRequester by =
                new OperationRequester(ShardGroupRpcCodec.text(in), ShardGroupRpcCodec.text(in), in.readBoolean());
        if (kind == WATCH) {
            return new CompletionEventPublisher.Task.Watch(
                    new RedriveCompletionPoller.Watched(by, name, Bytes.of(ShardGroupRpcCodec.bytes(in))));
        }
        return new CompletionEventPublisher.Task.Write(
                name,
                new OperationCompletionEvent(
                        by,
                        ShardGroupRpcCodec.text(in),
                        ShardGroupRpcCodec.text(in),
                        ShardGroupRpcCodec.text(in),
                        new JsonObject(ShardGroupRpcCodec.text(in)).getMap(),
                        in.readBoolean() ? ShardGroupRpcCodec.text(in) : null));
    }
}
