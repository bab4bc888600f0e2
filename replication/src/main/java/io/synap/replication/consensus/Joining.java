package io.synap.replication.consensus;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroup;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bootstraps a cluster together with the other servers, or joins the existing one. One thread runs it, and any can
 * close it.
 *
 * <p>A server without data may be a member that has lost acknowledged entries. So it votes only after a full sync, when
 * the leader has confirmed that it has caught up.
 */
final class Joining implements AutoCloseable {
    /** Adds a Raft group to the local Ratis server. */
    @FunctionalInterface
    interface Entry {
        void enter(RaftGroup group) throws IOException;
    }

    /** @param founder is used instead of {@code join} if the cluster is new */
    record Entries(Entry founder, Entry entry) {}

    /** How far the folder of this server has come. */
    enum Start {
        EMPTY,
        /** It has completed a full sync from another member. */
        COPIED,
        /** It also accepts the entries of the leader; the server was stopped while it joined. */
        ENTERED;

        static Start of(boolean entered, boolean copied) {
            return entered ? ENTERED : copied ? COPIED : EMPTY;
        }
    }

    private static final long LOOK_MILLIS = 200;
    private static final long AGAIN_MILLIS = 3_000;
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final Logger LOG = LoggerFactory.getLogger(Joining.class);

    private final Group group;
    private final Member self;
    private final boolean copied;
    private final Setup setup;
    private final Office office;
    private final Seat seat;
    private final Attendance attendance;
    private final Entries entries;
    private final long begin = System.nanoTime();
    private final CountDownLatch closing = new CountDownLatch(1);
    private long pauseMillis = LOOK_MILLIS;
    /** Whether this server accepts the entries of the leader. */
    private boolean entered;

    /** Since when a member with the name of this server answers; 0 if none does. */
    private long heard;

    private String warned = "";

    Joining(
            Group group,
            Member self,
            Start from,
            Setup setup,
            Seat seat,
            Office office,
            Attendance attendance,
            Entries entries) {
        this.group = group;
        this.self = self;
        this.copied = from != Start.EMPTY;
        this.entered = from == Start.ENTERED;
        this.setup = setup;
        this.seat = seat;
        this.office = office;
        this.attendance = attendance;
        this.entries = entries;
    }

