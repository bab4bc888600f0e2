package io.synap.server.cluster;

import io.synap.replication.consensus.ClusterStatus;
import io.synap.replication.consensus.Consensus;
import io.synap.replication.consensus.Group;
import io.synap.replication.consensus.Member;
import io.synap.replication.consensus.Place;
import io.synap.replication.consensus.Seat;
import io.synap.replication.consensus.Setup;
import io.synap.replication.consensus.Standing;
import io.synap.replication.copy.Following;
import io.synap.replication.history.SequenceVector;
import io.synap.replication.shipping.ClientPorts;
import io.synap.replication.shipping.Source;
import io.synap.server.config.ClusterConfig;
import io.synap.server.node.Node;
import io.synap.server.node.Role;
import io.synap.server.replica.Stored;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs while a non-voting server gets a full sync from a member. Thread-safe. When it has caught up to an applied
 * index, it restarts there as a voter. Without a vacancy it stays a spare.
 */
public final class MemberCopy implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MemberCopy.class);
    private static final long LOOK_MILLIS = 200;
    private static final long CHECK_MILLIS = 5_000;
    private static final int MISSES_MAX = 3;

    private final Group group;
    private final String self;
    private final Node node;
    private final Stored stored;
    private final Seat seat;
    private final LeaderWatch leader;
    private final Consumer<String> sourcePass;
    private final Runnable restart;
    private final CountDownLatch closing = new CountDownLatch(1);
    /** How often the member whose data is copied did not answer. Confined to the thread that copies, as the following. */
    private int misses;

    private boolean standsBy;

    /**
     * @param group as the configuration names it
     * @param sourcePass receives the token that the copied member requires
     * @param restart lets the server start again as a member
     */
    public MemberCopy(
            ClusterConfig config,
            Group group,
            Node node,
            Stored stored,
            Supplier<Setup> setup,
            ClientPorts ports,
            Consumer<String> sourcePass,
            Runnable restart) {
        this.group = group;
        this.self = config.node();
        this.node = node;
        this.stored = stored;
        this.seat = seat(config, source());
        this.leader = new LeaderWatch(group, node, setup, ports);
        this.sourcePass = sourcePass;
        this.restart = restart;
    }

    static Seat seat(ClusterConfig config, Source data) {
        return new Seat(data.files(), data.directory(), config.spare(), config.replaceAfterSeconds());
    }

    public void start() {
        Thread.ofVirtual().name("synap-member-copy").start(this::copy);
    }

    private void copy() {
        Standing wanted = null;
        long checked = System.nanoTime();
        try (leader) {
            leader.start();
            while (!closing.await(LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
                LeaderWatch.View view = leader.look(source().sequences());
                if (System.nanoTime() - checked > TimeUnit.MILLISECONDS.toNanos(CHECK_MILLIS)) {
                    if (isWithoutSource(view)) {
                        return;
                    }
                    checked = System.nanoTime();
                }
                if (node.role() != Role.REPLICA) {
                    continue;
                }
                if (wanted == null) {
                    wanted = view == null ? ask() : view.standing();
                }
                if (wanted != null && wanted.sequences().isWithin(source().sequences())) {
                    ClusterStatus status = view == null ? status() : view.status();
                    if (status != null && hasPlace(status)) {
                        join(Objects.requireNonNull(wanted.place()), status);
                        return;
                    }
                    wanted = null;
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException failed) {
            if (closing.getCount() > 0) {
                var _ = node.fault(failed);
            } else {
                LOG.debug("the full sync has ended while the server stops", failed);
            }
        }
    }

    private boolean hasPlace(ClusterStatus status) {
        try {
            if (status.member(self).isPresent()
                    || seat.vacancy(group, self, status).isPresent()) {
                return true;
            }
        } catch (IOException away) {
            LOG.debug("the leader does not answer", away);
            return false;
        }
        if (!standsBy && !status.leader().isEmpty()) {
            LOG.info(
                    "this server stands by as a spare, beside {} voters",
                    status.voters().size());
            standsBy = true;
        }
        return false;
    }

    /**
     * Copies from another member if the present one is unreachable for some time, is cut off from the leader, or has
     * another port. Returns whether it does.
     */
    private boolean isWithoutSource(LeaderWatch.@Nullable View view) throws IOException {
        String other = null;
        for (Member each : group.others(self)) {
            try {
                if ((view != null && view.misses(each.name())) || group.find(each) != Group.Stage.EXISTS) {
                    continue;
                }
                SequenceVector own = source().sequences();
                Standing its = group.ask(each.name());
                String address = each.host() + ":" + its.replicationPort();
                if (address.equals(stored.following().primary())) {
                    sourcePass.accept(its.requiresPass() ? its.pass() : "");
                    misses = 0;
                    return false;
                }
                // One that has less than this server would send it all data again.
                other = its.replicationPort() != 0 && own.isWithin(its.sequences()) ? address : other;
            } catch (IOException | RuntimeException away) {
                LOG.debug("{} does not answer", each.name(), away);
            }
        }
        misses++;
        if (other == null || misses < MISSES_MAX) {
            return false;
        }
        LOG.info(
                "{} does not answer any more, so this server copies the data of {}",
                stored.following().primary(),
                other);
        follow(stored.following().changed(other, true));
        return true;
    }

    /** The status of any other member; null if none with an applied index responds. */
    private @Nullable Standing ask() {
        for (Member other : group.others(self)) {
            try {
                if (group.find(other) == Group.Stage.EXISTS) {
                    Standing answer = group.ask(other.name());
                    if (answer.place() != null) {
                        return answer;
                    }
                }
            } catch (IOException | RuntimeException away) {
                LOG.debug("{} does not answer", other.name(), away);
            }
        }
        return null;
    }

    private @Nullable ClusterStatus status() {
        try {
            return group.status();
        } catch (IOException away) {
            LOG.debug("no member answers", away);
            return null;
        }
    }

    private Source source() {
        return Objects.requireNonNull(stored.source());
    }

    private synchronized void join(Place place, ClusterStatus status) throws IOException {
        if (closing.getCount() == 0) {
            return;
        }
        // In this order: an applied index is only true for data that is on the disk.
        source().log().awaitSynced(source().log().appended());
        Consensus.takeMembers(source(), self, place, status);
        place.keep(source().files(), source().directory());
        LOG.info("this server has the data of the cluster, and restarts as a voter");
        follow(stored.following().changed("", false));
    }

    /** Starts again. Once this object is closed, the folder can belong to the next start already. */
    private synchronized void follow(Following next) throws IOException {
        if (closing.getCount() > 0) {
            stored.change(next);
            restart.run();
        }
    }

    @Override
    public synchronized void close() {
        closing.countDown();
    }
}
