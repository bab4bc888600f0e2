package io.synap.bench.broker;

import io.synap.bench.load.BenchRespClient;
import java.io.IOException;

/** Pipelines of SET and GET. Confined to one thread. */
final class RespKvBenchConnection extends KvBenchConnection {
    private static final byte[] SET = BenchRespClient.ascii("SET");
    private static final byte[] GET = BenchRespClient.ascii("GET");

    private final BenchRespClient link;

    RespKvBenchConnection(int port) throws IOException {
        link = new BenchRespClient(port);
    }

    @Override
    public void set(long[] keys, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            link.request().begin(3).word(SET).word(requests.keyBytes(keys[i])).word(requests.valueBytes(keys[i]));
        }
        link.send();
        for (int i = 0; i < count; i++) {
            link.skip();
        }
    }

    @Override
    public void get(long[] keys, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            link.request().begin(2).word(GET).word(requests.keyBytes(keys[i]));
        }
        link.send();
        for (int i = 0; i < count; i++) {
            int length = link.bulk();
            requireValue(keys[i], link.bytes(), link.bulkStart(), length);
        }
    }

    @Override
    public long size() throws IOException {
        return link.number("DBSIZE");
    }

    @Override
    public void close() throws IOException {
        link.close();
    }
}