    /**
     * Waits until all others say that they belong to no cluster. One that is silent could belong to one.
     *
     * @throws IOException if one of them belongs to a cluster, or does not answer in time
     */
    static void ensureNew(Group group, String self) throws IOException {
        long begin = System.nanoTime();
        for (Member other : group.others(self)) {
            Group.Stage found = null;
            while (found == null) {
                try {
                    found = group.find(other);
                } catch (Group.OtherListException wrong) {
                    throw wrong;
                } catch (IOException away) {
                    if (System.nanoTime() - begin > 2 * PATIENCE_NANOS) {
                        throw new IOException(
                                other.name()
                                        + " does not answer, so it is not known whether the cluster exists already;"
                                        + " start the other members first",
                                away);
                    }
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(LOOK_MILLIS));
                }
            }
            if (found != Group.Stage.NONE) {
                throw new IOException("the cluster exists already, at " + other.name()
                        + ", so it cannot begin with the data of this server; start with an empty folder (--data)");
            }
        }
    }

    void start() {
        Thread.ofVirtual().name("synap-joining").start(this::run);
    }

    private void run() {
        try {
            boolean done = false;
            while (!done && !closing.await(pauseMillis, TimeUnit.MILLISECONDS)) {
                done = look();
            }
            if (done) {
                seat.taken();
                attendance.seated();
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException failed) {
            office.failed(failed);
        }
    }

    /** Returns whether this server is a voter. */
    private boolean look() throws IOException {
        pauseMillis = LOOK_MILLIS;
        List<Member> away = new ArrayList<>();
        boolean first = group.founder().equals(self.name());
        boolean founding = first && !seat.spare();
        for (Member other : group.others(self.name())) {
            Group.Stage found;
            try {
                found = group.find(other);
            } catch (Group.OtherListException wrong) {
                warn("the cluster cannot be bootstrapped: " + wrong.getMessage());
                return false;
            } catch (IOException silent) {
                LOG.debug("{} does not answer yet", other.name(), silent);
                away.add(other);
                continue;
            }
            if (found == Group.Stage.EXISTS) {
                return join(other.name());
            }
            founding |= found == Group.Stage.FOUNDING;
        }
        if (!away.isEmpty() && System.nanoTime() - begin > PATIENCE_NANOS) {
            warn("this server waits for members that do not answer: " + away);
        }
        if (copied || !away.isEmpty()) {
            return false;
        }
        if (!founding && first) {
            warn("a spare bootstraps no cluster; start the others with a list that does not name it (cluster.nodes)");
        }
        List<Member> founders = group.founders();
        if (!founding || !founders.contains(self)) {
            return false;
        }
        RaftGroup founded = group.only(founders);
        LOG.info("bootstrapping the cluster {}", founded);
        if (seat.spare()) {
            LOG.warn("this server votes, because the others have it in cluster.nodes; to let it stand by, remove it"
                    + " ('./synap cluster remove') and start it with an empty folder");
        }
        warnIfEven(founders.size());
        entries.founder().enter(founded);
        return true;
    }

    /** Joins the cluster that exists, as far as that is possible now. */
    private boolean join(String member) throws IOException {
        ClusterStatus status;
        try {
            status = group.status();
        } catch (IOException away) {
            LOG.debug("the cluster does not answer", away);
            waitForLeader(member);
            return false;
        }
        if (status.leader().isEmpty()) {
            waitForLeader(member);
            return false;
        }
        ClusterStatus.State listed = status.member(self.name()).orElse(null);
        if (listed != null && entered && listed.member().equals(self)) {
            if (!attendance.isVoter()) {
                return false;
            }
            int members = status.members().size();
            LOG.info("this server is a member of the cluster, which has {}", members);
            warnIfEven(members);
            return true;
        }
        if (listed == null || !listed.answers()) {
            heard = 0;
        } else {
            // The leader has heard it a moment ago, or a server elsewhere has the same name.
            heard = heard == 0 ? System.nanoTime() : heard;
            if (System.nanoTime() - heard > PATIENCE_NANOS) {
                throw listed.member().nameTaken();
            }
            return false;
        }
        ensureUnderstood(status.leader());
        try {
            if (listed != null) {
                LOG.info("this server has lost its data, so it does not vote before a full sync");
                seat.returns();
                group.change(status.without(self.name()), status);
                return false;
            }
            Optional<Seat.Vacancy> vacancy = copied ? seat.vacancy(group, self.name(), status) : Optional.empty();
            if (vacancy.isPresent()) {
                take(vacancy.get(), status);
            } else {
                // Then this server restarts as a replica, unless the full sync cannot begin.
                office.needsCopy(status.leader());
                pauseMillis = AGAIN_MILLIS;
            }
        } catch (IOException notYet) {
            LOG.info("the cluster cannot be joined yet: {}", notYet.getMessage());
            pauseMillis = AGAIN_MILLIS;
        }
        return false;
    }

    /**
     * The leader makes the change in one step, when this server has caught up, and only if the voters are still those
     * of the status. So of two servers that want one vacancy, the second is refused.
     */
    private void take(Seat.Vacancy vacancy, ClusterStatus status) throws IOException {
        if (!entered) {
            seat.joins();
            entries.entry().enter(group.only(List.of()));
            entered = true;
        }
        if (!vacancy.lost().isEmpty()) {
            LOG.warn("{} has not answered the leader for too long, so this server replaces it", vacancy.lost());
            attendance.announceReplacement(vacancy.lost(), status.leader());
        }
        group.change(Stream.concat(vacancy.staying().stream(), Stream.of(self)).toList(), status);
        if (!vacancy.lost().isEmpty()) {
            // It can have returned, and acknowledged an entry meanwhile.
            attendance.announceReplacement(vacancy.lost(), status.leader());
        }
    }

    /** The cluster has no leader that could let this server join. */
    private void waitForLeader(String member) {
        if (System.nanoTime() - begin > PATIENCE_NANOS) {
            warn(member
                    + " belongs to a cluster without a leader, which this server cannot join; start a majority of its"
                    + " members, or " + member + " with its own folder if it has that of another cluster");
        }
    }

    /** Says why this server waits, once for each reason. */
    private void warn(String reason) {
        if (!warned.equals(reason)) {
            LOG.warn("{}", reason);
            warned = reason;
        }
    }

    private static void warnIfEven(int members) {
        if (members % 2 == 0) {
            LOG.warn("{} members survive no more failures than one member less; add or remove one", members);
        }
    }

    private void ensureUnderstood(String leader) throws IOException {
        Setup its;
        try {
            its = group.ask(leader).setup();
        } catch (IOException away) {
            LOG.debug("{} does not answer", leader, away);
            return;
        }
        setup.ensureUnderstands(its);
    }

    @Override
    public void close() {
        closing.countDown();
    }
}
