package io.synap.replication.raft;

import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the log indexes of Ratis to the {@link MemberDiskLatencies}, on a thread that does no I/O. Thread-safe. */
final class FlushLatencySampler implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FlushLatencySampler.class);

    private final MemberDiskLatencies latencies = new MemberDiskLatencies();
    private final CountDownLatch closing = new CountDownLatch(1);

    MemberDiskLatencies latencies() {
        return latencies;
    }

    /**
     * Starts the sampling thread.
     *
     * @param division supplies the local Ratis member; empty until it has a Raft log
     */
    void start(Supplier<Optional<RaftServer.Division>> division) {
        Thread.ofPlatform().daemon().name("synap-flush-latency").start(() -> {
            try {
                while (!closing.await(FlushLatency.TICK_MILLIS, TimeUnit.MILLISECONDS)) {
                    division.get().ifPresent(this::sample);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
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
        closing.countDown();
    }
}
