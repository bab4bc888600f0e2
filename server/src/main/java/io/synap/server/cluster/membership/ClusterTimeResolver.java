package io.synap.server.cluster.membership;

import io.synap.replication.clock.ClusterTime;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.core.time.NodeClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the time of the cluster for a leader that has only estimated it. A wall clock that is fast would otherwise end
 * leases and TTLs early. No state.
 */
final class ClusterTimeResolver {
    /** Asks a member for its time; it waits for a limited time. */
    @FunctionalInterface
    interface TimeRpc {
        ClusterTime call(ClusterMember other) throws IOException;
    }

    /** A time, and when it was received. */
    private record TimeSample(ClusterTime time, long nanos) {
        TimeSample(ClusterTime time) {
            this(time, System.nanoTime());
        }

        ClusterTime at(long laterNanos) {
            long millis = time.stateMillis() + TimeUnit.NANOSECONDS.toMillis(laterNanos - nanos);
            return new ClusterTime(millis, time.wallAheadMillis(), time.shownAheadMillis());
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(ClusterTimeResolver.class);

    /** The timeout for the other members after a quorum has responded. */
    private static final long REST_MILLIS_MAX = 1_000;

    private ClusterTimeResolver() {}

    /**
     * Replaces an estimate by the time of the first member that knows it. If none does, the median estimate counts, and
     * of two the earlier one.
     *
     * @throws IOException if no majority answers
     */
    static void resolve(NodeClock own, List<ClusterMember> others, TimeRpc rpc) throws IOException {
        if (own.clusterTime().estimated()) {
            own.follow(choose(new TimeSample(own.clusterTime()), others, rpc).at(System.nanoTime()), 0);
        }
    }

    private static TimeSample choose(TimeSample own, List<ClusterMember> others, TimeRpc rpc) throws IOException {
        CompletionService<TimeSample> responses = new ExecutorCompletionService<>(Thread::startVirtualThread);
        for (ClusterMember each : others) {
            var _ = responses.submit(() -> new TimeSample(rpc.call(each)));
        }
        List<TimeSample> estimates = new ArrayList<>(List.of(own));
        for (int i = 0; i < others.size(); i++) {
            try {
                boolean isMajority = 2 * estimates.size() > others.size() + 1;
                Future<TimeSample> next =
                        isMajority ? responses.poll(REST_MILLIS_MAX, TimeUnit.MILLISECONDS) : responses.take();
                if (next == null) {
                    break;
                }
                TimeSample response = next.get();
                if (!response.time().estimated()) {
                    return response;
                }
                estimates.add(response);
            } catch (ExecutionException unreachable) {
                LOG.debug("a member does not tell its time", unreachable);
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                throw new IOException("the server is stopping", stopping);
            }
        }
        if (2 * estimates.size() <= others.size() + 1) {
            throw new IOException("it does not know the time of the cluster, and no majority answers");
        }
        estimates.sort(Comparator.comparingLong(each -> each.at(own.nanos()).stateMillis()));
        return estimates.get((estimates.size() - 1) / 2);
    }
}
