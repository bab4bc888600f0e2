package io.synap.server.cluster.sharding;

import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Distributes cluster-wide state that belongs to no shard, such as settings. Each kind of state is a <em>subject</em>.
 * Thread-safe.
 *
 * <p>Shard group 1 commits each change. The leaders of the other groups pull it when they are notified, and also once a
 * second, unless group 1's broadcasts ({@link ShardGroupHints}) show that nothing has changed. One thread runs all
 * periodic tasks.
 */
public final class GlobalStateSync {
    /** Work that may block on RPCs and commits. */
    @FunctionalInterface
    public interface Task {
        void run() throws IOException, InterruptedException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(GlobalStateSync.class);
    private static final Duration ROUND_INTERVAL = Duration.ofMillis(250);
    private static final int ROUNDS_PER_PULL = 4;
    private static final int FAILURES_PER_WARNING = 300;
    /** Fewer failures in a row are normal during an election. */
    private static final int FAILURES_BEFORE_WARNING = 10;

    private final ShardGroupRpcClient rpc;
    private final DataNode node;
    private final List<PeriodicSync> tasks = new CopyOnWriteArrayList<>();

    public GlobalStateSync(ShardGroupRpcClient rpc) {
        this.rpc = rpc;
        this.node = rpc.node();
    }

    public ShardGroupRpcClient rpc() {
        return rpc;
    }

    /** Whether this server belongs to group 1. */
    public boolean isFirstGroup() {
        return rpc.ownGroupNumber() == ShardGroupTopology.FIRST;
    }

    /** Runs a task four times a second, and once a second while it fails. */
    public void schedulePeriodic(String subject, Task task) {
        tasks.add(new PeriodicSync(subject, 1, task));
    }

    /**
     * Registers the task with which the leader of any other group pulls a subject from group 1. Several threads may run
     * the task concurrently.
     *
     * @param pullRpc the RPC with which {@link #notifyGroups} triggers the task
     */
    public void onPull(String subject, ShardGroupRpc<NoBody, NoBody> pullRpc, Task pull) {
        ShardGroupHints.PollSchedule schedule = rpc.hints().schedule(ShardGroupTopology.FIRST);
        tasks.add(new PeriodicSync(subject, ROUNDS_PER_PULL, () -> {
            // The schedule skips the pull while group 1 is known to be unchanged since the last completed pull.
            if (schedule.tryBegin() && shouldPull() && node.groups().leader(ShardGroupTopology.FIRST) != null) {
                pull.run();
                schedule.complete();
            }
        }));
        rpc.registerHandler(pullRpc, _ -> {
            if (shouldPull()) {
                pull.run();
            }
            return NoBody.INSTANCE;
        });
    }

    private boolean shouldPull() {
        return node.role() == ReplicationRole.PRIMARY && !isFirstGroup();
    }

    /** Asks each reachable group to pull a subject, and blocks until each has responded. */
    public void notifyGroups(String subject, ShardGroupRpc<NoBody, NoBody> pullRpc) {
        List<Integer> groups = new ArrayList<>(node.groups().otherGroups());
        groups.removeIf(group -> node.groups().leader(group) == null);
        groups.addFirst(rpc.ownGroupNumber());
        groups.removeIf(group -> group == ShardGroupTopology.FIRST);
        for (int group : groups) {
            try {
                var _ = rpc.call(group, pullRpc, NoBody.INSTANCE);
            } catch (IOException | SynapException e) {
                LOG.warn("group {} has not received the {}; will retry: {}", group, subject, e.getMessage());
            }
        }
    }

    /** Sends an idempotent RPC to the leader of group 1, see {@link ShardGroupRpcClient#callWithRetry}. */
    public <Q, R> R callFirstGroup(ShardGroupRpc<Q, R> declaration, Q request) throws InterruptedException {
        return rpc.callWithRetry(
                () -> ShardGroupTopology.FIRST, LeaderTracker.LEADER_WAIT_MILLIS_MAX, declaration, () -> request);
    }

    /**
     * Waits for a commit, and rethrows its {@link SynapException} if it fails. A commit without a known result counts in the
     * thread's {@link RequestEffects}.
     */
    public static <T> T await(CompletionStage<T> commit) throws IOException, InterruptedException {
        try {
            return commit.toCompletableFuture().get(LeaderTracker.LEADER_WAIT_MILLIS_MAX, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            if (e.getCause() instanceof SynapException cause) {
                throw cause;
            }
            RequestEffects.ofThread().markChanged();
            throw new IOException("the change was not committed", e);
        } catch (InterruptedException e) {
            RequestEffects.ofThread().markChanged();
            throw e;
        }
    }

    /** Runs the periodic tasks until the server stops. */
    public void start() {
        var _ = rpc.tryRunInBackground(() -> {
            for (long round = 0; !rpc.isClosed(); round++) {
                for (PeriodicSync periodic : tasks) {
                    periodic.runIfDue(round);
                }
                node.scheduler().sleep(ROUND_INTERVAL);
            }
        });
    }

    /** A periodic task with its count of consecutive failures. Confined to the thread of the periodic tasks. */
    private final class PeriodicSync {
        private final String subject;
        private final int intervalRounds;
        private final Task task;
        private long failures;

        PeriodicSync(String subject, int intervalRounds, Task task) {
            this.subject = subject;
            this.intervalRounds = intervalRounds;
            this.task = task;
        }

        void runIfDue(long round) throws InterruptedException {
            if (round % (failures == 0 ? intervalRounds : ROUNDS_PER_PULL) != 0) {
                return;
            }
            try {
                task.run();
                failures = 0;
            } catch (IOException | RuntimeException e) {
                node.scheduler().reportIfUnexpected("synap-global-state-sync", e);
                failures++;
                LOG.debug("the {} cannot be synchronized", subject, e);
                // Warn at the tenth consecutive failure, and then once in every 300 failures.
                if (failures % FAILURES_PER_WARNING == FAILURES_BEFORE_WARNING) {
                    LOG.warn("the {} cannot be synchronized with group 1: {}", subject, e.getMessage());
                }
            }
        }
    }
}
