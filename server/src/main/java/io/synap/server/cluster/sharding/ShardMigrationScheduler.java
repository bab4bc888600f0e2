package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.log.OperationLog;
import io.synap.server.cluster.sharding.MigrationRpcs.MoveShardRequest;
import io.synap.server.cluster.sharding.MigrationRpcs.ShardRecoveryRequest;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.rpc.NoBody;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the outgoing shard migrations one at a time, on the leader. Thread-safe.
 *
 * <p>A shard's placement is its state in this group: {@code SERVED}, {@code ARRIVING}, {@code AWAY} (owned by another
 * group), or {@code LEAVING} (in a cutover, which must be completed). Its ownership epoch rises with each migration
 * or takeover, and the higher epoch wins. A superseded shard is a stale copy that is kept but not served.
 */
final class ShardMigrationScheduler {

    /** The response to {@link MigrationRpcs#MOVE_SHARD} while the migration is still running. */
    static final long IN_PROGRESS = -1;

    private static final Logger LOG = LoggerFactory.getLogger(ShardMigrationScheduler.class);
    private static final long RESPONSE_WAIT_SECONDS = 2;

    private record Attempt(int shard, int targetGroup, Future<?> future) {}

    private final DataNode node;
    private final OperationLog log;
    private final ShardMigrationCommitter committer;
    private final ShardLeaderClientFactory clientFactory;
    private final ExecutorService executor;

    /** The running or most recent attempt. Guarded by this. */
    private @Nullable Attempt attempt;

    /** The last failure that was logged, to avoid repeating it. */
    private volatile String lastLoggedFailure = "";

    ShardMigrationScheduler(
            OperationLog log,
            ShardMigrationCommitter committer,
            ShardLeaderClientFactory clientFactory,
            ExecutorService executor) {
        this.node = clientFactory.node();
        this.log = log;
        this.committer = committer;
        this.clientFactory = clientFactory;
        this.executor = executor;
    }

    /**
     * Starts a migration unless it is already running, and waits briefly for it. Responds with the shard's ownership
     * epoch once the target owns the shard, otherwise with {@link #IN_PROGRESS}.
     */
    long move(MoveShardRequest request) throws IOException, InterruptedException {
        int shard = request.shard();
        int targetGroup = request.targetGroup();
        Attempt started = start(shard, targetGroup);
        try {
            if (started != null) {
                var _ = started.future().get(RESPONSE_WAIT_SECONDS, TimeUnit.SECONDS);
            }
        } catch (TimeoutException e) {
            return IN_PROGRESS;
        } catch (ExecutionException e) {
            clearAttempt(started);
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        }
        ShardPlacement placement = node.engine().shard(shard).placement();
        if (placement.state() != State.AWAY || placement.group() != targetGroup) {
            clearAttempt(started);
            throw new IOException("group " + node.groups().ownGroup() + " does not have shard " + shard);
        }
        return placement.epoch();
    }

    private synchronized void clearAttempt(@Nullable Attempt ended) {
        if (Objects.equals(attempt, ended)) {
            attempt = null;
        }
    }

    /** Starts an attempt or returns the matching one. Returns null if this group does not have the shard. */
    private synchronized @Nullable Attempt start(int shard, int targetGroup) throws IOException {
        ShardPlacement current = node.engine().shard(shard).placement();
        if (current.state() == State.AWAY || current.state() == State.ARRIVING) {
            return null;
        }
        if (current.isSuperseded()) {
            throw new RpcRefusedException(node.groups().describeSuperseded(shard));
        }
        Attempt lastAttempt = attempt;
        // A retried request gets the result of the running migration, or the error of the failed one.
        if (lastAttempt != null
                && lastAttempt.shard() == shard
                && lastAttempt.targetGroup() == targetGroup
                && lastAttempt.future().state() != Future.State.SUCCESS) {
            return lastAttempt;
        }
        if (lastAttempt != null && !lastAttempt.future().isDone()) {
            throw new RpcRefusedException("shard " + lastAttempt.shard() + " is moving to group "
                    + lastAttempt.targetGroup() + "; retry later");
        }
        if (current.state() == State.LEAVING && current.group() != targetGroup) {
            throw new RpcRefusedException("shard " + shard + " is moving to group " + current.group());
        }
        if (!clientFactory.topology().others().contains(targetGroup)) {
            throw new IOException("group " + node.groups().ownGroup() + " knows no other group " + targetGroup);
        }
        return submit(shard, targetGroup);
    }

