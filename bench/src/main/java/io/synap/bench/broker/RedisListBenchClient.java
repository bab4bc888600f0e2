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
            request.begin(2 + count).word("RPUSH").word(queue);
            for (int i = 0; i < count; i++) {
                request.word(payload);
            }
            return 1;
        });
    }

    @Override
    public BenchConsumer taker(int port, String queue, int batch) throws IOException {
        String own = queue + ":taken:" + receivers.incrementAndGet();
        BenchRespRequest moves = new BenchRespRequest();
        for (int i = 0; i < batch; i++) {
            moves.command("LMOVE", queue, own, "LEFT", "RIGHT");
        }
        BenchRespClient link = new BenchRespClient(port);
        return BenchConsumer.over(link, () -> {
            link.send(moves);
            return acknowledge(link, own, batch);
        });
    }

    /** Reads the replies to a batch of LMOVE, and trims the moved messages. */
    private static int acknowledge(BenchRespClient link, String own, int batch) throws IOException {
        int taken = 0;
        for (int i = 0; i < batch; i++) {
            int length = link.bulk();
            if (length >= 0) {
                BenchmarkPayload.require(link.bytes(), link.bulkStart(), length);
                taken++;
            }
        }
        if (taken == 0) {
            LockSupport.parkNanos(EMPTY_PAUSE_NANOS);
            return 0;
        }
        link.request().command("LTRIM", own, Integer.toString(taken), "-1");
        link.send();
        link.skip();
        return taken;
    }

    @Override
    public long held(int port, String queue) throws IOException {
        return BenchRespClient.ask(port, "LLEN", queue);
    }
}
