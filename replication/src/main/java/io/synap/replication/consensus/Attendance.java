package io.synap.replication.consensus;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that this server is still a valid member of its cluster. It owns the {@link Roll} and the spare registry.
 * Thread-safe.
 */
final class Attendance implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Attendance.class);
    private static final int COMPARISONS = 15;
    private static final long CHECK_SECONDS = 2;
    private static final int CHECKS_PER_ROLL = 5;

    private final Group group;
    private final RaftServer server;
    private final String self;
    private final Seat seat;
    private final Office office;
    private final Reception reception;
    private final Roll roll = new Roll();
    private final Spares spares = new Spares();
    private final CountDownLatch closing = new CountDownLatch(1);
    /**
     * Whether this server has become a voter; until then, the match indexes can be about an earlier folder with its
     * name.
     */
    private volatile boolean seated;
    /** The last that were logged. Confined to the thread that checks. */
    private List<String> strangers = List.of();
    /** What the last check has found. Confined to the thread that checks. */
    private boolean wasStopped;

    Attendance(Group group, RaftServer server, Seat seat, Office office, Reception reception) {
        this.group = group;
        this.server = server;
        this.self = Member.name(server.getId());
        this.seat = seat;
        this.office = office;
        this.reception = reception;
        reception.answerBy(this::answer);
    }

    /**
     * Fetches this member's match index before it starts. The others check their own logs against the request.
     *
     * @param last its last log index
     * @throws MemberFolder.RolledBackException if the log ends before the match index
     * @throws IOException if the cluster was recovered without this member
     */
    void ensureComplete(long last) throws IOException {
        roll.read(seat.files(), folder());
        // At the same time, because each waits for members that do not answer.
        CompletableFuture<Map<String, RaftGroupId>> ids =
                CompletableFuture.supplyAsync(() -> group.clusterIds(self), Thread::startVirtualThread);
        roll.exchangeWithOthers(group, self);
        checkFence(ids.join());
        if (Consensus.storedMembers(seat.directory(), group.raft().getGroupId()).isEmpty()) {
            Fence.ensureOnlyRecovery(group.raft().getGroupId(), ids.join());
        }
        // So that the next start knows it, also if nobody answers then.
        roll.keep(seat.files(), folder());
        if (roll.confirmed(self) > last) {
            throw new MemberFolder.RolledBackException(last, roll.confirmed(self));
        }
    }

    /** @param belongs whether the folder belongs to a cluster already */
    void start(boolean belongs) {
        Thread.ofVirtual().name("synap-cluster-check").start(() -> check(belongs));
    }

    /** This server is a voter from here on. */
    void seated() {
        seated = true;
    }

    /** Whether this server has applied the entry that makes it a voter for good. */
    boolean isVoter() {
        return division()
                .filter(each -> {
                    RaftConfiguration members = each.getRaftConf();
                    return members.getPreviousPeers().isEmpty()
                            && members.getPeer(server.getId()) != null
                            && each.getInfo().getLastAppliedIndex() >= members.getLogEntryIndex();
                })
                .isPresent();
    }

    /** Whether this server knows that a spare has started to replace it. */
    boolean isReplaced() {
        return roll.isReplaced(self);
    }

    /** Tells the members that this server is about to replace one of them, so that it can learn why it was removed. */
    void announceReplacement(String lost, String leader) throws IOException {
        roll.exchange(group, leader);
        roll.replace(lost);
        roll.exchange(group, leader);
        roll.exchangeWithOthers(group, lost);
    }

    private Path folder() {
        return Consensus.folder(seat.directory(), group.raft().getGroupId());
    }

    private Optional<RaftServer.Division> division() {
        try {
            RaftServer.Division division = server.getDivision(group.raft().getGroupId());
            // Ratis lists it before it has opened the log, and refuses this call until then.
            var _ = division.getRaftLog();
            return Optional.of(division);
        } catch (IOException | IllegalStateException notYet) {
            return Optional.empty();
        }
    }

    private String answer(String question) {
        if (question.startsWith(Spare.QUESTION)) {
            long now = System.nanoTime();
            Spare.parse(question.substring(Spare.QUESTION.length())).forEach(each -> spares.hear(each, now));
            group.members().forEach(each -> spares.forget(each.name()));
            return Spare.print(spares.all(now));
        }
        if (question.startsWith(Roll.QUESTION)) {
            roll.merge(question);
            division().ifPresent(this::compareWithRoll);
            return roll.print();
        }
        // An RPC of a later version.
        return "";
    }

    /** Updates the match indexes. This member stops if it has started before those that know of its rollback. */
    private void compareWithRoll(RaftServer.Division division) {
        note(division);
        // First, because both grow.
        long confirmed = roll.confirmed(self);
        long last = Math.max(
                division.getRaftLog().getNextIndex() - 1, division.getInfo().getLastAppliedIndex());
        if (seated && confirmed > last) {
            office.failed(new MemberFolder.RolledBackException(last, confirmed));
        }
    }

    private void note(RaftServer.Division division) {
        division.getCommitInfos().forEach(each -> roll.confirms(Member.name(each.getServer()), each.getCommitIndex()));
    }

    /**
     * Ratis can stop by itself, for example without memory, and nobody is told. Members of another cluster are looked for during some
     * time, because they can start later.
     */
    private void check(boolean belongs) {
        try {
            for (int i = 0; !closing.await(CHECK_SECONDS, TimeUnit.SECONDS); i++) {
                if (belongs && i < COMPARISONS) {
                    compareClusters();
                } else if (seated && division().filter(Attendance::missesMember).isPresent()) {
                    checkFence(group.clusterIds(self));
                }
                if (i % CHECKS_PER_ROLL == 0) {
                    keepRoll(false);
                }
                checkPlace();
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException failed) {
            if (closing.getCount() > 0) {
                office.failed(failed);
            } else {
                LOG.debug("a check has failed while the server stops", failed);
            }
        }
    }

    /** Whether the leader or a follower is silent, and so can belong to a recovered cluster. */
    private static boolean missesMember(RaftServer.Division division) {
        return division.getInfo().getLeaderId() == null
                || division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
                        .anyMatch(each -> each.getLastRpcElapsedTimeMs() > TimeUnit.SECONDS.toMillis(CHECK_SECONDS));
    }

    private void checkFence(Map<String, RaftGroupId> ids) throws IOException {
        Fence.check(group.raft().getGroupId(), ids.values(), seat.files(), seat.directory());
    }

    private void checkPlace() throws IOException {
        Optional<RaftServer.Division> present = division();
        boolean stopped = present.filter(
                        each -> each.getInfo().getLifeCycleState().isClosingOrClosed())
                .isPresent();
        boolean alone =
                present.filter(each -> each.getInfo().getLeaderId() == null).isPresent();
        if (seated && (stopped || alone || reception.isRemoved()) && standsBy()) {
            return;
        }
        if (!seated && reception.isRemoved()) {
            // Ratis closes a joining server that loses the leader before it was added.
            statusWithLeader().ifPresent(this::copyFromLeader);
            return;
        }
        if (reception.isRemoved()) {
            throw new AgreedState.RemovedException();
        }
        // Ratis reports a removal only after it has closed, so the first check can come in between.
        if (stopped && wasStopped) {
            throw new IOException("the Raft server of this member has stopped");
        }
        wasStopped = stopped;
    }

    /** Lets this server continue as a spare if one has replaced it; returns whether that is so. */
    private boolean standsBy() {
        roll.exchangeWithOthers(group, self);
        if (!isReplaced()) {
            return false;
        }
        Optional<ClusterStatus> without =
                statusWithLeader().filter(status -> status.member(self).isEmpty());
        without.ifPresent(status -> {
            LOG.warn("a spare has replaced this server, which stands by from here on");
            copyFromLeader(status);
        });
        return without.isPresent();
    }

    private Optional<ClusterStatus> statusWithLeader() {
        try {
            return Optional.of(group.status(group.others(self)))
                    .filter(status -> !status.leader().isEmpty());
        } catch (IOException away) {
            LOG.debug("no other member answers", away);
            return Optional.empty();
        }
    }

    private void copyFromLeader(ClusterStatus status) {
        group.has(status);
        office.needsCopy(status.leader());
    }

    /** @throws IOException if most members belong to another cluster, so that this server has the wrong folder */
    private void compareClusters() throws IOException {
        Map<String, RaftGroupId> ids = group.clusterIds(self);
        checkFence(ids);
        RaftGroupId own = group.raft().getGroupId();
        // Former members of a recovered cluster stop by themselves.
        ids.values().removeIf(id -> id.equals(own) || Fence.supersedes(own, id));
        List<String> found = List.copyOf(ids.keySet());
        if (2 * found.size() > group.raft().getPeers().size()) {
            throw new IOException("the folder of this server belongs to another cluster than "
                    + String.join(" and ", found) + "; start it with its own folder, or with an empty one (--data)");
        }
        if (!found.isEmpty() && !found.equals(strangers)) {
            LOG.warn("{} and this server have the folders of different clusters", String.join(", ", found));
        }
        strangers = found;
    }

    /** Nothing is written after the last time, because the folder can be in use again by then. */
    private synchronized void keepRoll(boolean last) {
        Optional<RaftServer.Division> present = division();
        try {
            if (closing.getCount() > 0 && present.isPresent() && seat.files().exists(folder())) {
                note(present.get());
                roll.keep(seat.files(), folder());
            }
        } catch (IOException failed) {
            LOG.warn("the match indexes cannot be stored: {}", failed.getMessage());
        } finally {
            if (last) {
                closing.countDown();
            }
        }
    }

    @Override
    public void close() {
        keepRoll(true);
    }
}
