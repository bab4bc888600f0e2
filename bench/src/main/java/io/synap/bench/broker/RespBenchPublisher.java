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

    private final BenchRespClient link;
    private final Encoder encoder;
    private final BenchRespRequest prepared = new BenchRespRequest();
    private int preparedCount;
    private int replies;

    RespBenchPublisher(BenchRespClient link, Encoder encoder) {
        this.link = link;
        this.encoder = encoder;
    }

    @Override
    public void publish(int count) throws IOException {
        if (preparedCount != count) {
            prepared.clear();
            replies = encoder.encode(prepared, count);
            preparedCount = count;
        }
        link.send(prepared);
        for (int i = 0; i < replies; i++) {
            link.skip();
        }
    }

    @Override
    public void close() throws IOException {
        link.close();
    }
}
