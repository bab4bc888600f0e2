package io.synap.bench.broker;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BufferedConnection;
import io.synap.bench.load.LoadRequestEncoder;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** The text protocol of memcached: pipelines of {@code set}, and one {@code get} for many keys. Confined to one thread. */
final class MemcachedConnection extends KvBenchConnection {
    private static final String ITEMS = "STAT curr_items ";
    private static final byte[] SET = BenchRespClient.ascii("set ");
    private static final byte[] SET_END = BenchRespClient.ascii(" 0 0 " + LoadRequestEncoder.VALUE_BYTES + "\r\n");
    private static final byte[] STORED = BenchRespClient.ascii("STORED\r\n");
    private static final byte[] GET = BenchRespClient.ascii("get");
    private static final byte[] VALUE = BenchRespClient.ascii("VALUE ");
    private static final byte[] VALUE_END = BenchRespClient.ascii(" 0 " + LoadRequestEncoder.VALUE_BYTES + "\r\n");
    private static final byte[] END = BenchRespClient.ascii("END\r\n");
    private static final byte[] LINE_END = BenchRespClient.ascii("\r\n");

    private final BufferedConnection connection;

    MemcachedConnection(int port) throws IOException {
        connection = new BufferedConnection(port);
    }

    @Override
    public void set(long[] keys, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            connection.out().put(SET).put(requests.keyBytes(keys[i])).put(SET_END);
            connection.out().put(requests.valueBytes(keys[i])).put(LINE_END);
        }
        connection.send();
        for (int i = 0; i < count; i++) {
            expect(STORED);
        }
    }

    @Override
    public void get(long[] keys, int count) throws IOException {
        connection.out().put(GET);
        for (int i = 0; i < count; i++) {
            connection.out().put((byte) ' ').put(requests.keyBytes(keys[i]));
        }
        connection.out().put(LINE_END);
        connection.send();
        for (int i = 0; i < count; i++) {
            // The reply leaves out a missing key.
            boolean found = tryConsume(VALUE) && tryConsume(requests.keyBytes(keys[i])) && tryConsume(VALUE_END);
            int length = found ? LoadRequestEncoder.VALUE_BYTES : -1;
            requireValue(keys[i], connection.bytes(), found ? connection.take(length) : 0, length);
            expect(LINE_END);
        }
        expect(END);
    }

    @Override
    public long size() throws IOException {
        connection.out().put(BenchRespClient.ascii("stats\r\n"));
        connection.send();
        long items = -1;
        for (String line = connection.readLine(); line.startsWith("STAT "); line = connection.readLine()) {
            if (line.startsWith(ITEMS)) {
                items = Long.parseLong(line.substring(ITEMS.length()));
            }
        }
        return items;
    }

    private void expect(byte[] text) throws IOException {
        if (!tryConsume(text)) {
            throw new MeasurementException("memcached answered " + connection.readLine());
        }
    }

    /** Reads the text if it comes next. The first byte is compared alone, because another reply may be shorter. */
    private boolean tryConsume(byte[] text) throws IOException {
        ByteBuffer in = connection.ensureReadable(1);
        if (in.get(in.position()) != text[0]) {
            return false;
        }
        in = connection.ensureReadable(text.length);
        int from = in.arrayOffset() + in.position();
        if (!Arrays.equals(in.array(), from, from + text.length, text, 0, text.length)) {
            return false;
        }
        BufferedConnection.skip(in, text.length);
        return true;
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
