package io.synap.bench.broker;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BufferedConnection;
import io.synap.bench.load.LoadRequestEncoder;
import io.synap.bench.system.MeasurementException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Sends sequential gRPC calls to etcd, with a minimal HTTP/2 (RFC 9113) client. A library for gRPC would take its CPU
 * time from etcd's cores, while Synap is measured with a plain socket. Confined to one thread.
 */
final class EtcdConnection extends KvBenchConnection implements TransactionBenchClient.Connection {
    private static final byte[] PREFACE = BenchRespClient.ascii("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    private static final byte[] PUT_HEADERS = headers("Put");
    private static final byte[] RANGE_HEADERS = headers("Range");
    private static final byte[] TXN_HEADERS = headers("Txn");

    // HTTP/2 frame types and flags.
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RST_STREAM = 3;
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int GO_AWAY = 7;
    private static final int WINDOW_UPDATE = 8;
    private static final int END_STREAM = 1;
    private static final int ACK = 1;
    private static final int END_HEADERS = 4;

    /** The flow-control window. It covers all responses of a run, so one WINDOW_UPDATE is enough. */
    private static final int WINDOW_BYTES = 1 << 30;

    /** A gRPC message begins with a flag and its length. */
    private static final int PREFIX_BYTES = 5;

    /** The HTTP/2 stream id of the last call. A client uses odd ids: 1, 3, 5 and so on. */
    private int lastStreamId = -1;

    private final BufferedConnection connection;

    EtcdConnection(int port) throws IOException {
        connection = new BufferedConnection(port);
        connection.out().put(PREFACE);
        writeFrame(SETTINGS, 0, 0, new byte[0]);
        writeFrame(
                WINDOW_UPDATE, 0, 0, ByteBuffer.allocate(4).putInt(WINDOW_BYTES).array());
    }

    /**
     * Writes the keys with the first {@code count} ids, with one blocking Put call each. The inherited {@code requests}
     * encoder derives the key and the value from an id.
     */
    @Override
    public void set(long[] keys, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            var _ = call(PUT_HEADERS, putRequest(keys[i]));
        }
    }

    private byte[] putRequest(long key) {
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        // In a PutRequest, field 1 is the key and field 2 the value.
        request.writeBytes(field(1, requests.keyBytes(key)));
        request.writeBytes(field(2, requests.valueBytes(key)));
        return request.toByteArray();
    }

    @Override
    public void setAllIfFirstIsAbsent(long firstKey, int count) throws IOException {
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        // Field 1 of a TxnRequest is a Compare, whose field 3 is the key. Its defaults require the version 0.
        request.writeBytes(field(1, field(3, requests.keyBytes(firstKey))));
        for (long key = firstKey; key < firstKey + count; key++) {
            // Field 2 is a RequestOp that runs on success, whose field 2 is a PutRequest.
            request.writeBytes(field(2, field(2, putRequest(key))));
        }
        ByteBuffer response = call(TXN_HEADERS, request.toByteArray());
        // The "succeeded" field (2) follows the "header" field (tag, length, content), unless it is false.
        int afterHeader = PREFIX_BYTES + 2 + response.get(PREFIX_BYTES + 1);
        if (afterHeader == response.limit() || response.get(afterHeader) != 2 << 3) {
            throw new MeasurementException("the condition of a transaction has failed");
        }
    }

    /** Encodes a Protobuf field. Its tag is (field number &lt;&lt; 3 | wire type), and type 2 is length-delimited. */
    private static byte[] field(int number, byte[] content) {
        ByteArrayOutputStream field = new ByteArrayOutputStream();
        field.write(number << 3 | 2);
        writeLengthPrefixed(field, content);
        return field.toByteArray();
    }

