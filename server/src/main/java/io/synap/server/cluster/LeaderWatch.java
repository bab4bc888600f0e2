package io.synap.server.cluster;

import io.synap.replication.consensus.ClusterStatus;
import io.synap.replication.consensus.Group;
import io.synap.replication.consensus.LeaderLink;
import io.synap.replication.consensus.Member;
import io.synap.replication.consensus.Place;
import io.synap.replication.consensus.Setup;
import io.synap.replication.consensus.Spare;
import io.synap.replication.consensus.Standing;
import io.synap.replication.history.SequenceVector;
import io.synap.replication.shipping.ClientPorts;
import io.synap.server.node.Leadership;
import io.synap.server.node.Node;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the leader for a spare, which receives no entries, so that it can forward requests. It also sends the spare's
 * heartbeats. Confined to one thread.
 */
final class LeaderWatch implements Closeable {
    /**
     * What the leader has said.
     *
     * @param index the entry up to which it had applied everything
     * @param nanos when it was asked
     */
    record View(ClusterStatus status, Standing standing, long index, long nanos) {
        /** Whether the leader cannot reach a member. */
        boolean misses(String member) {
            return status.member(member).filter(ClusterStatus.State::answers).isEmpty();
        }
    }

    /** Data that contains this view was up to date at that time. */
    private record Goal(View view, long nanos) {}

    private static final Logger LOG = LoggerFactory.getLogger(LeaderWatch.class);
    private static final long AGE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(Leadership.AGE_MILLIS_MAX);
    /** Longer than the leader remembers that a spare runs, so that one can start again at another address. */
    private static final long NAME_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    private final Group group;
    private final Member self;
    private final Supplier<Setup> setup;
    private final Leadership leadership;
    private final OtherMembers others;
    private @Nullable LeaderLink link;
    private @Nullable View last;
    private @Nullable Goal goal;
    /** The last entry that the data of this server is known to contain; -1 for none. */
    private long reached = -1;
    /** When no other server had the name of this one. */
    private long namedNanos = System.nanoTime();
    /** When the data of this server was up to date. Read by any thread. */
    private volatile long freshNanos = System.nanoTime() - AGE_NANOS_MAX;

    /** @param group as the configuration names it */
    LeaderWatch(Group group, Node node, Supplier<Setup> setup, ClientPorts ports) {
        this.group = group;
        this.setup = setup;
        this.leadership = Objects.requireNonNull(node.leadership());
        this.self = group.member(leadership.self());
        this.others = new OtherMembers(group, node, new MemberSetups(group, leadership.self(), setup));
        leadership.add(new Leadership.Server(self.name(), self.host(), ports, leadership.pass()));
    }

    void start() {
        leadership.heardBy(() -> System.nanoTime() - freshNanos < AGE_NANOS_MAX);
        others.start();
    }

    /**
     * Asks the leader; returns null if there is none.
     *
     * @param own what this server has
     * @throws IOException if another spare has the name of this one
     */
    @Nullable
    View look(SequenceVector own) throws IOException {
        Goal next = goal;
        if (next != null && next.view.standing.sequences().isWithin(own)) {
            reached = next.view.index;
            freshNanos = next.nanos;
            goal = null;
        }
        View view;
        List<Spare> spares;
        try {
            LeaderLink open = link == null ? connect() : link;
            view = ask(open);
            long behind = reached < 0 ? -1 : Math.max(0, view.index - reached);
            spares = open.report(new Spare(self, true, behind, setup.get()));
        } catch (IOException | IllegalArgumentException notNow) {
            LOG.debug("no leader answers", notNow);
            disconnect();
            return null;
        }
        ensureOwnName(spares);
        return view;
    }

    private LeaderLink connect() throws IOException {
        for (Member other : group.others(self.name())) {
            try {
                if (last != null || group.find(other) == Group.Stage.EXISTS) {
                    break;
                }
            } catch (IOException away) {
                LOG.debug("{} does not answer", other.name(), away);
            }
        }
        ClusterStatus status = group.status();
        if (status.leader().isEmpty() || status.leader().equals(self.name())) {
            throw new IOException("the cluster has no leader");
        }
        group.has(status);
        LeaderLink open = new LeaderLink(group, status.leader());
        link = open;
        return open;
    }

    private View ask(LeaderLink open) throws IOException {
        Member leader = open.leader();
        long begin = System.nanoTime();
        // In this order, so that the members are at least those at the applied index.
        Standing standing = open.standing();
        ClusterStatus status = open.status();
        Place place = standing.place();
        if (place == null || !status.leader().equals(leader.name())) {
            throw new IOException(leader.name() + " does not lead");
        }
        group.has(status);
        View view = new View(status, standing, place.index(), begin);
        boolean known = leadership.isLeader(leader.name());
        if (!known) {
            leadership.leader(leader.name());
        }
        leadership.add(new Leadership.Server(leader.name(), leader.host(), standing.clients(), standing.pass()));
        if (!known) {
            var _ = others.ask(leader.name());
        }
        // A leader that was partitioned still answers. Only a further entry proves that it has led since the last poll.
        View before = last;
        if (known && goal == null && before != null && view.index > before.index) {
            goal = new Goal(view, before.nanos);
        }
        last = view;
        return view;
    }

    private void ensureOwnName(List<Spare> spares) throws IOException {
        for (Spare each : spares) {
            if (each.member().name().equals(self.name()) && !each.member().equals(self)) {
                if (System.nanoTime() - namedNanos > NAME_NANOS_MAX) {
                    throw each.member().nameTaken();
                }
                return;
            }
        }
        namedNanos = System.nanoTime();
    }

    private void disconnect() throws IOException {
        leadership.leader(null);
        namedNanos = System.nanoTime();
        LeaderLink open = link;
        link = null;
        if (open != null) {
            open.close();
        }
    }

    @Override
    public void close() throws IOException {
        others.close();
        disconnect();
    }
}
