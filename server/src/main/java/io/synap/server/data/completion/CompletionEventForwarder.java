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
    private static final String RPC_NAME = "completion";

    private static final int OPEN = 0;
    private static final int WRITE = 1;
    private static final int WATCH = 2;

    private final ShardGroupRpcClient rpcClient;

    /** @param accept enqueues a task from another group; returns false if the queue is full */
    CompletionEventForwarder(ShardGroupRpcClient rpcClient, Predicate<CompletionEventPublisher.Task> accept) {
        this.rpcClient = rpcClient;
        DataNode node = rpcClient.node();
        rpcClient.registerHandler(RPC_NAME, in -> {
            Bytes name = Bytes.of(ShardGroupRpcCodec.readBytes(in));
            if (!node.engine().shard(HashSlots.shardOf(name.toArray())).isServed()) {
                throw new SynapException(ErrorCode.SHARD_MOVING);
            }
            if (!accept.test(read(name, in))) {
                throw new SynapException(ErrorCode.OVERLOADED);
            }
            return Body.NONE;
        });
    }

    /**
     * Sends a task to the group that owns its room or queue.
     *
     * @throws SynapException if that group does not accept the task in time
     */
    void send(CompletionEventPublisher.Task task) throws InterruptedException {
        switch (task) {
            case CompletionEventPublisher.Task.Open open -> send(open.room(), out -> out.writeByte(OPEN));
            case CompletionEventPublisher.Task.Write write -> send(write.room(), out -> write(out, write.event()));
            case CompletionEventPublisher.Task.Watch(var redrive) ->
                send(redrive.source(), out -> {
                    out.writeByte(WATCH);
                    write(out, redrive.requester());
                    ShardGroupRpcCodec.write(out, redrive.group().toArray());
                });
            case CompletionEventPublisher.Task.Stop _ -> {}
        }
    }

    private void send(Bytes name, Body task) throws InterruptedException {
        rpcClient.callOwner(name.toArray(), RPC_NAME, out -> {
            ShardGroupRpcCodec.write(out, name.toArray());
            task.writeTo(out);
        });
    }

    private static void write(DataOutputStream out, OperationCompletionEvent event) throws IOException {
        out.writeByte(WRITE);
        write(out, event.requester());
        ShardGroupRpcCodec.write(out, event.type());
        ShardGroupRpcCodec.write(out, event.aggregateType());
        ShardGroupRpcCodec.write(out, event.aggregateId());
        ShardGroupRpcCodec.write(out, new JsonObject(event.data()).encode());
        out.writeBoolean(event.error() != null);
        ShardGroupRpcCodec.write(out, Objects.requireNonNullElse(event.error(), ""));
    }

    private static void write(DataOutputStream out, OperationRequester requester) throws IOException {
        ShardGroupRpcCodec.write(out, requester.requestId());
        ShardGroupRpcCodec.write(out, requester.userId());
        out.writeBoolean(requester.hasRequestRoom());
    }

    private static CompletionEventPublisher.Task read(Bytes name, DataInputStream in) throws IOException {
        int kind = in.readByte();
        if (kind == OPEN) {
            return new CompletionEventPublisher.Task.Open(name);
        }
        OperationRequester requester = new OperationRequester(
                ShardGroupRpcCodec.readString(in), ShardGroupRpcCodec.readString(in), in.readBoolean());
        if (kind == WATCH) {
            return new CompletionEventPublisher.Task.Watch(
                    new RedriveCompletionPoller.Watched(requester, name, Bytes.of(ShardGroupRpcCodec.readBytes(in))));
        }
        return new CompletionEventPublisher.Task.Write(
                name,
                new OperationCompletionEvent(
                        requester,
                        ShardGroupRpcCodec.readString(in),
                        ShardGroupRpcCodec.readString(in),
                        ShardGroupRpcCodec.readString(in),
                        new JsonObject(ShardGroupRpcCodec.readString(in)).getMap(),
                        in.readBoolean() ? ShardGroupRpcCodec.readString(in) : null));
    }
}
