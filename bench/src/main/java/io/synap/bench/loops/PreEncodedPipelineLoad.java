package io.synap.bench.loops;

import io.synap.bench.load.BenchRespRequest;
import io.synap.bench.load.LoadRequestEncoder;
import io.synap.bench.load.LoadThreads;
import io.synap.bench.load.RespReplyScanner;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.Function;

/**
 * Sends deep pipelines that were encoded in advance, so that the generator leaves the cores to the server. Thread-safe.
 */
final class PreEncodedPipelineLoad {
    static final int PIPELINE = 2048;
    private static final int PIPELINES = 256;
    private static final int READ_BYTES = 256 << 10;

    private final List<ByteBuffer> pipelines = new ArrayList<>();

    /**
     * Encodes the pipelines.
     *
     * @param command builds the command for a random key of {@link LoadRequestEncoder}
     */
    PreEncodedPipelineLoad(int keys, Function<String, String[]> command) {
        SplittableRandom random = new SplittableRandom(1);
        LoadRequestEncoder names = new LoadRequestEncoder();
        BenchRespRequest requests = new BenchRespRequest();
        for (int i = 0; i < PIPELINES; i++) {
            requests.clear();
            for (int request = 0; request < PIPELINE; request++) {
                requests.command(
                        command.apply(new String(names.keyBytes(random.nextInt(keys)), StandardCharsets.US_ASCII)));
            }
            pipelines.add(ByteBuffer.allocateDirect(requests.length())
                    .put(requests.bytes(), 0, requests.length())
                    .flip());
        }
    }

    /** Keeps one pipeline in flight on each connection. Returns the number of replies; an error among them fails the load. */
    long run(List<SocketChannel> connections, Duration duration) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + duration.toNanos();
        List<Callable<Long>> clients = new ArrayList<>();
        for (SocketChannel connection : connections) {
            int first = clients.size() * PIPELINES / connections.size();
            clients.add(() -> send(connection, first, deadline));
        }
        return LoadThreads.runAll(clients);
    }

    private long send(SocketChannel connection, int first, long deadline) throws IOException {
        ByteBuffer input = ByteBuffer.allocateDirect(READ_BYTES);
        long[] replies = new long[1];
        RespReplyScanner scanner = new RespReplyScanner(_ -> replies[0]++);
        for (int sent = 1; System.nanoTime() - deadline < 0; sent++) {
            ByteBuffer output = pipelines.get((first + sent) % PIPELINES).duplicate();
            while (output.hasRemaining()) {
                connection.write(output);
            }
            while (replies[0] < (long) sent * PIPELINE) {
                if (connection.read(input.clear()) < 0) {
                    throw new MeasurementException("the server has closed the connection");
                }
                scanner.scan(input.flip());
            }
            if (scanner.errors() > 0) {
                throw new MeasurementException("the server has answered " + scanner.firstError());
            }
        }
        return replies[0];
    }
}
