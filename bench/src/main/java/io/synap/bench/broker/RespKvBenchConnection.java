package io.synap.bench.broker;

import io.synap.bench.load.BenchRespClient;
import java.io.IOException;

/** Pipelines of SET and GET. Confined to one thread. */
final class RespKvBenchConnection extends KvBenchConnection {
    private static final byte[] SET = BenchRespClient.ascii("SET");
    private static final byte[] GET = BenchRespClient.ascii("GET");

    private final BenchRespClient connection;

    RespKvBenchConnection(int port) throws IOException {
        connection = new BenchRespClient(port);
    }

    @Override
    public void set(long[] keys, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            connection
                    .request()
                    .begin(3)
                    .argument(SET)
                    .argument(requests.keyBytes(keys[i]))
                    .argument(requests.valueBytes(keys[i]));
        }
        connection.send();
        for (int i = 0; i < count; i++) {
            connection.skipReply();
        }
    }

    @Override
    public void get(long[] keys, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            connection.request().begin(2).argument(GET).argument(requests.keyBytes(keys[i]));
        }
        connection.send();
        for (int i = 0; i < count; i++) {
            int length = connection.readBulkInPlace();
            requireValue(keys[i], connection.bytes(), connection.bulkStart(), length);
        }
    }

    @Override
    public long size() throws IOException {
        return connection.number("DBSIZE");
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
