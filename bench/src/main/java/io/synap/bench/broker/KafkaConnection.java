package io.synap.bench.broker;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BufferedConnection;
import io.synap.bench.system.MeasurementException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/**
 * A connection to the only partition of a topic, in Kafka's protocol. It uses versions of the requests that have no
 * tagged fields, and record batches of format 2 without compression. Confined to one thread.
 */
final class KafkaConnection implements Closeable {
    /** The API key and version of each request type. */
    private enum Api {
        PRODUCE(0, 3),
        FETCH(1, 4),
        LIST_OFFSETS(2, 1),
        CREATE_TOPICS(19, 2);

        private final short key;
        private final short version;

        Api(int key, int version) {
            this.key = (short) key;
            this.version = (short) version;
        }
    }

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** The length that encodes a null string or key. It also stands for an absent producer epoch. */
    private static final short NULL = -1;

    private static final short ACKS_ALL = -1;
    private static final int CONSUMER_REPLICA_ID = -1;

    /** The ListOffsets timestamp that requests the log end offset. */
    private static final long LATEST = -1;

    /** This and the next constant are Kafka error codes, which occur while a topic is being created. */
    private static final short UNKNOWN_PARTITION = 3;

    private static final short NOT_LEADER = 6;

    // Byte offsets in a record batch header.
    private static final int LENGTH_AT = 8;
    private static final int LOG_OVERHEAD_BYTES = 12;
    private static final int CHECKSUM_AT = 17;
    private static final int CHECKSUM_RANGE_START = 21;
    private static final int COUNT_AT = 57;
    private static final int BATCH_HEAD_BYTES = 61;
    /**
     * The size of a record without its offset delta: attributes, timestamp delta, null key, length-prefixed value and
     * header count.
     */
    private static final int RECORD_BYTES = 3 + 2 + BenchmarkPayload.BYTES + 1;
    /** The maximum record size, including the length prefix and the largest offset delta. */
    private static final int RECORD_BYTES_MAX = 2 + RECORD_BYTES + 2;

    private final BufferedConnection connection;
    private final byte[] topic;
    private final byte[] payload = BenchmarkPayload.copy();
    private final CRC32C checksum = new CRC32C();

    /** The offset of the next record to fetch. */
    private long nextFetchOffset;

    KafkaConnection(int port, String topic) throws IOException {
        this.connection = new BufferedConnection(port);
        this.topic = BenchRespClient.ascii(topic);
    }

    /** Creates the topic with one partition and one replica, and waits until the broker leads it. */
    void create() throws IOException {
        // No replica assignments, no topic configs, and validate_only is false.
        putTopic(beginRequest(Api.CREATE_TOPICS))
                .putInt(1)
                .putShort((short) 1)
                .putInt(0)
                .putInt(0);
        connection.out().putInt((int) TIMEOUT.toMillis()).put((byte) 0);
        ByteBuffer reply = call();
        // Skips the throttle time, the topic count and the topic name.
        BufferedConnection.skip(reply, 2 * Integer.BYTES + Short.BYTES + topic.length);
        requireSuccess(reply.getShort(), Api.CREATE_TOPICS);
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        short error = requestEndOffset().getShort();
        while ((error == UNKNOWN_PARTITION || error == NOT_LEADER) && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(RETRY_NANOS);
            error = requestEndOffset().getShort();
        }
        requireSuccess(error, Api.LIST_OFFSETS);
    }

    /** The offset that the next record gets. */
    long endOffset() throws IOException {
        ByteBuffer reply = requestEndOffset();
        requireSuccess(reply.getShort(), Api.LIST_OFFSETS);
        // Skips the timestamp.
        BufferedConnection.skip(reply, Long.BYTES);
        return reply.getLong();
    }

    private ByteBuffer requestEndOffset() throws IOException {
        putTopicPartition(beginRequest(Api.LIST_OFFSETS).putInt(CONSUMER_REPLICA_ID))
                .putLong(LATEST);
        return skipPartitionHeader(call());
    }

    /** Appends one batch, and waits for its acknowledgement. */
    void produce(int count) throws IOException {
        produce(count, () -> payload);
    }

    /**
     * Appends one batch of supplied values, and waits for its acknowledgement.
     *
     * @param values supplies values of 64 to 8,191 bytes
     */
    void produce(int count, Supplier<byte[]> values) throws IOException {
        ByteBuffer out =
                beginRequest(Api.PRODUCE).putShort(NULL).putShort(ACKS_ALL).putInt((int) TIMEOUT.toMillis());
        int start = putTopicPartition(out).putInt(0).position();
        long now = System.currentTimeMillis();
        // The base offset, the length, the leader's epoch, the format, the checksum, the attributes.
        out.putLong(0).putInt(0).putInt(-1).put((byte) 2).putInt(0).putShort((short) 0);
        // The last offset delta, the first and the last time; no producer id, epoch and sequence.
        out.putInt(count - 1)
                .putLong(now)
                .putLong(now)
                .putLong(-1)
                .putShort(NULL)
                .putInt(-1)
                .putInt(count);
        for (int i = 0; i < count; i++) {
            byte[] value = values.get();
            // The record length. The offset delta i is a zigzag varint, which takes one byte below 64 and two bytes
            // from there on.
            putVarint(out, RECORD_BYTES - BenchmarkPayload.BYTES + value.length + (i < 64 ? 1 : 2));
            // Writes the attributes, timestamp delta, offset delta, null key, value and header count.
            out.put((byte) 0).put((byte) 0);
            putVarint(out, i);
            putVarint(out, NULL);
            putVarint(out, value.length);
            out.put(value).put((byte) 0);
        }
        int length = out.position() - start;
        checksum.reset();
        checksum.update(out.slice(start + CHECKSUM_RANGE_START, length - CHECKSUM_RANGE_START));
        // Fills in the placeholders for the lengths and the checksum.
        out.putInt(start - Integer.BYTES, length).putInt(start + LENGTH_AT, length - LOG_OVERHEAD_BYTES);
        out.putInt(start + CHECKSUM_AT, (int) checksum.getValue());
        requireSuccess(skipPartitionHeader(call()).getShort(), Api.PRODUCE);
    }

