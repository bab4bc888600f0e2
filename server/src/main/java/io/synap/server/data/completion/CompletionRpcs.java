package io.synap.server.data.completion;

import static io.synap.server.core.rpc.RpcCodec.BOOLEAN;
import static io.synap.server.core.rpc.RpcCodec.BYTES;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;
import static io.synap.server.core.rpc.RpcCodec.STRING;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.data.completion.CompletionEventPublisher.Task;
import io.vertx.core.json.JsonObject;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Objects;

/** The RPC of the {@link CompletionEventForwarder}. Stateless. */
final class CompletionRpcs {
    // The types of a task.
    private static final int OPEN = 0;
    private static final int WRITE = 1;
    private static final int WATCH = 2;

    private static final RpcCodec<OperationRequester> REQUESTER =
            fields(OperationRequester.class, STRING, STRING, BOOLEAN);

    /** Enqueues a task in the group that serves its {@linkplain #routingName room or queue}. */
    static final ShardGroupRpc<Task, NoBody> ENQUEUE = ShardGroupRpc.of(
            "completion",
            Effect.WRITE,
            Idempotence.AT_LEAST_ONCE,
            RpcCodec.of(CompletionRpcs::writeTask, CompletionRpcs::readTask),
            NO_BODY);

    private CompletionRpcs() {}

    /** Returns the name of the room or queue on which a task acts. */
    static Bytes routingName(Task task) {
        return switch (task) {
            case Task.Open open -> open.room();
            case Task.Write write -> write.room();
            case Task.Watch watch -> watch.redrive().source();
            case Task.Stop _ -> throw new IllegalArgumentException("the stop task is never forwarded");
        };
    }

    private static void writeTask(DataOutputStream out, Task task) throws IOException {
        BYTES.write(out, routingName(task));
        switch (task) {
            case Task.Open _ -> out.writeByte(OPEN);
            case Task.Write write -> {
                out.writeByte(WRITE);
                writeEvent(out, write.event());
            }
            case Task.Watch(var redrive) -> {
                out.writeByte(WATCH);
                REQUESTER.write(out, redrive.requester());
                BYTES.write(out, redrive.group());
            }
            case Task.Stop _ -> {}
        }
    }

    private static Task readTask(DataInputStream in) throws IOException {
        Bytes name = BYTES.read(in);
        int type = in.readByte();
        return switch (type) {
            case OPEN -> new Task.Open(name);
            case WRITE -> new Task.Write(name, readEvent(in));
            case WATCH -> new Task.Watch(new RedriveCompletionPoller.Watched(REQUESTER.read(in), name, BYTES.read(in)));
            default -> throw new IOException("a completion task has the unknown type " + type);
        };
    }

    private static void writeEvent(DataOutputStream out, OperationCompletionEvent event) throws IOException {
        REQUESTER.write(out, event.requester());
        STRING.write(out, event.type());
        STRING.write(out, event.aggregateType());
        STRING.write(out, event.aggregateId());
        STRING.write(out, new JsonObject(event.data()).encode());
        out.writeBoolean(event.error() != null);
        STRING.write(out, Objects.requireNonNullElse(event.error(), ""));
    }

    private static OperationCompletionEvent readEvent(DataInputStream in) throws IOException {
        return new OperationCompletionEvent(
                REQUESTER.read(in),
                STRING.read(in),
                STRING.read(in),
                STRING.read(in),
                new JsonObject(STRING.read(in)).getMap(),
                in.readBoolean() ? STRING.read(in) : null);
    }
}
