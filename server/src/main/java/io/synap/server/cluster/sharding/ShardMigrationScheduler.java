package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.operation.ShardControlOperation;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.log.OperationLog;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import io.synap.server.core.node.DataNode;
import java.io.DataInputStream;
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

/** Runs the outgoing shard migrations one at a time, on the leader. Thread-safe. */
final class ShardMigrationScheduler {

    static final String MOVE = "move shard";
    static final String ABORT = "abort moves to lost groups";

    /** The response to {@link #MOVE} while the shard is still here. */
    static final long IN_PROGRESS = -1;

    private static final Logger LOG = LoggerFactory.getLogger(ShardMigrationScheduler.class);
    private static final long RESPONSE_SECONDS_MAX = 2;

    private record Attempt(int shard, int to, Future<?> end) {}

    private final DataNode node;
    private final OperationLog log;
    private final ShardMigrationCommitter writer;
    private final ShardLeaderClientFactory clients;
    private final ExecutorService threads;

    /** Guarded by this. */
    private @Nullable Attempt attempt;

    /** The last one that was logged. */
    private volatile String failure = "";

    ShardMigrationScheduler(
            OperationLog log,
            ShardMigrationCommitter writer,
            ShardLeaderClientFactory clients,
            ExecutorService threads) {
        this.node = clients.node();
        this.log = log;
        this.writer = writer;
        this.clients = clients;
        this.threads = threads;
    }

    /** Starts a move unless it runs, and waits a moment for its end. Answers how often the shard has moved, if that group has it. */
    Body move(DataInputStream in) throws IOException, InterruptedException {
        int shard = in.readInt();
        int to = in.readInt();
        Attempt started = start(shard, to);
        try {
            if (started != null) {
                var _ = started.end().get(RESPONSE_SECONDS_MAX, TimeUnit.SECONDS);
            }
        } catch (TimeoutException notYet) {
            return out -> out.writeLong(IN_PROGRESS);
        } catch (ExecutionException failed) {
            forget(started);
            throw failed.getCause() instanceof IOException known ? known : new IOException(failed.getCause());
        }
        ShardPlacement placed = node.engine().shard(shard).placement();
        if (placed.state() != State.AWAY || placed.group() != to) {
            forget(started);
            throw new IOException("group " + node.groups().self() + " does not have shard " + shard);
        }
        return out -> out.writeLong(placed.moves());
    }

    private synchronized void forget(@Nullable Attempt ended) {
        if (Objects.equals(attempt, ended)) {
            attempt = null;
        }
    }

    /** Returns null if the shard is not here. */
    private synchronized @Nullable Attempt start(int shard, int to) throws IOException {
        ShardPlacement current = node.engine().shard(shard).placement();
        if (current.state() == State.AWAY || current.state() == State.ARRIVING) {
            return null;
        }
        if (current.isSuperseded()) {
            throw new RpcRefusedException(node.groups().describeSuperseded(shard));
        }
        Attempt last = attempt;
        // A repeated request gets the result of the move that is running, or the error of the one that failed.
        if (last != null
                && last.shard() == shard
                && last.to() == to
                && last.end().state() != Future.State.SUCCESS) {
            return last;
        }
        if (last != null && !last.end().isDone()) {
            throw new RpcRefusedException(
                    "shard " + last.shard() + " is moving to group " + last.to() + "; retry later");
        }
        if (current.state() == State.LEAVING && current.group() != to) {
            throw new RpcRefusedException("shard " + shard + " is moving to group " + current.group());
        }
        if (!clients.topology().others().contains(to)) {
            throw new IOException("group " + node.groups().self() + " knows no other group " + to);
        }
        return submit(shard, to);
    }

    private Attempt submit(int shard, int to) {
        Attempt next = new Attempt(shard, to, threads.submit(() -> run(shard, to)));
        attempt = next;
        return next;
    }

    private boolean run(int shard, int to) throws IOException, InterruptedException {
        try (ShardLeaderClient target = clients.of(to)) {
            new MigrationSource(node, log, writer, target, shard, to).run();
            failure = "";
            return true;
        } catch (IOException | RuntimeException failed) {
            if (!failure.equals(failed.toString())) {
                failure = failed.toString();
                LOG.warn("shard {} has not moved to group {}: {}", shard, to, failed.getMessage());
                LOG.debug("a move has failed", failed);
            }
            throw failed;
        }
    }

    /** Serves the shards again that are leaving for lost groups, which never confirm a migration. */
    Body abort(DataInputStream in) throws IOException, InterruptedException {
        long shards = in.readLong();
        List<Integer> lost = ShardGroupRpcCodec.groups(in);
        ensureOnlyMovesTo(lost);
        writer.commit(shards, operations -> {
            for (long rest = shards; rest != 0; rest &= rest - 1) {
                int shard = Long.numberOfTrailingZeros(rest);
                ShardPlacement current = node.engine().shard(shard).placement();
                if (current.state() == State.LEAVING && lost.contains(current.group())) {
                    operations.execute(shard, new ShardControlOperation.Place(MigrationTarget.takenOver(node)));
                }
            }
        });
        LOG.warn("the migrations to the lost groups {} are aborted", lost);
        return Body.NONE;
    }

    private synchronized void ensureOnlyMovesTo(List<Integer> lost) throws RpcRefusedException {
        Attempt last = attempt;
        if ((last != null && !last.end().isDone() && !lost.contains(last.to()))
                || IntStream.range(0, HashSlots.SHARDS)
                        .mapToObj(shard -> node.engine().shard(shard).placement())
                        .anyMatch(each -> each.state() == State.LEAVING && !lost.contains(each.group()))) {
            throw stillMoving(node.groups().self());
        }
    }

    static RpcRefusedException stillMoving(int source) {
        return new RpcRefusedException("a shard is moving from group " + source + "; retry later");
    }

    /** Continues with a shard that is leaving, if nothing else moves. */
    synchronized void resume() {
        Attempt last = attempt;
        if (last != null && !last.end().isDone()) {
            return;
        }
        // The next one in turn, because the group of the last one can be unreachable for long.
        for (int i = 1; i <= HashSlots.SHARDS; i++) {
            int shard = (i + (last == null ? 0 : last.shard())) % HashSlots.SHARDS;
            ShardPlacement current = node.engine().shard(shard).placement();
            if (current.state() == State.LEAVING) {
                var _ = submit(shard, current.group());
                return;
            }
        }
    }

    /** The shard that is copied to another group; bit i is shard i. */
    synchronized long moving() {
        Attempt last = attempt;
        return last == null || last.end().isDone() ? 0 : 1L << last.shard();
    }
}
