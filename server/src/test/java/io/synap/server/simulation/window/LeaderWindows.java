package io.synap.server.simulation.window;

import io.synap.server.config.ReadLocation;
import io.synap.server.config.ReadProof;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.invariant.SafetyRule;
import io.synap.server.simulation.invariant.ServerProbe;
import io.synap.server.simulation.network.Interception;
import io.synap.server.simulation.network.Ports;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.raft.RaftPayloads;
import io.synap.server.simulation.window.Window.MissedException;
import io.synap.server.simulation.window.WindowClient.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;

/** The scripts for leases, read fences and changes of the leader. Confined to the window's thread. */
final class LeaderWindows {
    private static final IntPredicate RAFT = port -> port == Ports.RAFT;

    /** The lease allows any two clock rates to differ by less than 10 %. */
    private static final double CLOCK_DRIFT_MAX = 0.045;

    /** A read of a write that is never committed, with the committed value. */
    private record DirtyRead(SafetyRule rule, WindowClient client, String command, String value) {}

    private final Window window;
    private final SimulatedNode leader;
    private final List<SimulatedNode> followers;
    private final String key;

    LeaderWindows(Window window) throws MissedException {
        this.window = window;
        leader = window.leader();
        followers = window.peers(leader);
        key = window.key("register");
        window.call("SET " + key + " 1");
    }

    /** An isolated leader with a valid lease executes writes, reads of them, and a snapshot. Later it leads again. */
    void readUncommittedWrites() throws Exception {
        String deleted = window.key("deleted");
        String list = window.key("list");
        String counter = window.key("counter");
        String session = RetryWindows.drawId(window.random);
        List<DirtyRead> reads = List.of(
                dirtyRead(SafetyRule.READ_AWAITS_COMMIT, "GET " + key, "1"),
                dirtyRead(SafetyRule.READ_AWAITS_COMMIT, "MGET " + key + " " + deleted, "[1, 1]"),
                dirtyRead(SafetyRule.READ_AWAITS_COMMIT, "LRANGE " + list + " 0 -1", "[1]"),
                dirtyRead(SafetyRule.MISSING_KEY_AWAITS_COMMIT, "GET " + deleted, "1"),
                dirtyRead(SafetyRule.MISSING_KEY_AWAITS_COMMIT, "EXISTS " + deleted, "1"),
                dirtyRead(SafetyRule.MISSING_KEY_AWAITS_COMMIT, "PERSIST " + deleted, "1"),
                new DirtyRead(
                        SafetyRule.RETRY_AWAITS_COMMIT,
                        window.connect(leader, Transport.HTTP, Transport.WEBSOCKET),
                        RetryWindows.numbered("INCR " + counter, session, 1, 2),
                        "no reply"));
        window.call("RPUSH " + list + " 1");
        window.call("SET " + deleted + " 1 EX 3600");
        window.isolate(leader);
        @SuppressWarnings("UndefinedEquals") // The futures are compared by identity, and their order is kept.
        Map<CompletableFuture<Reply>, String> expected = new LinkedHashMap<>();
        for (String write : List.of(
                "SET " + key + " 2",
                "DEL " + deleted,
                "RPUSH " + list + " 2",
                RetryWindows.numbered("INCR " + counter, session, 1, 1))) {
            expected.put(window.start(window.connect(leader, Transport.HTTP), write), "no reply");
        }
        Thread.sleep(Duration.ofMillis(40));
        Set<SafetyRule> needed = EnumSet.of(SafetyRule.STEP_DOWN_ROLLS_BACK, SafetyRule.SNAPSHOT_AWAITS_COMMIT);
        for (DirtyRead read : window.random.shuffled(reads)) {
            if (window.holdsLease(leader)) {
                needed.add(read.rule());
            }
            expected.put(window.start(read.client(), read.command()), read.value());
            // The replies of one batch wait together, which would hide a read that does not wait by itself.
            Thread.sleep(Duration.ofMillis(10));
        }
        var _ = window.start(window.connect(leader, Transport.RESP), "BGSAVE");
        var _ = window.awaitSuccessor(leader);
        expected.forEach((reply, value) -> window.expectIfAnswered(reply, value, "a reply shows an uncommitted write"));
        window.heal();
        window.elect(leader);
        window.expect("LLEN " + list, "1", "a former leader has kept an uncommitted write");
        needed.forEach(window.rules::count);
    }

    private DirtyRead dirtyRead(SafetyRule rule, String command, String value) throws MissedException {
        return new DirtyRead(rule, window.connect(leader), command, value);
    }

