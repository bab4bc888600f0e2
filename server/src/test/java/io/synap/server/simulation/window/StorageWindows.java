package io.synap.server.simulation.window;

import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.invariant.SafetyInvariants;
import io.synap.server.simulation.invariant.SafetyRule;
import io.synap.server.simulation.network.Interception;
import io.synap.server.simulation.network.Ports;
import io.synap.server.simulation.raft.RaftPayloads;
import io.synap.server.simulation.window.Window.MissedException;
import io.synap.server.simulation.window.WindowClient.Transport;
import java.io.Closeable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The scripts for power cuts and lost disks. Confined to the window's thread. A member whose files contradict each other after a power
 * cut quarantines them, which {@link SafetyInvariants} reports.
 */
final class StorageWindows {
    private static final String APPLIED_INDEX_FILE = "AGREED";

    private static final int ENTRY_BYTES = 1 << 20;
    private static final int LAST_ENTRY_BYTES = 100_000;

    /** Several election timeouts. */
    private static final Duration ELECTIONS = Duration.ofSeconds(7);

    private final Window window;
    private final SimulatedNode leader;
    private final List<SimulatedNode> followers;

    StorageWindows(Window window) throws MissedException {
        this.window = window;
        leader = window.leader();
        followers = window.peers(leader);
    }

    void cutPowerAtCheckpoint() throws Exception {
        PushStream writes = startWrites(leader, Duration.ofMillis(6));
        boolean wasWriting = cutPowerAfterRenames(followers.getFirst(), List.of(APPLIED_INDEX_FILE), writes);
        window.rules.countIf(SafetyRule.CHECKPOINT_AWAITS_FSYNC, wasWriting);
    }

    void cutPowerAtSnapshot() throws Exception {
        SimulatedNode member = window.random.oneOf(List.of(leader, followers.getFirst()));
        PushStream writes = startWrites(followers.getLast(), Duration.ofMillis(6));
        window.awaitEffects();
        var _ = window.start(window.connect(member, Transport.RESP), "BGSAVE");
        boolean wasWriting = cutPowerAfterRenames(member, List.of(ManifestFile.NAME), writes);
        window.rules.countIf(SafetyRule.SNAPSHOT_AWAITS_FSYNC, wasWriting);
    }

    void cutPowerAfterFullSync() throws Exception {
        SimulatedNode member = followers.getFirst();
        window.crash(member, /* powerCut= */ true);
        member.disk().wipe();
        member.start();
        PushStream writes = startWrites(leader, Duration.ofMillis(15));
        // The member stores an applied index, and then ends its replica mode. After its restart it stores a later
        // index.
        boolean endsReplicaMode = window.random.chance(0.7);
        boolean wasWriting = cutPowerAfterRenames(
                member,
                List.of(APPLIED_INDEX_FILE, endsReplicaMode ? ReplicaOfState.NAME : APPLIED_INDEX_FILE),
                writes);
        window.rules.countIf(SafetyRule.FULL_SYNC_AWAITS_FSYNC, wasWriting && endsReplicaMode);
    }

    private PushStream startWrites(SimulatedNode member, Duration interval) throws MissedException {
        PushStream writes = new PushStream(window, window.connect(member, Transport.RESP), "durable");
        writes.start(interval, _ -> {});
        return writes;
    }

    /**
     * Cuts the power when the member has replaced these files in turn, and returns whether the writes had continued until then. The log
     * is synced once a second, so it then has an unsynced end, unless the files have waited for it.
     */
    private boolean cutPowerAfterRenames(SimulatedNode member, List<String> fileNames, PushStream writes)
            throws Exception {
        Deque<Path> awaited = new ArrayDeque<>(fileNames.stream()
                .map(member.config().persistence().dir()::resolve)
                .toList());
        try (Closeable _ = member.disk().onDurableRename(renamed -> {
            if (renamed.equals(awaited.peek())) {
                awaited.remove();
                if (awaited.isEmpty()) {
                    window.crash(member, /* powerCut= */ true);
                }
            }
        })) {
            window.await("the files " + fileNames + " of " + member, awaited::isEmpty);
        }
        boolean wasWriting = writes.isRunning();
        window.heal();
        window.elect(member);
        writes.check();
        return wasWriting;
    }

    /** A member is killed after its last checkpoint, so Raft applies entries again that its log has already. */
    void reapplyEntries() throws Exception {
        SimulatedNode member = followers.getFirst();
        String counter = window.key("reapplied");
        AtomicBoolean hasCheckpoint = new AtomicBoolean();
        try (Closeable _ = member.disk()
                .onDurableRename(renamed -> hasCheckpoint.compareAndSet(false, renamed.endsWith(APPLIED_INDEX_FILE)))) {
            window.call("INCR " + counter);
            // The member applies the entry, and writes it to its log.
            Thread.sleep(Duration.ofMillis(700));
            window.crash(member, /* powerCut= */ false);
        }
        window.heal();
        window.elect(member);
        window.expect("GET " + counter, "1", "a restart has lost or repeated a write");
        window.rules.countIf(SafetyRule.REAPPLIED_ENTRY_IS_SKIPPED, !hasCheckpoint.get());
    }

    /** A write spans several Raft entries. The leader is lost when its followers have only the first one. */
    void loseLeaderWithinRecord() throws Exception {
        String key = window.key("large");
        window.call("SET " + key + " 1");
        List<Interception> remainders = followers.stream()
                .map(follower -> window.inject(window.network.withhold(
                        leader.host(),
                        follower.host(),
                        RaftPayloads.entryOfSize(LAST_ENTRY_BYTES / 2, ENTRY_BYTES / 2))))
                .toList();
        var _ = window.start(
                window.connect(leader, Transport.RESP), Window.setLarge(key, ENTRY_BYTES + LAST_ENTRY_BYTES));
        window.await("the last entry of the record", () -> remainders.stream().allMatch(Interception::hasMatched));
        ReplicatedLog log = window.probe(leader).replicatedLog();
        window.await("the commit of the first entry", () -> !log.isAtRecordBoundary());
        window.crash(leader, /* powerCut= */ true);
        SimulatedNode successor = window.awaitSuccessor(leader);
        window.expect("STRLEN " + key, "1", "a part of a record has taken effect");
        window.call("SET " + key + " 2");
        window.heal();
        window.elect(window.peers(successor).getFirst());
        window.expect("GET " + key, "2", "a write after an incomplete record is lost");
        window.rules.count(SafetyRule.INCOMPLETE_RECORD_IS_DISCARDED);
    }

    /** Only a bare majority has a write. One of them loses its disk and the others are down, so no leader may be elected. */
    void wipeMemberOfBareMajority() throws Exception {
        String key = window.key("majority");
        List<SimulatedNode> lagging = followers.subList(0, followers.size() / 2);
        SimulatedNode wiped = followers.getLast();
        lagging.forEach(member ->
                window.onHeal(window.network.block(leader.host(), member.host(), port -> port == Ports.RAFT)));
        window.call("SET " + key + " 1");
        window.crash(leader, /* powerCut= */ true);
        followers
                .subList(lagging.size(), followers.size())
                .forEach(member -> window.crash(member, /* powerCut= */ true));
        wiped.disk().wipe();
        wiped.start();
        Thread.sleep(ELECTIONS);
        window.heal();
        window.expect("EXISTS " + key, "1", "a member without its disk has helped to elect a leader");
        window.rules.count(SafetyRule.EMPTY_MEMBER_DOES_NOT_VOTE);
    }
}
