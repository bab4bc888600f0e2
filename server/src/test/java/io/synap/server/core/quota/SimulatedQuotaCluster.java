package io.synap.server.core.quota;

import io.github.bucket4j.TimeMeter;
import io.synap.protocol.command.RateLimitClass;
import io.synap.server.core.quota.RateLimitSettings.Rate;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Nodes with real ledgers on one simulated clock, and a network that delays, reorders, loses and repeats their reports. */
final class SimulatedQuotaCluster implements TimeMeter {
    static final String CLIENT = "ann";

    private record Delivery(long millis, int node, ByteBuffer report) {}

    private final SplittableRandom random;
    private final List<ClusterQuotas> quotas = new ArrayList<>();
    private final List<RateLimiterRegistry> limiters = new ArrayList<>();
    private final PriorityQueue<Delivery> network = new PriorityQueue<>(Comparator.comparingLong(Delivery::millis));
    private final long[] phases;
    private int[] sides;
    private long millis;

    int delayMillisMax = 50;
    double loss;
    int copies = 1;
    long reports;
    long refused;

    SimulatedQuotaCluster(int nodes, Rate rate, long seed) {
        random = new SplittableRandom(seed);
        sides = new int[nodes];
        phases = random.longs(nodes, 0, QuotaLedger.REPORT_MILLIS).toArray();
        RateLimitSettings settings = new RateLimitSettings(rate, 10, rate);
        for (int i = 0; i < nodes; i++) {
            int node = i;
            quotas.add(new ClusterQuotas(settings, String::hashCode, () -> reached(node).length, this));
            limiters.add(new RateLimiterRegistry(quotas.getLast()));
        }
    }

    @Override
    public long currentTimeNanos() {
        return TimeUnit.MILLISECONDS.toNanos(millis);
    }

    @Override
    public boolean isWallClockBased() {
        return false;
    }

    QuotaLedger ledger(int node) {
        return quotas.get(node).general();
    }

    QuotaLedger aiLedger(int node) {
        return quotas.get(node).ai();
    }

    ClientRateLimiter limiter(int node, String client) {
        return limiters.get(node).of(client);
    }

    /** Nodes with the same number reach each other. */
    void split(int... sideOfNode) {
        sides = sideOfNode.clone();
    }

    private int[] reached(int node) {
        return IntStream.range(0, sides.length)
                .filter(other -> other != node && sides[other] == sides[node])
                .toArray();
    }

    /** Sends requests at one instant, and returns how many were admitted. */
    int send(int node, int requests) {
        int admitted = 0;
        for (int i = 0; i < requests; i++) {
            admitted += limiter(node, CLIENT).tryAcquire(RateLimitClass.GENERAL) ? 1 : 0;
        }
        refused += requests - admitted;
        return admitted;
    }

    /** Offers the first nodes these requests per second, at random times. Returns how many each has admitted. */
    long[] run(long duration, double... perSecond) {
        long[] admitted = new long[perSecond.length];
        for (long left = duration; left > 0; left--) {
            tick();
            for (int node = 0; node < perSecond.length; node++) {
                admitted[node] += send(node, (int) (perSecond[node] / 1000 + random.nextDouble()));
            }
        }
        return admitted;
    }

    void idle(long duration) {
        var _ = run(duration);
    }

    private void tick() {
        millis++;
        for (int node = 0; node < phases.length; node++) {
            if (millis % QuotaLedger.REPORT_MILLIS == phases[node]) {
                publish(node, ledger(node).report());
            }
        }
        while (!network.isEmpty() && network.element().millis() <= millis) {
            Delivery due = network.remove();
            if (!ledger(due.node()).settle(due.report().array())) {
                throw new AssertionError("a report of a node is malformed");
            }
        }
    }

    private void publish(int node, byte[] report) {
        if (report.length == 0) {
            return;
        }
        reports++;
        for (int other : reached(node)) {
            for (int copy = 0; copy < copies; copy++) {
                if (random.nextDouble() >= loss) {
                    network.add(
                            new Delivery(millis + 1 + random.nextInt(delayMillisMax), other, ByteBuffer.wrap(report)));
                }
            }
        }
    }
}