    /**
     * Fetches the next records, and wraps to offset 0 at the end of the log. The broker returns whole batches: up to
     * about {@code count} records, but at least one batch.
     */
    int fetch(int count) throws IOException {
        int bytesMax = BATCH_HEAD_BYTES + count * RECORD_BYTES_MAX;
        // No wait, no minimum, and the isolation level "read uncommitted".
        ByteBuffer out = beginRequest(Api.FETCH)
                .putInt(CONSUMER_REPLICA_ID)
                .putInt(0)
                .putInt(0)
                .putInt(bytesMax)
                .put((byte) 0);
        putTopicPartition(out).putLong(nextFetchOffset).putInt(bytesMax);
        ByteBuffer reply = call();
        // Skips the throttle time.
        BufferedConnection.skip(reply, Integer.BYTES);
        requireSuccess(skipPartitionHeader(reply).getShort(), Api.FETCH);
        long highWatermark = reply.getLong();
        // Skips the last stable offset, the empty list of aborted transactions, and the size of the record set.
        BufferedConnection.skip(reply, Long.BYTES + 2 * Integer.BYTES);
        int recordCount = 0;
        // The last batch may be cut off.
        while (reply.remaining() >= BATCH_HEAD_BYTES
                && reply.remaining() >= LOG_OVERHEAD_BYTES + reply.getInt(reply.position() + LENGTH_AT)) {
            recordCount += readBatch(reply);
        }
        nextFetchOffset = nextFetchOffset < highWatermark ? nextFetchOffset : 0;
        return recordCount;
    }

    /** Verifies the values of one record batch, advances the fetch offset, and returns the record count. */
    private int readBatch(ByteBuffer in) {
        if (in.getLong(in.position()) != nextFetchOffset) {
            throw new MeasurementException(
                    "Kafka returned offset " + in.getLong(in.position()) + " for " + nextFetchOffset);
        }
        int count = in.getInt(in.position() + COUNT_AT);
        BufferedConnection.skip(in, BATCH_HEAD_BYTES);
        for (int i = 0; i < count; i++) {
            int recordEnd = readVarint(in) + in.position();
            // Skips the record attributes.
            BufferedConnection.skip(in, 1);
            // Skips the timestamp delta, the offset delta and the length of the null key.
            for (int field = 0; field < 3; field++) {
                var _ = readVarint(in);
            }
            int length = readVarint(in);
            BenchmarkPayload.verify(in.array(), in.arrayOffset() + in.position(), length);
            in.position(recordEnd);
        }
        nextFetchOffset += count;
        return count;
    }

    /** Writes the request header: length, API key and version, correlation id and a null client id. */
    private ByteBuffer beginRequest(Api api) {
        return connection
                .out()
                .putInt(0)
                .putShort(api.key)
                .putShort(api.version)
                .putInt(0)
                .putShort(NULL);
    }

    /** Starts an array of one topic. */
    private ByteBuffer putTopic(ByteBuffer out) {
        return out.putInt(1).putShort((short) topic.length).put(topic);
    }

    /** Writes the topic and a partition array that contains only partition 0. */
    private ByteBuffer putTopicPartition(ByteBuffer out) {
        return putTopic(out).putInt(1).putInt(0);
    }

    /** Skips the topic and partition fields (see {@link #putTopicPartition}) that a reply echoes. */
    private ByteBuffer skipPartitionHeader(ByteBuffer reply) {
        BufferedConnection.skip(reply, 3 * Integer.BYTES + Short.BYTES + topic.length);
        return reply;
    }

    /** Sends the request, and returns the reply after its correlation id. */
    private ByteBuffer call() throws IOException {
        connection.out().putInt(0, connection.out().position() - Integer.BYTES);
        connection.send();
        int length = connection.ensureReadable(Integer.BYTES).getInt();
        ByteBuffer in = connection.ensureReadable(length);
        ByteBuffer reply = in.slice(in.position(), length).position(Integer.BYTES);
        BufferedConnection.skip(in, length);
        return reply;
    }

    private static void requireSuccess(short error, Api api) {
        if (error != 0) {
            throw new MeasurementException("Kafka answered " + api + " with error code " + error);
        }
    }

    /** Writes a zigzag-encoded variable-length integer. */
    private static void putVarint(ByteBuffer out, int value) {
        int rest = (value << 1) ^ (value >> 31);
        for (; rest >= 0x80; rest >>>= 7) {
            out.put((byte) (rest | 0x80));
        }
        out.put((byte) rest);
    }

    private static int readVarint(ByteBuffer in) {
        int value = 0;
        byte currentByte = -1;
        for (int shift = 0; currentByte < 0; shift += 7) {
            currentByte = in.get();
            value |= (currentByte & 0x7f) << shift;
        }
        return (value >>> 1) ^ -(value & 1);
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