    /** Reads each key with one Range call, which is linearizable by default. */
    @Override
    public void get(long[] keys, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            ByteBuffer response = call(RANGE_HEADERS, field(1, requests.keyBytes(keys[i])));
            // The response ends with the value of the only key, and the two bytes of the "count" field.
            int valueStart = response.limit() - 2 - LoadRequestEncoder.VALUE_BYTES;
            byte[] value = new byte[LoadRequestEncoder.VALUE_BYTES];
            if (valueStart >= 0) {
                response.get(valueStart, value);
            }
            requireValue(keys[i], value, 0, valueStart < 0 ? -1 : value.length);
        }
    }

    @Override
    public long size() throws IOException {
        // A RangeRequest: key (field 1) and range_end (field 2) are "\0", which selects all keys, and count_only (field
        // 9) is true.
        ByteBuffer response = call(RANGE_HEADERS, new byte[] {1 << 3 | 2, 1, 0, 2 << 3 | 2, 1, 0, 9 << 3, 1});
        // The RangeResponse starts with its "header" field (tag, length, content). The "count" field (tag, varint)
        // follows, unless the count is 0.
        int headerLength = response.get(PREFIX_BYTES + 1);
        long count = 0;
        for (int at = PREFIX_BYTES + 2 + headerLength + 1, shift = 0; at < response.limit(); at++, shift += 7) {
            count |= (long) (response.get(at) & 0x7f) << shift;
        }
        return count;
    }

    /** Makes a unary gRPC call, and returns the response message including its prefix. */
    private ByteBuffer call(byte[] headers, byte[] message) throws IOException {
        lastStreamId += 2;
        writeFrame(HEADERS, END_HEADERS, lastStreamId, headers);
        ByteBuffer data = ByteBuffer.allocate(PREFIX_BYTES + message.length);
        writeFrame(
                DATA,
                END_STREAM,
                lastStreamId,
                data.put((byte) 0).putInt(message.length).put(message).array());
        connection.send();
        ByteArrayOutputStream response = new ByteArrayOutputStream();
        boolean ended = false;
        while (!ended) {
            ended = readFrame(response);
        }
        if (response.size() == 0) {
            // A call that fails has only headers.
            throw new MeasurementException("etcd has answered with an error");
        }
        return ByteBuffer.wrap(response.toByteArray());
    }

    /**
     * Reads one HTTP/2 frame and appends its data to the response. Returns true after the trailers, which end the call.
     */
    private boolean readFrame(ByteArrayOutputStream response) throws IOException {
        int lengthAndType = connection.ensureReadable(Integer.BYTES).getInt();
        int type = lengthAndType & 0xff;
        int flags = connection.ensureReadable(1).get();
        // Skips the stream id, because only one call is in flight.
        connection.take(Integer.BYTES);
        byte[] payload = new byte[lengthAndType >>> 8];
        connection.ensureReadable(payload.length).get(payload);
        if (type == RST_STREAM || type == GO_AWAY) {
            throw new MeasurementException("etcd has ended a call without an answer");
        } else if (type == DATA) {
            response.writeBytes(payload);
        } else if ((type == SETTINGS || type == PING) && (flags & ACK) == 0) {
            // The ack is flushed with the next call.
            writeFrame(type, ACK, 0, type == PING ? payload : new byte[0]);
        }
        return type == HEADERS && (flags & END_STREAM) != 0;
    }

    private void writeFrame(int type, int flags, int streamId, byte[] payload) {
        connection
                .out()
                .putInt(payload.length << 8 | type)
                .put((byte) flags)
                .putInt(streamId)
                .put(payload);
    }

    /** Encodes the request headers as HPACK literal fields without indexing (RFC 7541, section 6.2.2). */
    private static byte[] headers(String method) {
        String[][] fields = {
            {":method", "POST"},
            {":scheme", "http"},
            {":path", "/etcdserverpb.KV/" + method},
            {":authority", "localhost"},
            {"content-type", "application/grpc"},
            {"te", "trailers"}
        };
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        for (String[] field : fields) {
            block.write(0);
            writeLengthPrefixed(block, BenchRespClient.ascii(field[0]));
            writeLengthPrefixed(block, BenchRespClient.ascii(field[1]));
        }
        return block.toByteArray();
    }

    /** Writes a one-byte length and the bytes. This is valid in both Protobuf and HPACK for lengths below 127. */
    private static void writeLengthPrefixed(ByteArrayOutputStream to, byte[] bytes) {
        to.write(bytes.length);
        to.writeBytes(bytes);
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
