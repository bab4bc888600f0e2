package io.synap.bench.harness;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/** A server that becomes the replica of another one, by the commands that Synap and Redis share. Thread-safe, except {@link #close}. */
public final class ReplicaUnderTest implements AutoCloseable {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final BenchmarkEnvironment benchmarkEnvironment;
    private final BenchServer server;

    /** Starts an empty server, which follows nobody yet. */
    public ReplicaUnderTest(BenchmarkEnvironment env, BenchServerProvider serverProvider)
            throws IOException, InterruptedException {
        this.benchmarkEnvironment = env;
        server = start(env, List.of(serverProvider)).getFirst();
    }

    /** Starts servers that can have replicas. */
    public static List<BenchServer> start(BenchmarkEnvironment env, List<BenchServerProvider> sources)
            throws IOException, InterruptedException {
        // Redis would wait five seconds for further replicas, and rewrite its log during the measurement.
        return env.start(
                sources,
                BenchPersistenceMode.EVERYSEC,
                options -> options.withSettings("replication.port=0")
                        .withRedisOptions("--repl-diskless-sync-delay", "0", "--auto-aof-rewrite-percentage", "0"));
    }

    public BenchServer server() {
        return server;
    }

    /** Begins to follow the server at a port of this machine. */
    public void follow(int port) throws IOException {
        BenchRespClient.run(server().port(), "REPLICAOF", "127.0.0.1", Integer.toString(port));
    }

    /** Waits until the replica has a copy, and answers reads. */
    public void awaitCopy() {
        await("has received no copy", lines -> "up".equals(lines.get("master_link_status")));
        await("answers no reads", _ -> answersReads());
    }

    /** Waits until the replica has the primary's keys; nobody may write. */
    public void awaitSameAs(BenchServer primary) throws IOException {
        long offset = Long.parseLong(primary.info("replication").getOrDefault("master_repl_offset", ""));
        await("has not caught up", lines -> Long.parseLong(lines.getOrDefault("slave_repl_offset", "-1")) >= offset);
        if (server().keys() != primary.keys()) {
            throw new MeasurementException("the replica of %s has %d keys instead of %d"
                    .formatted(primary.name(), server().keys(), primary.keys()));
        }
    }

    /**
     * Waits for a condition on the lines of {@code INFO replication}; returns these lines.
     *
     * @param otherwise completes "the replica …" in the message of a failure
     */
    public Map<String, String> await(String otherwise, Predicate<Map<String, String>> condition) {
        long deadline = System.nanoTime() + BenchmarkEnvironment.READY_TIMEOUT.toNanos();
        while (System.nanoTime() - deadline < 0) {
            Map<String, String> lines = lines();
            if (condition.test(lines)) {
                return lines;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        throw new MeasurementException("the replica of " + server().name() + " " + otherwise);
    }

    /** None while the server loads its data. */
    private Map<String, String> lines() {
        try {
            return server.info("replication");
        } catch (IOException e) {
            return Map.of();
        }
    }

    private boolean answersReads() {
        try (BenchRespClient client = server().connect()) {
            return !client.call("GET", "any").isError();
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public void close() {
        benchmarkEnvironment.stop(server);
    }
}