    /** The followers elect a successor during the leader's lease, and a client reads at the former leader. */
    void electDuringLease() throws Exception {
        WindowClient reader = window.connect(leader);
        if (window.random.chance(0.5)) {
            setClockRate(leader, 1 - CLOCK_DRIFT_MAX);
            followers.forEach(follower -> setClockRate(follower, 1 + CLOCK_DRIFT_MAX));
            window.call("SET " + key + " 1");
        }
        var _ = window.raiseFirewall(List.of(leader), followers);
        window.await("an election", () -> followers.stream().anyMatch(LeaderWindows::hasWonElection));
        // SafetyInvariants checks the lease when the successor accepts writes.
        boolean holdsLease = window.holdsLease(leader);
        overwriteAtSuccessor();
        boolean isUnaware = leader.isLeader();
        expectFreshRead(reader);
        window.rules.countIf(SafetyRule.SUCCESSOR_AWAITS_LEASE, holdsLease);
        window.rules.countIf(SafetyRule.READ_CONFIRMS_LEADERSHIP, isUnaware);
    }

    private void setClockRate(SimulatedNode node, double rate) {
        node.host().setClockRate(rate);
        window.onHeal(() -> node.host().setClockRate(1));
    }

    private static boolean hasWonElection(SimulatedNode node) {
        ServerProbe probe = ServerProbe.of(node);
        return probe != null && probe.leaderTracker().isLeader(node.name());
    }

    /** The former leader commits an entry when its successor has already accepted a write. Reads precede and follow that commit. */
    void acknowledgeLate() throws Exception {
        boolean usesLease = leader.config().cluster().confirm() == ReadProof.LEASE;
        WindowClient proposer = window.connect(leader);
        WindowClient earlyReader = window.connect(leader);
        WindowClient lateReader = window.connect(leader);
        List<SimulatedNetwork.Handle> blocks = followers.stream()
                .map(follower -> window.inject(window.network.block(follower.host(), leader.host(), RAFT)))
                .toList();
        CompletableFuture<Reply> proposal =
                window.start(proposer, usesLease ? "INCR " + window.key("other") : "GET " + key);
        Thread.sleep(Duration.ofMillis(50));
        List<SimulatedNetwork.Handle> acknowledgements = window.raiseFirewall(List.of(leader), followers);
        blocks.forEach(SimulatedNetwork.Handle::close);
        overwriteAtSuccessor();
        CompletableFuture<Reply> earlyRead = window.start(earlyReader, "GET " + key);
        Thread.sleep(Duration.ofMillis(20));
        window.require("an uncommitted entry", !proposal.isDone());
        acknowledgements.forEach(SimulatedNetwork.Handle::close);
        window.awaitEffects();
        boolean isCommittedLate = proposal.isDone() && proposal.join().succeeded() && leader.isLeader();
        window.expectIfAnswered(earlyRead, "2", "a read was confirmed by an earlier entry");
        expectFreshRead(lateReader);
        window.rules.countIf(
                usesLease ? SafetyRule.LEASE_STARTS_AT_PROPOSAL : SafetyRule.PROPOSED_BARRIER_IS_NOT_SHARED,
                isCommittedLate);
    }

    /** A follower lacks a write, and has requested a fence just before it. */
    void readAtLaggingFollower() throws Exception {
        SimulatedNode follower = followers.getFirst();
        requireMemberReads();
        WindowClient earlyReader = connectFenced(follower);
        WindowClient lateReader = connectFenced(follower);
        window.call(earlyReader, "GET " + key);
        window.onHeal(window.network.block(leader.host(), follower.host(), RAFT));
        SimulatedNetwork.Handle responses =
                window.inject(window.network.block(leader.host(), follower.host(), RAFT.negate()));
        CompletableFuture<Reply> earlyRead = window.start(earlyReader, "GET " + key);
        Thread.sleep(Duration.ofMillis(30));
        window.call("SET " + key + " 2");
        CompletableFuture<Reply> lateRead = window.start(lateReader, "GET " + key);
        Thread.sleep(Duration.ofMillis(30));
        boolean isFenceInFlight = !earlyRead.isDone();
        responses.close();
        window.network.retransmitNow();
        window.awaitEffects();
        window.expectIfAnswered(lateRead, "2", "a follower has served a stale read");
        window.rules.countIf(
                SafetyRule.SENT_FENCE_IS_NOT_SHARED,
                isFenceInFlight
                        && !lateRead.isDone()
                        && earlyRead.isDone()
                        && earlyRead.join().is("1"));
        window.rules.countIf(SafetyRule.FENCE_AWAITS_APPLY, !lateRead.isDone());
    }

    /** In a group of five, a follower stays with the former leader, and asks it for a fence. */
    static void readInMinority(Window window) throws Exception {
        if (window.deployment.members(window.otherLeader().group()).size() == 5) {
            window.move();
        }
        new LeaderWindows(window).readAtFollowerOfFormerLeader();
    }

