package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BenchRespReply;
import io.synap.bench.server.GrowingSynapCluster;
import io.synap.bench.server.RestartableSynapNode;
import io.synap.bench.system.MeasurementException;
import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.protocol.error.ErrorCode;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures how many requests three nodes admit from one client with a cluster-wide rate limit of 1,000 per second. The
 * nodes coordinate through the "grid", an embedded Hazelcast cluster. Each node serves reads locally, and so sees only
 * part of the traffic. Confined to the measuring thread.
 */
public final class ClusterQuotaBenchmark implements BenchmarkScenario {
    private static final int QUOTA = 1_000;
    private static final int CONNECTIONS_PER_MEMBER = 4;
    private static final int TOO_MANY_REQUESTS = 429;
    private static final int TIMEOUT_MILLIS = 30_000;
    private static final Duration WARM_UP = Duration.ofSeconds(10);

    /**
     * The unmeasured load before each combination of protocol and distribution. The first one uses {@link #WARM_UP}.
     */
    private static final Duration LEAD_IN = Duration.ofSeconds(2);

    private static final Duration WINDOW = Duration.ofSeconds(2);

    /** Sends one read; false if the rate limit has refused it. */
    private interface Read {
        boolean isAdmitted() throws IOException, InterruptedException;
    }

    private enum Protocol {
        HTTP("HTTP"),
        WEBSOCKET("WebSocket"),
        RESP("RESP");

        private final String title;

        Protocol(String title) {
            this.title = title;
        }
    }

    /**
     * A distribution of load over the members.
     *
     * @param perSecond the request rate offered to each member
     */
    private record LoadDistribution(String name, List<Integer> perSecond) {}

    private static final List<LoadDistribution> DISTRIBUTIONS = List.of(
            new LoadDistribution("even", List.of(1_000, 1_000, 1_000)),
            new LoadDistribution("skewed", List.of(2_400, 500, 100)));

    private final LongAdder offered = new LongAdder();
    private final LongAdder admitted = new LongAdder();
    private volatile boolean running;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        try (GrowingSynapCluster cluster = GrowingSynapCluster.withGrid(
                env.synap(),
                env.newFolder(env.synap()),
                "cluster.reads=member",
                "rate_limit.enabled=true",
                "rate_limit.requests_per_second=" + QUOTA)) {
            List<RestartableSynapNode> members = cluster.addGroup();
            Duration leadIn = WARM_UP;
            for (Protocol protocol : Protocol.values()) {
                for (LoadDistribution distribution : DISTRIBUTIONS) {
                    run(env, members, protocol, distribution, leadIn);
                    leadIn = LEAD_IN;
                }
            }
        }
    }

    private void run(
            BenchmarkEnvironment env,
            List<RestartableSynapNode> members,
            Protocol protocol,
            LoadDistribution distribution,
            Duration leadIn)
            throws InterruptedException {
        List<Future<Boolean>> senders = new ArrayList<>();
        running = true;
        try (ExecutorService threads = Executors.newFixedThreadPool(members.size() * CONNECTIONS_PER_MEMBER)) {
            try {
                for (int i = 0; i < members.size() * CONNECTIONS_PER_MEMBER; i++) {
                    RestartableSynapNode member = members.get(i % members.size());
                    long intervalNanos = TimeUnit.SECONDS.toNanos(CONNECTIONS_PER_MEMBER)
                            / distribution.perSecond().get(i % members.size());
                    senders.add(threads.submit(() -> connectAndSend(protocol, member, intervalNanos), true));
                }
                Thread.sleep(leadIn);
                for (int round = 0; round < env.rounds(); round++) {
                    sample(env, protocol, distribution);
                }
            } finally {
                running = false;
            }
            for (Future<Boolean> each : senders) {
                var _ = each.get();
            }
        } catch (ExecutionException e) {
            throw new MeasurementException("a read has failed: " + e.getCause(), e);
        }
    }

    private void sample(BenchmarkEnvironment env, Protocol protocol, LoadDistribution distribution)
            throws InterruptedException {
        long beginNanos = System.nanoTime();
        long offeredBefore = offered.sum();
        long admittedBefore = admitted.sum();
        Thread.sleep(WINDOW);
        double seconds = (System.nanoTime() - beginNanos) / 1e9;
        double offeredRate = (offered.sum() - offeredBefore) / seconds;
        double admittedRate = (admitted.sum() - admittedBefore) / seconds;
        String id = "cluster.quota." + protocol.name().toLowerCase(Locale.ROOT) + "." + distribution.name();
        String title = protocol.title + ", " + distribution.name() + " load";
        env.synapMetric(id + ".offered", title + ", offered", "op/s")
                .unguarded()
                .add(offeredRate);
        env.synapMetric(id + ".admitted", title + ", admitted", "op/s")
                .unguarded()
                .add(admittedRate);
        env.printProgress("%s: %,.0f of %,.0f/s", title, admittedRate, offeredRate);
    }

    private void connectAndSend(Protocol protocol, RestartableSynapNode member, long intervalNanos) {
        try {
            switch (protocol) {
                case HTTP -> send(() -> readOverHttp(member.httpPort()), intervalNanos);
                case WEBSOCKET -> {
                    try (SynapClient client = SynapClient.connect("127.0.0.1:" + member.httpPort())) {
                        send(() -> readOverWebSocket(client), intervalNanos);
                    }
                }
                case RESP -> {
                    try (BenchRespClient client = new BenchRespClient(member.port())) {
                        send(() -> readOverResp(client), intervalNanos);
                    }
                }
            }
        } catch (IOException | InterruptedException e) {
            throw new MeasurementException(member.name() + " has not answered", e);
        }
    }

    private void send(Read read, long intervalNanos) throws IOException, InterruptedException {
        for (long dueNanos = System.nanoTime(); running; dueNanos += intervalNanos) {
            LockSupport.parkNanos(dueNanos - System.nanoTime());
            admitted.add(read.isAdmitted() ? 1 : 0);
            offered.increment();
        }
    }

    private static boolean readOverHttp(int port) throws IOException {
        HttpURLConnection connection =
                (HttpURLConnection) URI.create("http://127.0.0.1:" + port + "/api/v1/kv/k/exists")
                        .toURL()
                        .openConnection(Proxy.NO_PROXY);
        connection.setReadTimeout(TIMEOUT_MILLIS);
        boolean rateLimited = connection.getResponseCode() == TOO_MANY_REQUESTS;
        try (InputStream body = rateLimited ? connection.getErrorStream() : connection.getInputStream()) {
            var _ = body.readAllBytes();
        }
        return !rateLimited;
    }

    private static boolean readOverWebSocket(SynapClient client) throws IOException, InterruptedException {
        try {
            var _ = client.kv().get("k").toCompletableFuture().get();
            return true;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SynapClientException error && error.is(ErrorCode.TOO_MANY_REQUESTS)) {
                return false;
            }
            throw new IOException(e);
        }
    }

    private static boolean readOverResp(BenchRespClient client) throws IOException {
        BenchRespReply reply = client.call("GET", "k");
        if (reply.isError() && !reply.text().startsWith("RATELIMITED")) {
            throw new IOException(reply.text());
        }
        return !reply.isError();
    }
}
