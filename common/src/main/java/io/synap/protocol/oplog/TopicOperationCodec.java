package io.synap.protocol.oplog;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.TopicOperation.PartitionOffset;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import java.util.ArrayList;
import java.util.List;

/**
 * Converts between the encoded form of the operations on topics and exclusive groups and their decoded view.
 * Thread-safe, no state. These operations are rare compared to the events themselves, so they are decoded for execution
 * too.
 */
public final class TopicOperationCodec {
    private TopicOperationCodec() {}

    /** Writes the canonical form; returns its address, which is valid until the writer is used again. */
    public static long encode(TopicOperation operation, OperationWriter writer) {
        return switch (operation) {
            case TopicOperation.CreateTopic create ->
                writer.begin(OperationType.TOPIC_CREATE, create.topic())
                        .putInt(create.partitions())
                        .end();
            case TopicOperation.GrowTopic grow ->
                writer.begin(OperationType.TOPIC_GROW, grow.topic())
                        .putInt(grow.partitions())
                        .end();
            case TopicOperation.GrowGroup grow ->
                writer.begin(OperationType.TOPIC_GROUP_GROW, grow.group())
                        .putInt(grow.partitions())
                        .end();
            case TopicOperation.DeleteTopic delete ->
                writer.begin(OperationType.TOPIC_DELETE, delete.topic()).end();
            case TopicOperation.CreateGroup create ->
                writer.begin(OperationType.TOPIC_GROUP_CREATE, create.group())
                        .putByte(create.source().code())
                        .putBytes(create.sourceName())
                        .putInt(create.partitions())
                        .putByte(create.strategy().code())
                        .putLong(create.sessionTimeoutMillis())
                        .end();
            case TopicOperation.DeleteGroup delete ->
                writer.begin(OperationType.TOPIC_GROUP_DELETE, delete.group()).end();
            case TopicOperation.Join join -> {
                writer.begin(OperationType.TOPIC_GROUP_JOIN, join.group())
                        .putBytes(join.member())
                        .putLong(join.sessionTimeoutMillis());
                yield join.generation() == TopicOperation.Join.UNSPECIFIED
                        ? writer.end()
                        : writer.putLong(join.generation()).end();
            }
            case TopicOperation.Leave leave ->
                writer.begin(OperationType.TOPIC_GROUP_LEAVE, leave.group())
                        .putBytes(leave.member())
                        .end();
            case TopicOperation.Heartbeat heartbeat ->
                writer.begin(OperationType.TOPIC_GROUP_HEARTBEAT, heartbeat.group())
                        .putBytes(heartbeat.member())
                        .end();
            case TopicOperation.Commit commit ->
                writeOffsetsAndEnd(
                        writer.begin(OperationType.TOPIC_GROUP_COMMIT, commit.group())
                                .putBytes(commit.member())
                                .putLong(commit.generation()),
                        commit.offsets());
            case TopicOperation.ResetOffsets reset ->
                writeOffsetsAndEnd(writer.begin(OperationType.TOPIC_GROUP_RESET, reset.group()), reset.offsets());
            case TopicOperation.ResumeSessions ignored ->
                writer.begin(OperationType.TOPIC_RESUME_SESSIONS, Bytes.EMPTY).end();
        };
    }

    /**
     * Reads a well-formed operation ({@link EncodedOperation#isWellFormed}).
     *
     * @throws IllegalStateException if the body does not match the operation's type
     */
    public static TopicOperation decode(long operation) {
        Bytes name = Bytes.of(
                RawMemory.toArray(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation)));
        OperationBodyReader body = new OperationBodyReader().wrap(operation);
        TopicOperation decoded = decode(EncodedOperation.type(operation), name, body);
        if (body.hasMore()) {
            throw new IllegalStateException("a body is longer than its operation");
        }
        return decoded;
    }

    private static TopicOperation decode(byte type, Bytes name, OperationBodyReader body) {
        return switch (type) {
            case OperationType.TOPIC_CREATE -> new TopicOperation.CreateTopic(name, body.getInt());
            case OperationType.TOPIC_GROW -> new TopicOperation.GrowTopic(name, body.getInt());
            case OperationType.TOPIC_GROUP_GROW -> new TopicOperation.GrowGroup(name, body.getInt());
            case OperationType.TOPIC_DELETE -> new TopicOperation.DeleteTopic(name);
            // Fields: source type, source name, partition count, assignment strategy, session timeout.
            case OperationType.TOPIC_GROUP_CREATE ->
                new TopicOperation.CreateGroup(
                        name,
                        Source.of(body.getByte()),
                        readBytes(body),
                        body.getInt(),
                        Strategy.of(body.getByte()),
                        body.getLong());
            case OperationType.TOPIC_GROUP_DELETE -> new TopicOperation.DeleteGroup(name);
            // Fields: member, session timeout and the optional generation.
            case OperationType.TOPIC_GROUP_JOIN ->
                new TopicOperation.Join(
                        name,
                        readBytes(body),
                        body.getLong(),
                        body.hasMore() ? body.getLong() : TopicOperation.Join.UNSPECIFIED);
            case OperationType.TOPIC_GROUP_LEAVE -> new TopicOperation.Leave(name, readBytes(body));
            case OperationType.TOPIC_GROUP_HEARTBEAT -> new TopicOperation.Heartbeat(name, readBytes(body));
            // Fields: member, generation, offsets.
            case OperationType.TOPIC_GROUP_COMMIT ->
                new TopicOperation.Commit(name, readBytes(body), body.getLong(), readOffsets(body));
            case OperationType.TOPIC_GROUP_RESET -> new TopicOperation.ResetOffsets(name, readOffsets(body));
            case OperationType.TOPIC_RESUME_SESSIONS -> new TopicOperation.ResumeSessions();
            default -> throw new IllegalStateException("unknown topic operation type " + type);
        };
    }

    private static Bytes readBytes(OperationBodyReader body) {
        return Bytes.of(body.getByteArray());
    }

    private static long writeOffsetsAndEnd(OperationWriter writer, List<PartitionOffset> offsets) {
        writer.putInt(offsets.size());
        offsets.forEach(offset -> writer.putInt(offset.partition()).putLong(offset.offset()));
        return writer.end();
    }

    private static List<PartitionOffset> readOffsets(OperationBodyReader body) {
        int count = body.getInt();
        List<PartitionOffset> offsets = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            offsets.add(new PartitionOffset(body.getInt(), body.getLong()));
        }
        return List.copyOf(offsets);
    }
}
