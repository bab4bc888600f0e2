package io.synap.server.cluster.grid;

import io.synap.replication.replica.ReplicationSecret;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;

/** Encodes directory entries and messages, with an HMAC whose key derives from the cluster's name and secret. Thread-safe. */
final class GridSigner {
    /**
     * A directory entry.
     *
     * @param incarnation a random number that identifies one start of the node
     */
    record Entry(long incarnation, GridNode node) {}

    /**
     * A message on the bus.
     *
     * @param sequence numbers the messages of an incarnation, so that replays are detected
     */
    @SuppressWarnings("ArrayRecordComponent") // It is never compared.
    record Message(long incarnation, long sequence, String topic, byte[] body) {}

    private static final int TOPIC_BYTES_MAX = Byte.MAX_VALUE;
    private static final int MAC_BYTES = 32;
    private static final int SIGNED_BYTES_MAX =
            2 * Long.BYTES + 1 + TOPIC_BYTES_MAX + ClusterGrid.BODY_BYTES_MAX + MAC_BYTES;
    private static final String ENTRY = "grid entry 1";
    private static final String MESSAGE = "grid message 1";

    private final ReplicationSecret secret;
    private final byte[] cluster;

    GridSigner(String cluster, ReplicationSecret secret) {
        this.secret = secret;
        this.cluster = (cluster + '\n').getBytes(StandardCharsets.UTF_8);
    }

    String encode(Entry entry) {
        GridNode node = entry.node();
        String text = String.join(" ", Long.toString(entry.incarnation()), node.name(), node.group(), node.address());
        return Base64.getEncoder().encodeToString(sign(ENTRY, text.getBytes(StandardCharsets.UTF_8)));
    }

    /** Decodes a directory entry, or returns empty if its signature is invalid. */
    Optional<Entry> decodeEntry(String encoded) {
        try {
            return verify(ENTRY, Base64.getDecoder().decode(encoded))
                    .map(bytes -> new String(bytes, StandardCharsets.UTF_8).split(" ", -1))
                    .map(parts -> new Entry(Long.parseLong(parts[0]), new GridNode(parts[1], parts[2], parts[3])));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    byte[] encode(Message message) {
        byte[] topic = message.topic().getBytes(StandardCharsets.UTF_8);
        if (topic.length > TOPIC_BYTES_MAX || message.body().length > ClusterGrid.BODY_BYTES_MAX) {
            throw new IllegalArgumentException("the message on " + message.topic() + " is too large for the grid");
        }
        return sign(
                MESSAGE,
                ByteBuffer.allocate(2 * Long.BYTES + 1 + topic.length + message.body().length)
                        .putLong(message.incarnation())
                        .putLong(message.sequence())
                        .put((byte) topic.length)
                        .put(topic)
                        .put(message.body())
                        .array());
    }

    /** Decodes a message, or returns empty if its signature is invalid. */
    Optional<Message> decodeMessage(byte[] encoded) {
        return verify(MESSAGE, encoded).map(ByteBuffer::wrap).map(bytes -> {
            long incarnation = bytes.getLong();
            long sequence = bytes.getLong();
            byte[] topic = new byte[bytes.get()];
            byte[] body = new byte[bytes.get(topic).remaining()];
            bytes.get(body);
            return new Message(incarnation, sequence, new String(topic, StandardCharsets.UTF_8), body);
        });
    }

    private byte[] sign(String kind, byte[] content) {
        return ByteBuffer.allocate(content.length + MAC_BYTES)
                .put(content)
                .put(secret.proof(kind, cluster, content))
                .array();
    }

    private Optional<byte[]> verify(String kind, byte[] signed) {
        if (signed.length < MAC_BYTES || signed.length > SIGNED_BYTES_MAX) {
            return Optional.empty();
        }
        byte[] content = Arrays.copyOf(signed, signed.length - MAC_BYTES);
        return MessageDigest.isEqual(signed, sign(kind, content)) ? Optional.of(content) : Optional.empty();
    }
}
