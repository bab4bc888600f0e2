package io.synap.server.data.completion;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.cluster.sharding.GroupRpcClient;
import io.synap.server.cluster.sharding.GroupRpcCodec;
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

    private final GroupRpcClient rpcClient;

    /** @param accept takes a task of another group; false if too many wait */
    CompletionEventForwarder(GroupRpcClient rpcClient, Predicate<CompletionEventPublisher.Task> accept) {
        this.rpcClient = rpcClient;
        DataNode node = rpcClient.node();
        rpcClient.on(TASK, in -> {
            Bytes name = Bytes.of(GroupRpcCodec.bytes(in));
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
                    GroupRpcCodec.write(out, redrive.group().toArray());
                });
            case CompletionEventPublisher.Task.Stop _ -> {}
        }
    }

    private void send(Bytes name, Body task) throws InterruptedException {
        rpcClient.callOwner(name.toArray(), TASK, out -> {
            GroupRpcCodec.write(out, name.toArray());
            task.writeTo(out);
        });
    }

    private static void write(DataOutputStream out, OperationCompletionEvent event) throws IOException {
        out.writeByte(WRITE);
        write(out, event.by());
        GroupRpcCodec.write(out, event.type());
        GroupRpcCodec.write(out, event.aggregateType());
        GroupRpcCodec.write(out, event.aggregateId());
        GroupRpcCodec.write(out, new JsonObject(event.data()).encode());
        out.writeBoolean(event.error() != null);
        GroupRpcCodec.write(out, Objects.requireNonNullElse(event.error(), ""));
    }

    private static void write(DataOutputStream out, OperationRequester by) throws IOException {
        GroupRpcCodec.write(out, by.requestId());
        GroupRpcCodec.write(out, by.userId());
        out.writeBoolean(by.hasRequestRoom());
    }

    private static CompletionEventPublisher.Task read(Bytes name, DataInputStream in) throws IOException {
        int kind = in.readByte();
        if (kind == OPEN) {
            return new CompletionEventPublisher.Task.Open(name);
        }
        OperationRequester by =
                new OperationRequester(GroupRpcCodec.text(in), GroupRpcCodec.text(in), in.readBoolean());
        if (kind == WATCH) {
            return new CompletionEventPublisher.Task.Watch(
                    new RedriveCompletionPoller.Watched(by, name, Bytes.of(GroupRpcCodec.bytes(in))));
        }
        return new CompletionEventPublisher.Task.Write(
                name,
                new OperationCompletionEvent(
                        by,
                        GroupRpcCodec.text(in),
                        GroupRpcCodec.text(in),
                        GroupRpcCodec.text(in),
                        new JsonObject(GroupRpcCodec.text(in)).getMap(),
                        in.readBoolean() ? GroupRpcCodec.text(in) : null));
    }
}
