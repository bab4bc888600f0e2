package io.synap.server.cluster.membership;

import io.synap.replication.clock.ClusterTime;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.server.core.time.NodeClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines the cluster time for a leader that only has an estimate of it. A wall clock that runs ahead would
 * otherwise expire leases and TTLs early. Stateless.
 */
final class ClusterTimeResolver {
    /** Requests a member's time, with a timeout. */
    @FunctionalInterface
    interface TimeRpc {
        ClusterTime call(ClusterMember other) throws IOException;
    }

    /** A time, and when it was received. */
    private record TimeSample(ClusterTime time, long receivedNanos) {
        ClusterTime extrapolateTo(long laterNanos) {
            long millis = time.stateMillis() + TimeUnit.NANOSECONDS.toMillis(laterNanos - receivedNanos);
            return new ClusterTime(
                    millis,
                    time.wallAheadMillis(),
                    time.shownAheadMillis(),
                    /* estimated= */ false,
                    time.correctionId());
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(ClusterTimeResolver.class);

    /** The timeout for the other members after a quorum has responded. */
    private static final long STRAGGLER_TIMEOUT_MILLIS = 1_000;

    private ClusterTimeResolver() {}

    /**
     * If the clock's time is an estimate, adopts the time of the first member that knows it exactly. If no member does,
     * adopts the lower median of all estimates.
     *
     * @throws IOException if no quorum responds
     */
    static void resolve(ClusterScheduler scheduler, NodeClock clock, List<ClusterMember> others, TimeRpc rpc)
            throws IOException {
        if (clock.clusterTime().estimated()) {
            TimeSample ownSample = new TimeSample(clock.clusterTime(), scheduler.nanoTime());
            clock.followLeader(choose(scheduler, ownSample, others, rpc).extrapolateTo(scheduler.nanoTime()), 0);
        }
    }

    private static TimeSample choose(
            ClusterScheduler scheduler, TimeSample ownSample, List<ClusterMember> others, TimeRpc rpc)
            throws IOException {
        BlockingQueue<Future<TimeSample>> responses = new LinkedBlockingQueue<>(Math.max(1, others.size()));
        for (ClusterMember member : others) {
            CompletableFuture<TimeSample> response = scheduler.submit(
                    "synap-cluster-time", () -> new TimeSample(rpc.call(member), scheduler.nanoTime()));
            var _ = response.whenComplete((_, _) -> responses.add(response));
        }
        List<TimeSample> estimates = new ArrayList<>(List.of(ownSample));
        for (int i = 0; i < others.size(); i++) {
            try {
                boolean hasQuorum = 2 * estimates.size() > others.size() + 1;
                Future<TimeSample> next =
                        hasQuorum ? responses.poll(STRAGGLER_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS) : responses.take();
                if (next == null) {
                    break;
                }
                TimeSample response = next.get();
                if (!response.time().estimated()) {
                    return response;
                }
                estimates.add(response);
            } catch (ExecutionException e) {
                LOG.debug("cannot fetch the time of a member", e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("the server is stopping", e);
            }
        }
        if (2 * estimates.size() <= others.size() + 1) {
            throw new IOException("it does not know the time of the cluster, and no majority answers");
        }
        estimates.sort(Comparator.comparingLong(
                sample -> sample.extrapolateTo(ownSample.receivedNanos()).stateMillis()));
        return estimates.get((estimates.size() - 1) / 2);
    }
}
