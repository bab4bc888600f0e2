package io.synap.server.completion;

import io.synap.protocol.Slots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.node.Node;
import io.synap.server.shards.GroupClient.Body;
import io.synap.server.shards.GroupQuestions;
import io.synap.server.shards.Wire;
import io.vertx.core.json.JsonObject;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Predicate;

/** Forwards the tasks of {@link Completions} to the shard group that serves their room or queue. Thread-safe. */
final class CompletionRelay {
    private static final String TASK = "completion";

    private static final int OPEN = 0;
    private static final int WRITE = 1;
    private static final int WATCH = 2;

    private final GroupQuestions questions;

    /** @param accept takes a task of another group; false if too many wait */
    CompletionRelay(GroupQuestions questions, Predicate<Completions.Task> accept) {
        this.questions = questions;
        Node node = questions.node();
        questions.on(TASK, in -> {
            Bytes name = Bytes.of(Wire.bytes(in));
            if (!node.engine().shard(Slots.shardOf(name.toArray())).isServed()) {
                throw new SynapException(ErrorCode.SHARD_MOVING);
            }
            if (!accept.test(read(name, in))) {
                throw new SynapException(ErrorCode.OVERLOADED);
            }
            return Body.NONE;
        });
    }

    /** @throws SynapException if that group does not take it in time */
    void send(Completions.Task task) throws InterruptedException {
        switch (task) {
            case Completions.Task.Open open -> send(open.room(), out -> out.writeByte(OPEN));
            case Completions.Task.Write write -> send(write.room(), out -> write(out, write.event()));
            case Completions.Task.Watch(var redrive) ->
                send(redrive.source(), out -> {
                    out.writeByte(WATCH);
                    write(out, redrive.by());
                    Wire.write(out, redrive.group().toArray());
                });
            case Completions.Task.Stop _ -> {}
        }
    }

    private void send(Bytes name, Body task) throws InterruptedException {
        questions.tellOwner(name.toArray(), TASK, out -> {
            Wire.write(out, name.toArray());
            task.writeTo(out);
        });
    }

    private static void write(DataOutputStream out, CompletionEvent event) throws IOException {
        out.writeByte(WRITE);
        write(out, event.by());
        Wire.write(out, event.type());
        Wire.write(out, event.aggregateType());
        Wire.write(out, event.aggregateId());
        Wire.write(out, new JsonObject(event.data()).encode());
        out.writeBoolean(event.error() != null);
        Wire.write(out, Objects.requireNonNullElse(event.error(), ""));
    }

    private static void write(DataOutputStream out, Requester by) throws IOException {
        Wire.write(out, by.requestId());
        Wire.write(out, by.userId());
        out.writeBoolean(by.hasRequestRoom());
    }

    private static Completions.Task read(Bytes name, DataInputStream in) throws IOException {
        int kind = in.readByte();
        if (kind == OPEN) {
            return new Completions.Task.Open(name);
        }
        Requester by = new Requester(Wire.text(in), Wire.text(in), in.readBoolean());
        if (kind == WATCH) {
            return new Completions.Task.Watch(new RedriveWatcher.Watched(by, name, Bytes.of(Wire.bytes(in))));
        }
        return new Completions.Task.Write(
                name,
                new CompletionEvent(
                        by,
                        Wire.text(in),
                        Wire.text(in),
                        Wire.text(in),
                        new JsonObject(Wire.text(in)).getMap(),
                        in.readBoolean() ? Wire.text(in) : null));
    }
}
