package io.synap.bench.broker;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BenchRespRequest;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * A Redis list as a reliable queue, as documented by Redis (LMOVE, "Pattern: Reliable queue"). A batch is one RPUSH of
 * all messages, then a pipeline of LMOVE to the receiver's list; trimming that list is the ack. Popping messages
 * instead would be cheaper, but a crash of the receiver would lose them. Thread-safe.
 */
public final class RedisListBenchClient implements BrokerBenchClient {
    private static final long EMPTY_PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

    private final AtomicLong receivers = new AtomicLong();

    @Override
    public BenchPublisher publisher(int port, String queue) throws IOException {
        return new RespBenchPublisher(new BenchRespClient(port), (request, count) -> {
            byte[] payload = BenchmarkPayload.copy();
            request.begin(2 + count).argument("RPUSH").argument(queue);
            for (int i = 0; i < count; i++) {
                request.argument(payload);
            }
            return 1;
        });
    }

    @Override
    public BenchConsumer consumer(int port, String queue, int batch) throws IOException {
        String processingList = queue + ":taken:" + receivers.incrementAndGet();
        BenchRespRequest moves = new BenchRespRequest();
        for (int i = 0; i < batch; i++) {
            moves.command("LMOVE", queue, processingList, "LEFT", "RIGHT");
        }
        BenchRespClient connection = new BenchRespClient(port);
        return BenchConsumer.over(connection, () -> {
            connection.send(moves);
            return acknowledge(connection, processingList, batch);
        });
    }

    /** Reads the replies to a batch of LMOVE, and trims the moved messages. */
    private static int acknowledge(BenchRespClient connection, String processingList, int batch) throws IOException {
        int moved = 0;
        for (int i = 0; i < batch; i++) {
            int length = connection.readBulkInPlace();
            if (length >= 0) {
                BenchmarkPayload.verify(connection.bytes(), connection.bulkStart(), length);
                moved++;
            }
        }
        if (moved == 0) {
            LockSupport.parkNanos(EMPTY_PAUSE_NANOS);
            return 0;
        }
        connection.request().command("LTRIM", processingList, Integer.toString(moved), "-1");
        connection.send();
        connection.skipReply();
        return moved;
    }

    @Override
    public long messageCount(int port, String queue) throws IOException {
        return BenchRespClient.queryLong(port, "LLEN", queue);
    }
}
