package io.synap.bench.harness;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BenchRespReply;
import io.synap.bench.load.LoadRequestEncoder;
import io.synap.bench.load.RedisBenchmarkRunner;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/** Checks that a server really did the work that the metrics describe. Thread-safe, no state. */
public final class BenchmarkSanityChecks {
    private static final int SAMPLED_KEYS = 1_000;

    private BenchmarkSanityChecks() {}

    /** The number of commands executed so far, if the server counts them. */
    public static OptionalLong commandsServed(BenchServer server) throws IOException {
        try (BenchRespClient client = server.connect()) {
            String served = client.info("stats").get("total_commands_processed");
            // The server has had commands before, so 0 means that it does not count them.
            return served == null || served.equals("0")
                    ? OptionalLong.empty()
                    : OptionalLong.of(Long.parseLong(served));
        }
    }

    public static void requireServed(BenchServer server, OptionalLong before, long count) throws IOException {
        OptionalLong after = commandsServed(server);
        if (before.isPresent() && after.isPresent() && after.getAsLong() - before.getAsLong() < count) {
            throw new MeasurementException("%s served %d commands of %d"
                    .formatted(server.name(), after.getAsLong() - before.getAsLong(), count));
        }
    }

    /** Checks that the server has all keys that redis-benchmark uses, with complete values. */
    public static void requireKeySpace(BenchServer server) throws IOException {
        SplittableRandom random = new SplittableRandom(7);
        try (BenchRespClient client = server.connect()) {
            for (int i = 0; i < SAMPLED_KEYS; i++) {
                BenchRespReply value =
                        client.call("GET", LoadRequestEncoder.keyName(random.nextLong(RedisBenchmarkRunner.KEY_SPACE)));
                if (value.isError() || value.isNil() || value.text().length() != LoadRequestEncoder.VALUE_BYTES) {
                    throw new MeasurementException(server.name() + " answered a GET with: " + value.text());
                }
            }
        }
    }

    public static void requireEmpty(BenchServer server) throws IOException {
        if (server.keyCount() != 0) {
            throw new MeasurementException(server.name() + " already has keys; this row needs an empty server");
        }
    }

    /** Checks that exactly the loaded keys exist, and the values of a sample of them. */
    public static void requireLoaded(BenchServer server, long count) throws IOException {
        long keys = server.keyCount();
        if (keys != count) {
            throw new MeasurementException("%s has %d keys, expected %d".formatted(server.name(), keys, count));
        }
        SplittableRandom random = new SplittableRandom(11);
        LoadRequestEncoder requests = new LoadRequestEncoder();
        try (BenchRespClient client = server.connect()) {
            for (int i = 0; i < SAMPLED_KEYS; i++) {
                long key = random.nextLong(count);
                if (!client.text("GET", LoadRequestEncoder.keyName(key)).equals(requests.valueOf(key))) {
                    throw new MeasurementException(
                            server.name() + " has a wrong value at " + LoadRequestEncoder.keyName(key));
                }
            }
        }
    }
}
