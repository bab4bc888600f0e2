package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.state.ShardPlacement;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.cluster.grid.ClusterGrid;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.topology.LeaderTracker.Server;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Announces this shard group's revision while this member is the leader, and passes the revisions of other groups to
 * {@link ShardGroupHints}, so that unchanged groups need not be polled. Thread-safe.
 *
 * <p>A revision is a random number that changes whenever any state that other groups poll changes, like an ETag. It is
 * broadcast as a <em>hint</em> on the grid (a best-effort message bus), immediately and then periodically. The other
 * leaders are also notified of each change by RPC, until they acknowledge it, so a lost hint does not delay changes to
 * accounts, shard owners or the clock.
 */
final class ShardGroupAnnouncer {
    /** The grid topic for hints. A hint consists of an i32 group number and an i64 revision. */
    static final String TOPIC = "group-revision";

    private static final Logger LOG = LoggerFactory.getLogger(ShardGroupAnnouncer.class);
    private static final int HINT_BYTES = Integer.BYTES + Long.BYTES;

    /** Shorter than a hint's validity, so that each hint is renewed before it expires. */
    private static final long HINT_INTERVAL_NANOS = ShardGroupHints.VALID_NANOS * 2 / 3;

    private static final long CHECK_MILLIS = 100;

    /** The smallest clock adjustment that counts as a change. */
    private static final long CLOCK_CHANGE_MILLIS_MIN = 20;

    /**
     * The state that other groups poll, except the clock. System records hold the topology, accounts, settings and
     * function libraries.
     *
     * @param areRecordsApplied whether the record listeners have caught up; until then a poll can miss the last change,
     *     so another revision must follow
     */
    private record PolledState(
            @Nullable Server leader,
            List<ClusterMember> members,
            List<ShardPlacement> placements,
            long migratingShards,
            long recordChanges,
            boolean areRecordsApplied) {}

    private final ShardLeaderClientFactory clientFactory;
    private final ShardGroupRpcClient rpc;
    private final DataNode node;
    private final LongSupplier migratingShards;
    private final AtomicLong recordChanges = new AtomicLong();
    private final AtomicLong hintsReceived = new AtomicLong();
    private final Semaphore wakeUp = new Semaphore(0);
    private volatile long revision = ShardGroupHints.NO_REVISION;

    // Confined to the thread that announces.
    private final SecureRandom random = new SecureRandom();
    private final Map<Integer, Notifier> notifiers = new HashMap<>();
    private @Nullable PolledState announcedState;

    /**
     * The cluster clock minus the monotonic clock at the last revision, in milliseconds. It changes when the clock
     * is adjusted.
     */
    private long clockOffsetMillis;

    /** The wall clock minus the cluster clock at the last revision. */
    private long wallAheadMillis;

    private long publishedNanos;

    /**
     * Creates the announcer, without starting it.
     *
     * @param migratingShards supplies the shards that are migrating to other groups; bit i is shard i
     */
    ShardGroupAnnouncer(ShardLeaderClientFactory clientFactory, ShardGroupRpcClient rpc, LongSupplier migratingShards) {
        this.clientFactory = clientFactory;
        this.rpc = rpc;
        this.node = clientFactory.node();
        this.migratingShards = migratingShards;
    }

    /**
     * Registers the RPC handler, and starts announcing if the grid is enabled. Must be called before the RPC server
     * handles its first request.
     */
    void start(ClusterGrid grid) {
        rpc.registerHandler(TopologyRpcs.GROUP_CHANGED, group -> {
            rpc.hints().invalidate(group);
            // Confirm the leadership first: a former leader must not acknowledge in place of its successor.
            rpc.awaitCommitted();
            return NoBody.INSTANCE;
        });
        if (!grid.isEnabled()) {
            return;
        }
        node.records().onChange(_ -> recordChanges.incrementAndGet());
        node.onRoleChange(wakeUp::release);
        node.groups().setStalenessListener(rpc.hints()::invalidate);
        var _ = rpc.tryRunInBackground(() -> {
            try (ClusterGrid.Registration _ = grid.consume(TOPIC, (_, body) -> onHint(body))) {
                while (!rpc.isClosed()) {
                    announce(grid);
                    boolean isLeader = node.role() == ReplicationRole.PRIMARY;
                    var _ = wakeUp.tryAcquire(isLeader ? CHECK_MILLIS : Long.MAX_VALUE, TimeUnit.MILLISECONDS);
                }
            }
        });
    }

