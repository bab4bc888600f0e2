package io.synap.bench.harness;

import io.synap.bench.broker.BrokerClient;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A server and its client, under the name shown in the tables. Two targets may share a source; then they also
 * share its server if they are measured in turns. Immutable.
 *
 * @param syncs whether it can be configured to fsync before it confirms
 */
public record BenchmarkTarget(String name, BenchServerProvider source, BrokerClient client, boolean syncs) {

    /** A target with its running server. */
    public record Running(String name, BenchServer server, BrokerClient client) {
        private static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(30);
        private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

        /** A unique name for a queue or a room, with characters that every server accepts. */
        public String object(String purpose) {
            return purpose + '-' + id(name);
        }

        /**
         * Waits until the server has exactly this many messages, because some servers update the number with a delay;
         * fails if that never happens.
         */
        public void requireHeld(String object, long expected) throws IOException, InterruptedException {
            long deadline = System.nanoTime() + SETTLE_TIMEOUT.toNanos();
            long held = client.held(server.port(), object);
            while (held != expected) {
                if (System.nanoTime() - deadline > 0) {
                    throw new MeasurementException("%s has %d messages, expected %d".formatted(name, held, expected));
                }
                LockSupport.parkNanos(POLL_NANOS);
                held = client.held(server.port(), object);
            }
        }
    }

    /** The name for ids of metrics and for the command line. */
    public String id() {
        return id(name);
    }

    static String id(String name) {
        return name.toLowerCase(Locale.ROOT).replace(' ', '-');
    }

    public static List<BenchServerProvider> sources(List<BenchmarkTarget> entrants) {
        return entrants.stream().map(BenchmarkTarget::source).distinct().toList();
    }

    /** Each target with the server of its source. */
    public static List<Running> running(List<BenchmarkTarget> entrants, ServersUnderTest serversUnderTest) {
        List<BenchServerProvider> sources = sources(entrants);
        List<Running> running = new ArrayList<>();
        for (BenchmarkTarget benchmarkTarget : entrants) {
            BenchServer server = serversUnderTest.all().get(sources.indexOf(benchmarkTarget.source()));
            running.add(new Running(benchmarkTarget.name(), server, benchmarkTarget.client()));
        }
        return running;
    }

    /** The names of all except Synap, which is the first. */
    public static List<String> peers(List<BenchmarkTarget> entrants) {
        return entrants.stream().skip(1).map(BenchmarkTarget::name).toList();
    }
}
