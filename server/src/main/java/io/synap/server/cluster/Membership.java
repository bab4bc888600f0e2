package io.synap.server.cluster;

import io.synap.replication.consensus.ClusterStatus;
import io.synap.replication.consensus.Consensus;
import io.synap.replication.consensus.Group;
import io.synap.replication.consensus.Member;
import io.synap.replication.consensus.Office;
import io.synap.replication.consensus.Place;
import io.synap.replication.consensus.Setup;
import io.synap.replication.consensus.Standing;
import io.synap.replication.copy.Following;
import io.synap.replication.copy.IncomingCopy;
import io.synap.replication.history.SequenceVector;
import io.synap.replication.log.AgreedLog;
import io.synap.replication.log.LogRoom;
import io.synap.replication.shipping.ClientPorts;
import io.synap.replication.shipping.Source;
import io.synap.server.cluster.LeadershipTransfer.Reason;
import io.synap.server.cluster.LeadershipTransfer.Request;
import io.synap.server.config.ClusterConfig;
import io.synap.server.node.Leadership;
import io.synap.server.node.Node;
import io.synap.server.node.Role;
import io.synap.server.replica.Replication;
import io.synap.server.replica.Stored;
import io.synap.server.shards.GroupOffice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the Raft node, and applies its role changes to the data node. Thread-safe. */
public final class Membership implements AutoCloseable {
    /**
     * What a membership needs from the rest of the server.
     *
     * @param setup its version and limits
     * @param replication serves full syncs to other members
     * @param restart lets the server load its state again
     */
    public record Parts(
            ClusterConfig config,
            Group group,
            Node node,
            Stored stored,
            AgreedLog log,
            Supplier<Setup> setup,
            Supplier<ClientPorts> clientPorts,
            Replication replication,
            Runnable restart) {}

    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);
    private static final long ASK_AGAIN_MILLIS = 100;
    private static final int ASK_PAUSES_MAX = 20;
    private static final long LEADER_CHECK_MILLIS = 500;

    private static final long STOP_MILLIS_MAX = 5_000;
    private static final long SUCCESSOR_MILLIS_MAX = 2_000;
    private static final long YIELD_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long MEMORY_YIELD_PAUSE_SECONDS = 3;

    private final Parts parts;
    private final Node node;
    private final AgreedLog log;
    private final Leadership leadership;
    /** One thread, so that the changes of the role keep their order. */
    private final ExecutorService changes = Executors.newSingleThreadExecutor(
            Thread.ofVirtual().name("synap-membership").factory());

    private final Comparison comparison;
    private final MemberSetups setups;
    private final OtherMembers others;
    private final LeadershipTransfer transfer;
    private final GroupOffice groups;
    private final LongAdder leaderChanges = new LongAdder();

    /**
     * When this server last tried to transfer leadership because of its disk. Confined to the thread that checks the
     * leader.
     */
    private long yieldedNanos = System.nanoTime() - YIELD_PAUSE_NANOS;

    /**
     * The last attempt to transfer leadership for lack of memory, with the pause after it. Confined to the same thread.
     */
    private CompletableFuture<Void> memoryYield = CompletableFuture.completedFuture(null);

    private volatile @Nullable Consensus consensus;
    private final CountDownLatch closing = new CountDownLatch(1);
    /** The members that did not answer this leader for some time. */
    private final Set<String> missed = ConcurrentHashMap.newKeySet();

    public Membership(Parts parts) {
        this.parts = parts;
        this.node = parts.node();
        this.log = parts.log();
        this.leadership = Objects.requireNonNull(node.leadership());
        this.comparison =
                new Comparison(parts.group(), node, log, leadership, member -> change(() -> copy(member, true)));
        this.setups = new MemberSetups(parts.group(), leadership.self(), parts.setup());
        this.others = new OtherMembers(parts.group(), node, setups);
        this.transfer = new LeadershipTransfer(node, log, setups);
        this.groups = new GroupOffice(node, parts.group(), source().log());
    }

    /** Joins the others. */
    public void start() throws IOException {
        String self = leadership.self();
        // Before the cluster's own list of members replaces that of the configuration.
        Member own = parts.group().member(self);
        leadership.add(
                new Leadership.Server(self, own.host(), parts.clientPorts().get(), leadership.pass()));
        if (!Place.isMember(source().directory())) {
            others.bootstrap();
        }
        groups.start();
        log.onDeposed(reason -> change(() -> resign(reason)));
        consensus = Consensus.start(
                parts.group(),
                parts.config().node(),
                parts.config().host(),
                parts.config().keepData(),
                MemberCopy.seat(parts.config(), source()),
                source(),
                log,
                node::replay,
                new Roles(),
                this::standing);
        // The time of this member is the leader's once that has said where it is. It sends a check every second.
        leadership.heardBy(() -> leadership.leader() != null
                && node.time().now() - log.time() < Leadership.AGE_MILLIS_MAX
                && !comparison.hasFailed());
        comparison.start();
        Thread.ofVirtual()
                .name("synap-certificate-check")
                .start(() -> parts.group().checkCertificate(own));
        others.start();
        Thread.ofVirtual().name("synap-leader-check").start(this::checkLeader);
    }

    /** Ratis names each new leader, but does not report that the last one has become silent. */
    private void checkLeader() {
        try {
            while (!closing.await(LEADER_CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
                ClusterStatus status = leadership.leader() == null ? null : status();
                leadership.missesLeader(status != null && status.leader().isEmpty());
                if (status != null) {
                    status.members().forEach(this::noteAnswer);
                    yieldIfFull(status);
                    yieldIfTooSmall();
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    /** A leader without space refuses all writes, which the others could take. They can be full too, so it tries that rarely. */
    private void yieldIfFull(ClusterStatus status) {
        if (node.role() != Role.PRIMARY
                || log.room() == LogRoom.ENOUGH
                || status.successors().isEmpty()
                || System.nanoTime() - yieldedNanos < YIELD_PAUSE_NANOS) {
            return;
        }
        yieldedNanos = System.nanoTime();
        LOG.warn("the disk of this server is full, so it transfers the leadership");
        var _ = handOverAside(new Request(Reason.DRAIN)).exceptionally(failed -> {
            LOG.warn("this server still leads: {}", failed.getMessage());
            return null;
        });
    }

    private void yieldIfTooSmall() {
        if (node.role() != Role.PRIMARY || !node.budget().isEvictionSuspended()) {
            return;
        }
        if (!isTooSmall()) {
            LOG.info("memory.policy applies again");
            node.budget().suspendEviction(false);
        } else if (memoryYield.isDone()) {
            memoryYield = handOverAside(new Request(Reason.OUT_OF_MEMORY))
                    .exceptionallyAsync(
                            failed -> {
                                LOG.debug("this server still leads", failed);
                                return null;
                            },
                            CompletableFuture.delayedExecutor(MEMORY_YIELD_PAUSE_SECONDS, TimeUnit.SECONDS));
        }
    }

    private void noteAnswer(ClusterStatus.State member) {
        if (member.answers() && missed.remove(member.member().name())) {
            LOG.info("the member {} answers again", member.member().name());
        }
    }

    /** This member's local view of the cluster; null before the bootstrap. */
    public @Nullable ClusterStatus status() {
        Consensus open = consensus;
        try {
            return open == null ? null : open.status();
        } catch (IOException notFounded) {
            LOG.debug("this server does not belong to the cluster yet", notFounded);
            return null;
        }
    }

    /** The RPC server for the other shard groups. */
    public GroupOffice groups() {
        return groups;
    }

    /** The name of this member. */
    public String name() {
        return parts.config().node();
    }

    /** How often this member was told of another leader. */
    public long leaderChanges() {
        return leaderChanges.sum();
    }

    /** How often each member has told this leader that its data differs. */
    public Map<String, Long> differences() {
        return comparison.reports();
    }

    private Source source() {
        return Objects.requireNonNull(parts.stored().source());
    }

    private Standing standing(@Nullable Place place) {
        return new Standing(
                parts.clientPorts().get(),
                leadership.pass(),
                parts.replication().port(),
                parts.replication().requiresPass(),
                node.time().told(),
                place,
                log.sequences(),
                parts.setup().get());
    }

    @Override
    public void close() throws IOException {
        try {
            boolean led = node.role() == Role.PRIMARY;
            handOverAside(new Request(Reason.SHUTDOWN)).get(STOP_MILLIS_MAX, TimeUnit.MILLISECONDS);
            // Clients that lose this server ask the others for the leader at once, and only a few times.
            long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(SUCCESSOR_MILLIS_MAX);
            while (led && leadership.otherLeader() == null && System.nanoTime() - deadline < 0) {
                var _ = closing.await(Leadership.LOOK_MILLIS, TimeUnit.MILLISECONDS);
            }
        } catch (ExecutionException | TimeoutException failed) {
            LOG.info("the leadership transfer at shutdown has failed: {}", failed.getMessage());
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
        closing.countDown();
        comparison.close();
        others.close();
        groups.close();
        Consensus open = consensus;
        if (open != null) {
            open.close();
        }
        changes.shutdownNow();
        log.close();
    }

    /** Changes something after the earlier changes, unless the server stops. */
    private void change(Runnable action) {
        if (closing.getCount() > 0) {
            changes.execute(action);
        }
    }

    private CompletableFuture<Void> handOverAside(Request request) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        change(() -> {
            try {
                Consensus open = consensus;
                if (open != null && node.role() == Role.PRIMARY) {
                    transfer.run(open, request);
                }
                done.complete(null);
            } catch (IOException | RuntimeException failed) {
                done.completeExceptionally(failed);
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                done.completeExceptionally(stopping);
            }
        });
        return done;
    }

    private void lead(long term) {
        Consensus open = consensus;
        // A member that has just stepped down can be elected again before it restarts.
        if (open != null && comparison.hasFailed()) {
            resign(new IllegalStateException("its data differs from that of the former leader"));
        } else if (open != null && node.role() == Role.REPLICA) {
            LOG.info("this server leads the cluster, in term {}", term);
            log.lead(term, open);
            // Others can only join when something was committed.
            var _ = log.proof();
            node.follows(null);
            node.budget().suspendEviction(isTooSmall());
            if (node.budget().isEvictionSuspended()) {
                LOG.warn("the data exceeds the memory.max of this server, so it refuses writes that need memory until a"
                        + " larger member takes over; raise memory.max, or delete data");
            }
            try {
                others.lead();
                int level = others.levelAtElection();
                node.featureLevel().confirm(level);
                node.become(Role.PRIMARY);
                others.raiseLevel(level);
            } catch (IOException failed) {
                log.depose(failed);
            }
        }
    }

    /** Whether this member has more data than its limit allows, and would evict what a larger member can hold. */
    private boolean isTooSmall() {
        return node.budget().freeBytes() < 0
                && setups.isFromLargerMember(node.budget().usedBytes());
    }

    private void resign(Throwable reason) {
        LOG.warn("this server steps down as the leader, and loads its data again: {}", reason.getMessage());
        if (node.role() == Role.PRIMARY) {
            node.become(Role.LOADING);
        }
        // Also if another member has taken over meanwhile: the log has failed, and applies nothing any more.
        parts.restart().run();
    }

    /** Tells clients where the leader is. It can take a moment until a new leader answers. */
    private void show(String name) {
        try {
            for (int attempt = 1; leadership.isLeader(name); attempt++) {
                try {
                    Standing answer = others.ask(name);
                    ClientPorts ports = answer.clients();
                    String host = parts.group().member(name).host();
                    leadership.add(new Leadership.Server(name, host, ports, answer.pass()));
                    node.follows(ports.resp() > 0 ? host + ":" + ports.resp() : "http://" + host + ":" + ports.http());
                    return;
                } catch (IOException notYet) {
                    LOG.debug("{} does not say where its clients connect", name, notYet);
                    if (closing.await(ASK_AGAIN_MILLIS * Math.min(attempt, ASK_PAUSES_MAX), TimeUnit.MILLISECONDS)) {
                        return;
                    }
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Starts again as a replica of another member, see {@link MemberCopy}.
     *
     * @param differs whether the present data is wrong
     */
    private void copy(String member, boolean differs) {
        try {
            int port = parts.group().ask(member).replicationPort();
            if (port == 0) {
                throw new IOException("it accepts no replicas; replication.enabled and replication.port say why");
            }
            String host = parts.group().member(member).host();
            Following next = new Following(host + ":" + port, "", true, SequenceVector.ZERO);
            if (differs) {
                LOG.info("this server puts its data into a folder damaged-…, and copies that of {}", member);
                IncomingCopy.giveUp(source().files(), source().directory(), next, node.clock());
            } else {
                LOG.info("this server is too far behind, and starts a full sync from {}", member);
                parts.stored().change(next);
            }
            parts.restart().run();
        } catch (IOException | RuntimeException failed) {
            LOG.warn("the data of {} cannot be copied: {}", member, failed.getMessage());
        }
    }

    private final class Roles implements Office {
        @Override
        public void leads(long term) {
            leaderChanges.increment();
            leadership.leader(leadership.self());
            change(() -> lead(term));
        }

        @Override
        public void follows(@Nullable String name) {
            LOG.info("the leader of the cluster is {}", name == null ? "not known" : name);
            leadership.leader(name);
            node.follows(null);
            if (name != null) {
                leaderChanges.increment();
                Thread.ofVirtual().name("synap-leader-address").start(() -> show(name));
            }
        }

        @Override
        public void deposed() {
            log.depose(new IllegalStateException("another member may lead"));
        }

        @Override
        public CompletableFuture<Void> handOver(long client, String successor) {
            return handOverAside(new Request(Reason.DRAIN, successor, client));
        }

        @Override
        public void misses(String member) {
            if (missed.add(member)) {
                LOG.warn("the member {} has not answered for 10 seconds", member);
            }
        }

        @Override
        public void needsCopy(String member) {
            change(() -> copy(member, false));
        }

        @Override
        public boolean differs(String member, long term, long number) {
            return comparison.report(member, term, number);
        }

        @Override
        public CompletableFuture<byte[]> answer(ByteBuffer question) {
            return groups.answer(question);
        }

        @Override
        public void failed(Throwable reason) {
            var _ = node.fault(reason);
        }
    }
}
