package io.synap.bench.broker;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BufferedConnection;
import io.synap.bench.load.LoopbackSockets;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A connection to one member, in version 2 of Hazelcast's Open Binary Client Protocol. A message is a sequence of
 * frames; each begins with its length and its flags. Confined to one thread.
 */
final class HazelcastMemberConnection implements AutoCloseable {
    /** The frame flag that marks the last frame of a message. */
    static final int LAST_FRAME_FLAG = 1 << 13;

    static final int NO_PARTITION = -1;

    private static final int UNFRAGMENTED = 3 << 14;
    private static final int BEGIN_STRUCTURE = 1 << 12;
    private static final int END_STRUCTURE = 1 << 11;
    private static final int NULL_FRAME_FLAG = 1 << 10;
    private static final int FRAME_HEADER_BYTES = 6;

    /** The size of a request header: message type, correlation id and partition. */
    private static final int REQUEST_HEADER_BYTES = 16;

    /** The size of a reply header: message type, correlation id and backup count. */
    private static final int REPLY_HEADER_BYTES = 13;

    private static final int ERROR_MESSAGE_TYPE = 0;
    private static final int AUTHENTICATE = 0x000100;

    /** The size of an encoded UUID: a null flag and 16 bytes. */
    private static final int UUID_BYTES = 17;

    /** The byte offset of the partition count in the fixed-size fields of the reply to AUTHENTICATE. */
    private static final int PARTITION_COUNT_AT = 19;

    // Field indexes in the reply to AUTHENTICATE.
    private static final int MEMBERS_FIELD = 4;
    private static final int PARTITION_LISTS_FIELD = 5;
    private static final int OWNER_UUIDS_FIELD = 6;

    /** A frame, or the frames between one that opens a structure and one that closes it. */
    private record Field(ByteBuffer bytes, List<Field> fields) {}

    private final BufferedConnection connection;

    /** The flags of the frame that was read last. */
    private int flags;

    private int correlationId;

    HazelcastMemberConnection(int port) throws IOException {
        connection = new BufferedConnection(LoopbackSockets.socket(port), ByteOrder.LITTLE_ENDIAN);
    }

    /** Logs in, and returns the port of each partition's owner; 0 for a partition that has none yet. */
    int[] authenticate(UUID client) throws IOException {
        // The connection preamble, which selects client protocol 2.
        connection.out().put(BenchRespClient.ascii("CP2"));
        // A UUID that is not null, version 1 of serialization, routing to all members, no routing to CP leaders.
        beginRequest(AUTHENTICATE, 0, NO_PARTITION, UUID_BYTES + 3)
                .put((byte) 0)
                .putLong(client.getMostSignificantBits())
                .putLong(client.getLeastSignificantBits())
                .put(new byte[] {1, 1, 0});
        // The variable-size fields: cluster name, null user name, null password, client type, client version, client
        // name and an empty list of labels.
        writeString("dev");
        beginFrame(0, NULL_FRAME_FLAG);
        beginFrame(0, NULL_FRAME_FLAG);
        writeString("JVM");
        writeString("5.7.0");
        writeString("synap-bench");
        beginFrame(0, BEGIN_STRUCTURE);
        beginFrame(0, END_STRUCTURE | LAST_FRAME_FLAG);
        send();
        ByteBuffer fixed = readBytes(readReplyHeader());
        if (fixed.get(0) != 0) {
            throw new MeasurementException("Hazelcast refused the client with status " + fixed.get(0));
        }
        return parseOwnerPorts(fixed.getInt(PARTITION_COUNT_AT), fields());
    }

    /**
     * Returns the owner's port for each partition. The reply lists the members (UUID, then address), and has two
     * parallel lists: the owners' UUIDs, and the partition ids of each owner.
     */
    private static int[] parseOwnerPorts(int partitionCount, List<Field> reply) {
        Map<ByteBuffer, Integer> ports = new HashMap<>();
        for (Field member : reply.get(MEMBERS_FIELD).fields()) {
            Field address = member.fields().get(1);
            ports.put(
                    member.fields().getFirst().bytes().slice(0, UUID_BYTES),
                    address.fields().getFirst().bytes().getInt(0));
        }
        int[] owners = new int[partitionCount];
        List<Field> lists = reply.get(PARTITION_LISTS_FIELD).fields();
        for (int i = 0; i < lists.size(); i++) {
            int port = ports.getOrDefault(reply.get(OWNER_UUIDS_FIELD).bytes().slice(i * UUID_BYTES, UUID_BYTES), 0);
            for (ByteBuffer partitions = lists.get(i).bytes(); partitions.hasRemaining(); ) {
                owners[partitions.getInt()] = port;
            }
        }
        return owners;
    }

    /** Starts a request; the caller writes its fields of fixed size. */
    ByteBuffer beginRequest(int type, int correlationId, int partition, int fixedBytes) {
        return beginFrame(REQUEST_HEADER_BYTES + fixedBytes, UNFRAGMENTED)
                .putInt(type)
                .putLong(correlationId)
                .putInt(partition);
    }

    /** Starts a frame; the caller writes its content. */
    ByteBuffer beginFrame(int length, int flags) {
        return connection.out().putInt(FRAME_HEADER_BYTES + length).putShort((short) flags);
    }

    private void writeString(String value) {
        beginFrame(value.length(), 0).put(BenchRespClient.ascii(value));
    }

    void send() throws IOException {
        connection.send();
    }

    /** Reads the first frame of the next reply, and returns the length of its fields, which {@link #take} reads. */
    int readReplyHeader() throws IOException {
        int length = readFrameHeader();
        ByteBuffer in = take(REPLY_HEADER_BYTES);
        int type = in.getInt();
        correlationId = (int) in.getLong();
        BufferedConnection.skip(in, 1);
        if (type == ERROR_MESSAGE_TYPE) {
            connection.take(length - REPLY_HEADER_BYTES);
            // Reports the first cause in the list. Its fields are error code, class name and message.
            List<Field> cause = fields().getFirst().fields().getFirst().fields();
            throw new MeasurementException("Hazelcast answered %s: %s"
                    .formatted(
                            StandardCharsets.UTF_8.decode(cause.get(1).bytes()),
                            StandardCharsets.UTF_8.decode(cause.get(2).bytes())));
        }
        return length - REPLY_HEADER_BYTES;
    }

    /** The correlation id of the last reply. Replies can arrive out of order. */
    int correlationId() {
        return correlationId;
    }

    /** Reads the head of the next frame, and returns the length of its content; 0 for null. */
    int readFrameHeader() throws IOException {
        ByteBuffer in = connection.ensureReadable(FRAME_HEADER_BYTES);
        int length = in.getInt() - FRAME_HEADER_BYTES;
        flags = in.getShort();
        return length;
    }

    /** A buffer with this many bytes of the frame; the caller must read all of them. */
    ByteBuffer take(int length) throws IOException {
        return connection.ensureReadable(length);
    }

    private ByteBuffer readBytes(int length) throws IOException {
        byte[] bytes = new byte[length];
        take(length).get(bytes);
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Reads to the end of the structure, or of the message. */
    private List<Field> fields() throws IOException {
        List<Field> fields = new ArrayList<>();
        while ((flags & LAST_FRAME_FLAG) == 0) {
            ByteBuffer bytes = readBytes(readFrameHeader());
            if ((flags & END_STRUCTURE) != 0) {
                break;
            }
            fields.add(new Field(bytes, (flags & BEGIN_STRUCTURE) != 0 ? fields() : List.of()));
        }
        return fields;
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