    /**
     * Returns the current revision, or {@link ShardGroupHints#NO_REVISION} without a grid. State that is read after
     * this call is at least as recent as the revision.
     */
    long revision() {
        return revision;
    }

    long hintsReceived() {
        return hintsReceived.get();
    }

    private void onHint(byte[] body) {
        hintsReceived.incrementAndGet();
        if (body.length >= HINT_BYTES) {
            ByteBuffer hint = ByteBuffer.wrap(body);
            rpc.hints().onHint(hint.getInt(), hint.getLong());
        }
    }

    private void announce(ClusterGrid grid) {
        List<Integer> others = node.groups().otherGroups();
        if (node.role() != ReplicationRole.PRIMARY || others.isEmpty()) {
            revision = ShardGroupHints.NO_REVISION;
            announcedState = null;
            return;
        }
        boolean changed = detectChange();
        if (changed) {
            // Setting the low bit avoids 0, which means NO_REVISION.
            revision = random.nextLong() | 1;
            // Poll the other groups again, because a leader's reaction to a poll depends on its own state.
            others.forEach(rpc.hints()::invalidate);
        }
        if (changed || node.scheduler().nanoTime() - publishedNanos >= HINT_INTERVAL_NANOS) {
            publishedNanos = node.scheduler().nanoTime();
            var _ = grid.publish(TOPIC, hint(node.groups().ownGroup(), revision));
        }
        notifiers.keySet().retainAll(others);
        others.forEach(group -> notifiers.computeIfAbsent(group, Notifier::new).notifyOf(revision));
    }

    static byte[] hint(int group, long revision) {
        return ByteBuffer.allocate(HINT_BYTES).putInt(group).putLong(revision).array();
    }

    /**
     * Returns whether the polled state or the clock has changed since the last revision, and if so records the current
     * values.
     */
    private boolean detectChange() {
        PolledState current = new PolledState(
                Objects.requireNonNull(node.leaderTracker()).leader(),
                clientFactory.raftClient().otherMembers(""),
                IntStream.range(0, HashSlots.SHARDS)
                        .mapToObj(shard -> node.engine().shard(shard).placement())
                        .toList(),
                migratingShards.getAsLong(),
                recordChanges.get(),
                node.records().haveListenersCaughtUp());
        long offset = node.time().now()
                - TimeUnit.NANOSECONDS.toMillis(node.scheduler().nanoTime());
        long ahead = node.time().currentClientOffsetMillis();
        if (current.equals(announcedState)
                && Math.abs(offset - clockOffsetMillis) < CLOCK_CHANGE_MILLIS_MIN
                && Math.abs(ahead - wallAheadMillis) < CLOCK_CHANGE_MILLIS_MIN) {
            return false;
        }
        announcedState = current;
        clockOffsetMillis = offset;
        wallAheadMillis = ahead;
        return true;
    }

    /** Notifies the leader of one group, with one RPC in flight. */
    private final class Notifier {
        private final int group;
        private volatile boolean inFlight;
        private volatile long acknowledgedRevision = ShardGroupHints.NO_REVISION;

        Notifier(int group) {
            this.group = group;
        }

        void notifyOf(long latestRevision) {
            if (inFlight
                    || acknowledgedRevision == latestRevision
                    || node.groups().leader(group) == null) {
                return;
            }
            inFlight = true;
            if (!rpc.tryRunInBackground(() -> send(latestRevision))) {
                inFlight = false;
            }
        }

        private void send(long latestRevision) {
            try {
                var _ = rpc.call(
                        group, TopologyRpcs.GROUP_CHANGED, node.groups().ownGroup());
                acknowledgedRevision = latestRevision;
            } catch (RpcRefusedException e) {
                LOG.debug("group {} polls without hints", group, e);
                acknowledgedRevision = latestRevision;
            } catch (IOException | SynapException e) {
                LOG.debug("group {} is notified later", group, e);
                node.groups().reportPossiblyStale(group);
            } finally {
                inFlight = false;
            }
        }
    }
}
