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

/** One primary of the source: its link, its applier and their lag. Confined to the thread of the {@link RedisFollower}. */
final class FollowedPrimary implements AutoCloseable {

    private static final int SAMPLES_MAX = 100_000;

    /** The primary's offset at a time. */
    private record Sample(long offset, long nanos) {}

    final PrimaryLink link;
    final ReplicationApplier applier;

    private final Node first;
    private final RedisFollower.Settings settings;
    private final RedisNodeConnections synap;

    /** Those that were not applied at the last poll. */
    private final Deque<Sample> samples = new ArrayDeque<>();

    /** Null while the primary does not answer. */
    private @Nullable Node control;

    private long offset;
    private boolean isCurrent;

    FollowedPrimary(
            Node node,
            Optional<Predicate<byte[]>> ownKeys,
            RedisFollower.Settings settings,
            SuspendedExpiry expiry,
            CliOutput output) {
        this.first = node;
        this.control = node;
        this.settings = settings;
        synap = settings.synap().get();
        link = new PrimaryLink(node.address, settings, output);
        applier = new ReplicationApplier(link, RedisImportTarget.of(synap, true), expiry, ownKeys);
    }

    /** Reads the primary's offset, and passes the connection to a further check. */
    void poll(Consumer<Node> check) {
        isCurrent = false;
        long now = System.nanoTime();
        try {
            Node node = control != null
                    ? control
                    : new Node(first.address, settings.source().apply(first.address));
            control = node;
            Map<String, String> info = node.info("replication");
            if (!"master".equals(info.get("role"))) {
                throw new FollowException("Redis at " + node.address + " has become a replica");
            }
            check.accept(node);
            if (link.replicationId().equals(info.get("master_replid"))) {
                offset = Long.parseLong(info.getOrDefault("master_repl_offset", ""));
                isCurrent = true;
            }
        } catch (SynapClientException e) {
            // The status shows it. The link stops the import if it cannot reconnect either.
            closeControl();
        }
        if (samples.size() < SAMPLES_MAX && (samples.isEmpty() || samples.getLast().offset < offset)) {
            samples.addLast(new Sample(offset, now));
        }
    }

    /** Whether the last poll has read an offset of the followed history. */
    boolean isCurrent() {
        return isCurrent;
    }

    /** The primary's offset at the last poll that was answered. */
    long offset() {
        return offset;
    }

    long lagBytes() {
        return Math.max(0, offset - Math.max(applier.applied(), link.snapshotOffset()));
    }

    /** The age of the oldest command that is not applied, with the precision of the polls. */
    long lagNanos() {
        while (!samples.isEmpty() && samples.getFirst().offset <= applier.applied()) {
            samples.removeFirst();
        }
        return samples.isEmpty() ? 0 : System.nanoTime() - samples.getFirst().nanos;
    }

    private void closeControl() {
        if (control != null) {
            control.connection.close();
        }
        control = null;
    }

    @Override
    public void close() {
        closeControl();
        link.close();
        synap.close();
    }
}
