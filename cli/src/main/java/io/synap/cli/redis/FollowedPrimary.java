package io.synap.cli.redis;

import io.synap.cli.output.CliOutput;
import io.synap.cli.redis.RedisNodeConnections.Node;
import io.synap.client.error.SynapClientException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One Redis primary that {@code import redis --follow} replicates from. It holds the link that receives the replication
 * stream and the applier that writes it to Synap, and measures the replication lag by polling INFO. Confined to the
 * thread of the {@link RedisFollower}.
 */
final class FollowedPrimary implements AutoCloseable {

    private static final int SAMPLES_MAX = 100_000;

    /** The primary's replication offset at a point in time. */
    private record Sample(long offset, long nanos) {}

    final PrimaryLink link;
    final ReplicationApplier applier;

    private final Node initialNode;
    private final RedisFollower.Settings settings;
    private final RedisNodeConnections synap;

    /** The sampled offsets that had not been applied at the last poll, oldest first. */
    private final Deque<Sample> samples = new ArrayDeque<>();

    /** The connection that polls the primary; null while the primary is unreachable. */
    private @Nullable Node pollConnection;

    private long offset;
    private boolean isCurrent;

    FollowedPrimary(
            Node node,
            Optional<Predicate<byte[]>> ownKeys,
            RedisFollower.Settings settings,
            SuspendedExpiry expiry,
            CliOutput output) {
        this.initialNode = node;
        this.pollConnection = node;
        this.settings = settings;
        synap = settings.synap().get();
        link = new PrimaryLink(node.address, settings, output);
        applier = new ReplicationApplier(
                link,
                new CommandReplayer(
                        RedisImportTarget.of(synap, /* replaces= */ true),
                        expiry,
                        new CommandTranslator(output),
                        ownKeys));
    }

    /** Reads the primary's replication offset, and runs an additional check on the same connection. */
    void poll(Consumer<Node> check) {
        isCurrent = false;
        long now = System.nanoTime();
        try {
            Node node = pollConnection != null
                    ? pollConnection
                    : new Node(initialNode.address, settings.source().apply(initialNode.address));
            pollConnection = node;
            Map<String, String> info = node.info("replication");
            if (!"master".equals(info.get("role"))) {
                throw new ImportAbortedException("Redis at " + node.address + " has become a replica");
            }
            check.accept(node);
            if (link.replicationId().equals(info.get("master_replid"))) {
                offset = Long.parseLong(info.getOrDefault("master_repl_offset", ""));
                isCurrent = true;
            }
        } catch (SynapClientException e) {
            // The status line reports the failed poll. The replication link stops the import if it cannot reconnect
            // either.
            closePollConnection();
        }
        if (samples.size() < SAMPLES_MAX && (samples.isEmpty() || samples.getLast().offset < offset)) {
            samples.addLast(new Sample(offset, now));
        }
    }

    /** Whether the last poll succeeded and returned the replication ID that is being followed. */
    boolean isCurrent() {
        return isCurrent;
    }

    /** Returns the primary's replication offset at the last successful poll. */
    long offset() {
        return offset;
    }

    long lagBytes() {
        return Math.max(0, offset - Math.max(applier.appliedOffset(), link.snapshotOffset()));
    }

    /** The age of the oldest command that is not applied, with the precision of the polls. */
    long lagNanos() {
        while (!samples.isEmpty() && samples.getFirst().offset <= applier.appliedOffset()) {
            samples.removeFirst();
        }
        return samples.isEmpty() ? 0 : System.nanoTime() - samples.getFirst().nanos;
    }

    private void closePollConnection() {
        if (pollConnection != null) {
            pollConnection.connection.close();
        }
        pollConnection = null;
    }

    @Override
    public void close() {
        closePollConnection();
        link.close();
        synap.close();
    }
}