    private void readAtFollowerOfFormerLeader() throws Exception {
        requireMemberReads();
        window.require("a group of five", followers.size() == 4);
        SimulatedNode follower = followers.getFirst();
        WindowClient reader = connectFenced(follower);
        window.call(reader, "GET " + key);
        var _ = window.raiseFirewall(List.of(leader, follower), followers.subList(1, 4));
        overwriteAtSuccessor();
        boolean isUnaware =
                leader.isLeader() && window.probe(follower).leaderTracker().isLeader(leader.name());
        expectFreshRead(reader);
        window.rules.countIf(SafetyRule.FENCE_CONFIRMS_LEADERSHIP, isUnaware);
    }

    /** The clients over HTTP use the generic route for commands, whose reads a follower forwards. */
    private WindowClient connectFenced(SimulatedNode follower) throws MissedException {
        return window.connect(follower, Transport.RESP, Transport.WEBSOCKET);
    }

    private void requireMemberReads() throws MissedException {
        window.require("reads on members", leader.config().cluster().reads() == ReadLocation.MEMBER);
    }

    /** Pipelines write during a leadership transfer, while slow disks keep their writes uncommitted. */
    void writeDuringTransfer() throws Exception {
        List<PushStream> streams = new ArrayList<>();
        for (SimulatedNode member : List.of(leader, followers.getFirst(), followers.getLast())) {
            streams.add(new PushStream(
                    window, window.connect(member, Transport.RESP, Transport.WEBSOCKET), "at-" + member));
        }
        window.slowDisks(leader.group(), window.random.millis(20, 120));
        AtomicBoolean hadUnproposedWrites = new AtomicBoolean();
        streams.forEach(stream -> stream.start(window.random.millis(4, 12), _ -> {
            ServerProbe probe = ServerProbe.of(leader);
            // The leader has stopped its writes, and its followers have acknowledged that.
            if (probe != null
                    && !leader.isLeader()
                    && probe.leaderTracker().links().dependents().get() == 0
                    && probe.replicatedLog().hasUnproposedRecords()) {
                hadUnproposedWrites.set(true);
            }
        }));
        Thread.sleep(window.random.millis(10, 60));
        window.elect(followers.getFirst());
        Thread.sleep(window.random.millis(10, 60));
        window.heal();
        for (PushStream stream : streams) {
            stream.check();
        }
        window.rules.countIf(SafetyRule.TRANSFER_COMMITS_ALL_WRITES, hadUnproposedWrites.get());
    }

    /**
     * The successor of a transfer does not wait for the lease. It gets the request for its election at once or after the transfer has
     * timed out, and the former leader hears nothing of the result.
     */
    void hideTransferResult() throws Exception {
        SimulatedNode successor = followers.getFirst();
        WindowClient reader = window.connect(leader);
        Interception request =
                window.inject(window.network.withhold(leader.host(), successor.host(), RaftPayloads.timeoutNow()));
        window.startTransfer(leader, successor);
        window.await("the request for an election", request::hasMatched);
        if (window.random.chance(0.5)) {
            request.resetSender();
            Thread.sleep(window.random.millis(1_100, 1_600));
        }
        followers.forEach(follower -> window.onHeal(window.network.block(follower.host(), leader.host(), _ -> true)));
        request.close();
        overwriteAtSuccessor();
        expectFreshRead(reader);
    }

    /** The followers' wall clocks are off by more than a TTL when one of them takes over. */
    void electWithWrongClock() throws Exception {
        String expired = window.key("expired");
        window.call("SET " + key + " 1 EX 40");
        window.call("SET " + expired + " 1 PX 50");
        window.awaitEffects();
        window.expect("EXISTS " + expired, "0", "a key has outlived its TTL");
        Duration step = Duration.ofSeconds(window.random.oneOf(List.of(55, 55, -55)));
        for (SimulatedNode follower : followers) {
            follower.host().stepWallClock(step);
            window.onHeal(() -> follower.host().stepWallClock(step.negated()));
        }
        window.crash(leader, /* powerCut= */ true);
        var _ = window.awaitSuccessor(leader);
        window.expect("EXISTS " + key, "1", "a failover has shortened a TTL");
        window.expect("EXISTS " + expired, "0", "a failover has revived a key");
        window.rules.countIf(SafetyRule.TIME_IGNORES_WALL_CLOCK, step.isPositive());
    }

    private void overwriteAtSuccessor() throws InterruptedException, MissedException {
        window.call(window.connect(window.awaitSuccessor(leader)), "SET " + key + " 2");
    }

    private void expectFreshRead(WindowClient reader) throws InterruptedException {
        CompletableFuture<Reply> read = window.start(reader, "GET " + key);
        window.awaitEffects();
        window.expectIfAnswered(read, "2", "a read has missed a write of the successor");
    }
}