    private Attempt submit(int shard, int targetGroup) {
        Attempt next = new Attempt(shard, targetGroup, executor.submit(() -> run(shard, targetGroup)));
        attempt = next;
        return next;
    }

    private boolean run(int shard, int targetGroup) throws IOException, InterruptedException {
        try (ShardLeaderClient target = clientFactory.leaderClient(targetGroup)) {
            new MigrationSource(node, log, committer, target, shard, targetGroup).run();
            lastLoggedFailure = "";
            return true;
        } catch (IOException | RuntimeException e) {
            node.scheduler().reportIfUnexpected("synap-shard-migration", e);
            if (!lastLoggedFailure.equals(e.toString())) {
                lastLoggedFailure = e.toString();
                LOG.warn("shard {} has not moved to group {}: {}", shard, targetGroup, e.getMessage());
                LOG.debug("a move has failed", e);
            }
            throw e;
        }
    }

    /** Aborts the migrations to lost groups, which will never confirm them, and serves those shards again. */
    NoBody abort(ShardRecoveryRequest request, IncarnationCoordinator incarnations)
            throws IOException, InterruptedException {
        long shards = request.shards();
        List<Integer> lostGroups = request.lostGroups();
        ensureOnlyMovesTo(lostGroups);
        IncarnationCoordinator.Knowledge known = incarnations.knowledge();
        committer.commit(shards, operations -> {
            long abortedShards = 0;
            for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
                int shard = Long.numberOfTrailingZeros(remaining);
                ShardPlacement current = node.engine().shard(shard).placement();
                if (current.state() == State.LEAVING && lostGroups.contains(current.group())) {
                    abortedShards |= 1L << shard;
                }
            }
            // The lost target may have served these shards already. With a take-over, this group wins if it returns.
            incarnations.takeOver(operations, abortedShards, known);
        });
        LOG.warn("the migrations to the lost groups {} are aborted", lostGroups);
        return NoBody.INSTANCE;
    }

    private synchronized void ensureOnlyMovesTo(List<Integer> lostGroups) throws RpcRefusedException {
        Attempt lastAttempt = attempt;
        if ((lastAttempt != null && !lastAttempt.future().isDone() && !lostGroups.contains(lastAttempt.targetGroup()))
                || IntStream.range(0, HashSlots.SHARDS)
                        .mapToObj(shard -> node.engine().shard(shard).placement())
                        .anyMatch(placement ->
                                placement.state() == State.LEAVING && !lostGroups.contains(placement.group()))) {
            throw stillMoving(node.groups().ownGroup());
        }
    }

    static RpcRefusedException stillMoving(int source) {
        return new RpcRefusedException("a shard is moving from group " + source + "; retry later");
    }

    /** Resumes the migration of a leaving shard, unless a migration is running. */
    synchronized void resume() {
        Attempt lastAttempt = attempt;
        if (lastAttempt != null && !lastAttempt.future().isDone()) {
            return;
        }
        // Pick the shards round-robin, because the target of the last attempt may be unreachable for a long time.
        for (int i = 1; i <= HashSlots.SHARDS; i++) {
            int shard = (i + (lastAttempt == null ? 0 : lastAttempt.shard())) % HashSlots.SHARDS;
            ShardPlacement current = node.engine().shard(shard).placement();
            if (current.state() == State.LEAVING) {
                var _ = submit(shard, current.group());
                return;
            }
        }
    }

    /** Returns a mask with the shard of the running migration, or 0; bit i is shard i. */
    synchronized long migratingShards() {
        Attempt lastAttempt = attempt;
        return lastAttempt == null || lastAttempt.future().isDone() ? 0 : 1L << lastAttempt.shard();
    }
}
