package io.synap.bench.broker;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BenchRespRequest;
import java.io.IOException;

/** Sends the same encoded request repeatedly and reads its replies. Confined to one thread. */
final class RespBenchPublisher implements BenchPublisher {
    /** Writes the commands that publish this many messages; returns the number of their replies. */
    @FunctionalInterface
    interface Encoder {
        int encode(BenchRespRequest request, int count);
    }

    private final BenchRespClient connection;
    private final Encoder encoder;
    private final BenchRespRequest prepared = new BenchRespRequest();
    private int preparedCount;
    private int replies;

    RespBenchPublisher(BenchRespClient connection, Encoder encoder) {
        this.connection = connection;
        this.encoder = encoder;
    }

    @Override
    public void publish(int count) throws IOException {
        if (preparedCount != count) {
            prepared.clear();
            replies = encoder.encode(prepared, count);
            preparedCount = count;
        }
        connection.send(prepared);
        for (int i = 0; i < replies; i++) {
            connection.skipReply();
        }
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
