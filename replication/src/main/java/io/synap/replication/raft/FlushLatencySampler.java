package io.synap.replication.raft;

import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Task;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the log indexes of Ratis to the {@link MemberDiskLatencies}, on a thread that does no I/O. Thread-safe. */
final class FlushLatencySampler implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FlushLatencySampler.class);

    private final MemberDiskLatencies latencies = new MemberDiskLatencies();
    private volatile @Nullable Task task;

    MemberDiskLatencies latencies() {
        return latencies;
    }

    /**
     * Starts the sampling thread.
     *
     * @param division supplies the local Ratis member; empty until it has a Raft log
     */
    void start(ClusterScheduler scheduler, Supplier<Optional<RaftServer.Division>> division) {
        task = scheduler.repeatOnPlatformThread(
                "synap-flush-latency",
                Duration.ofMillis(FlushLatency.TICK_MILLIS),
                () -> division.get().ifPresent(this::sample));
    }

    private void sample(RaftServer.Division member) {
        try {
            RaftLog log = member.getRaftLog();
            latencies.tick(log.getNextIndex() - 1, log.getFlushIndex(), RaftLeadershipTransfer.matchIndexes(member));
        } catch (RuntimeException e) {
            LOG.debug("Ratis does not report its indexes while it starts or stops", e);
        }
    }

    @Override
    public void close() {
        Task.closeIfStarted(task);
    }
}
