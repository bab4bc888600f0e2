package io.synap.replication.log;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.oplog.OperationCodec;
import io.synap.replication.FakeStateMachine;
import io.synap.replication.SeededTestRunner;
import io.synap.replication.TestNode;
import io.synap.replication.TestOperations;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader and a follower; the test decides what is committed, and when. */
final class ReplicatedLogTest {
    private static final long TERM = 3;
    private static final int SHARDS = 4;
    private static final int LARGE_BYTES = 3 << 20;

    /** A cluster member with its state machine, its local WAL and its replicated log. */
    private static final class Member implements AutoCloseable {
        private final FakeStateMachine state = new FakeStateMachine();
        private final OperationLog own;
        private final ReplicatedLog log;
        private final FileIoBuffer buffer = new FileIoBuffer(LARGE_BYTES + 1_000);
        private long time;

        Member(long seed) throws IOException {
            this(seed, false);
        }

        Member(long seed, boolean stepped) throws IOException {
            this(seed, stepped, ReplicatedLog.LEASE_NANOS_MAX);
        }

        Member(long seed, boolean stepped, long leaseNanos) throws IOException {
            WalOptions options =
                    new WalOptions(FsyncPolicy.OS, 64 << 10, 1 << 10, 4, 32 << 20, 8 << 20, 1_000, stepped);
            own = WalFiles.open(
                    new SimulatedFileStore(),
                    TestNode.DIRECTORY,
                    options,
                    ReplicationHistoryId.random(new Random(seed)),
                    1,
                    List.of(),
                    ShardSequenceVector.ZERO,
                    Clock.systemUTC(),
                    new Random(seed));
            log = new ReplicatedLog(own, options, ShardSequenceVector.ZERO, leaseNanos);
        }

        /** Executes a write as a leader does; returns the position that it waits for. */
        long write(int shard, String key, int bytes) {
            awaitTrue(() -> log.hasCapacity(bytes + 100L));
            return append(shard, key, bytes);
        }

        long append(int shard, String key, int bytes) {
            int length = OperationCodec.encode(TestOperations.set(key, new byte[bytes]), buffer.address());
            long sequence = state.sequence(shard) + 1;
            state.replay(shard, sequence, ++time, buffer.address());
            long position = log.append(shard, sequence, time, buffer.address(), length);
            log.endBatch();
            return position;
        }

        boolean agree(long term, byte[] entry) {
            try {
                return log.applyCommitted(term, entry, this::replay);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private void replay(WalRecordBuilder record) {
            for (int i = 0; i < record.count(); i++) {
                state.replay(record.shard(i), record.sequence(i), record.time(), record.operation(i));
            }
            var _ = log.appendReplayed(record);
        }

        @Override
        public void close() throws IOException {
            log.close();
            own.close();
            buffer.close();
        }
    }

    private final Member leader = new Member(1);
    private final Member follower = new Member(2);
    private final BlockingQueue<byte[]> proposed = new LinkedBlockingQueue<>(10_000);

    ReplicatedLogTest() throws IOException {
        leader.log.becomeLeader(TERM, proposed::add);
    }

    @AfterEach
    void close() throws IOException {
        leader.close();
        follower.close();
    }

    private byte[] next() throws InterruptedException {
        byte[] entry = proposed.poll(20, TimeUnit.SECONDS);
        assertThat(entry).as("an entry").isNotNull();
        return entry;
    }

    private void agreeUntil(long position) throws InterruptedException {
        while (leader.log.synced() < position) {
            byte[] entry = next();
            assertThat(leader.agree(TERM, entry)).isTrue();
            assertThat(follower.agree(TERM, entry)).isTrue();
        }
    }

    private void assertSameContent() {
        for (int shard = 0; shard < SHARDS; shard++) {
            assertThat(follower.state.content(shard)).isEqualTo(leader.state.content(shard));
        }
        assertThat(follower.log.sequences()).isEqualTo(leader.log.sequences());
    }

    @Test
    void committedWritesYieldSameStateOnLeaderAndFollower() {
        SeededTestRunner.run(3, seed -> {
            Random random = new Random(seed);
            long last = 0;
            try {
                for (int i = 0; i < 200; i++) {
                    int bytes = random.nextInt(20) == 0 ? random.nextInt(100_000) : random.nextInt(300);
                    last = leader.write(random.nextInt(SHARDS), "key" + random.nextInt(50), bytes);
                    if (random.nextInt(4) == 0) {
                        agreeUntil(last);
                    }
                }
                agreeUntil(last);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
            assertSameContent();
        });
    }

    @Test
    void largeRecordIsSplitAcrossRaftEntries() throws InterruptedException {
        long position = leader.write(1, "large", LARGE_BYTES);
        byte[] first = next();
        assertThat(first).hasSize(ReplicatedLog.ENTRY_BYTES_MAX);
        assertThat(leader.agree(TERM, first)).isTrue();
        assertThat(follower.agree(TERM, first)).isTrue();
        assertThat(follower.log.isAtRecordBoundary()).isFalse();
        assertThat(leader.log.synced()).isZero();
        agreeUntil(position);
        assertThat(follower.log.isAtRecordBoundary()).isTrue();
        assertSameContent();
    }

    @Test
    void writeEntersTheLocalWalOnlyAfterRaftCommitsIt() throws InterruptedException {
        long position = leader.write(1, "a", 10);
        byte[] entry = next();
        assertThat(leader.log.synced()).isLessThan(position);
        assertThat(leader.own.appended()).isZero();
        leader.agree(TERM, entry);
        assertThat(leader.log.synced()).isEqualTo(position);
        assertThat(leader.own.appended()).isPositive();
    }

    @Test
    void leaderStepsDownOnGapInCommittedEntries() throws InterruptedException {
        List<Throwable> reasons = new ArrayList<>();
        leader.log.onStepDown(reasons::add);
        long first = leader.write(1, "a", 10);
        byte[] lost = next();
        leader.write(1, "b", 10);
        byte[] later = next();
        follower.agree(TERM, later);
        leader.agree(TERM, later);
        assertThat(follower.state.operations(1)).isZero();
        assertThat(leader.log.hasCapacity(1)).isFalse();
        assertThat(reasons).hasSize(1);
        // It comes too late, because another member can have taken over.
        assertThat(leader.agree(TERM, lost)).isFalse();
        assertThat(leader.log.synced()).isLessThan(first);
        assertThat(leader.log.readBarrier()).isEqualTo(Long.MAX_VALUE);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 3})
    void raftEntryWithOutOfSequenceWriteIsNotAppliedAndLeaderStepsDown(long wrong) throws Exception {
        agreeUntil(leader.write(1, "a", 10));
        long safe = leader.log.synced();
        byte[] entry = joined(misnumbered(2, 1), misnumbered(1, wrong));
        byte[] later = misnumbered(3, 1);
        ByteBuffer.wrap(later).putLong(Long.BYTES, leader.log.lastEntryNumber() + 2);

        assertThat(follower.agree(TERM, entry)).isTrue();
        assertThat(follower.agree(TERM, later)).isTrue();
        assertThat(leader.agree(TERM, entry)).isTrue();

        assertThat(follower.log.sequences().total()).isEqualTo(1);
        assertThat(leader.log.sequences().total()).isEqualTo(1);
        assertThat(leader.log.synced()).isEqualTo(safe);
        assertThat(leader.log.readBarrier()).as("it is deposed").isEqualTo(Long.MAX_VALUE);

        follower.log.becomeLeader(TERM + 1, proposed::add);
        long position = follower.write(1, "b", 10);
        follower.agree(TERM + 1, next());
        assertThat(follower.log.synced()).isEqualTo(position);
    }

    /** Returns a Raft entry whose operation has the given, possibly wrong, sequence number. */
    private byte[] misnumbered(int shard, long sequence) throws InterruptedException {
        int length = OperationCodec.encode(TestOperations.set("key", new byte[1]), leader.buffer.address());
        var _ = leader.log.append(shard, sequence, 1, leader.buffer.address(), length);
        leader.log.endBatch();
        return next();
    }

    /** Returns the first entry with the records of the second appended. */
    private static byte[] joined(byte[] first, byte[] second) {
        int more = second.length - ReplicatedLog.HEADER_BYTES;
        return ByteBuffer.allocate(first.length + more)
                .put(first)
                .put(second, ReplicatedLog.HEADER_BYTES, more)
                .array();
    }

    @Test
    void followerThrowsWhenItDetectsThatItSkippedACommittedEntry() throws InterruptedException {
        leader.write(1, "a", 10);
        leader.agree(TERM, next());

        assertThatThrownBy(() -> {
                    for (int i = 0; i < ReplicatedLog.SHALLOW_IN_FLIGHT_MAX; i++) {
                        agreeUntil(leader.write(1, "b", 10));
                    }
                })
                .hasMessageContaining("start it with an empty folder");
    }

    @ParameterizedTest
    @CsvSource({"0, 10, 4", "100, 10, 32", "100, 1000000, 4"})
    void pipelineIsDeepOnlyForSmallEntriesAtADistance(int roundTripMillis, int bytes, int expectedEntries)
            throws IOException {
        try (Member member = new Member(3, true)) {
            member.log.becomeLeader(TERM, proposed::add);
            member.log.setRoundTrip(TimeUnit.MILLISECONDS.toNanos(roundTripMillis));
            do {
                var _ = member.write(1, "a", bytes);
            } while (member.log.proposeNextEntry() && proposed.size() <= ReplicatedLog.IN_FLIGHT_MAX);
            assertThat(proposed).hasSize(expectedEntries);

            // If Raft rejects the first entry, a follower ignores the others. That is no sign of lost data.
            proposed.stream().skip(1).forEach(entry -> follower.agree(TERM, entry));
            assertThat(follower.state.operations(1)).isZero();

            member.agree(TERM, proposed.remove());
            assertThat(member.log.proposeNextEntry()).isTrue();
            // The leader proposed this entry after the commit of the first.
            assertThatThrownBy(() -> follower.agree(TERM, List.copyOf(proposed).getLast()))
                    .hasMessageContaining("start it with an empty folder");
        }
    }

    @Test
    void noEntryIsProposedAfterStepDown() throws InterruptedException {
        leader.write(1, "a", 10);
        next();
        leader.log.stepDown(new IOException("refused"));
        // A thread that had asked for capacity before may still append.
        leader.append(1, "b", 10);
        assertThat(leader.log.proposeNextEntry()).isFalse();
        assertThat(proposed).isEmpty();
    }

    @Test
    void becomingLeaderOfANewTermThrowsWhileStillLeadingTheOldTerm() {
        assertThatThrownBy(() -> leader.log.becomeLeader(TERM + 1, proposed::add))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void writeExecutedInOneTermButAppendedToRaftLogInALaterTermIsNotApplied() throws InterruptedException {
        leader.write(1, "a", 10);
        byte[] entry = next();
        assertThat(follower.agree(TERM + 1, entry)).isTrue();
        assertThat(follower.state.operations(1)).isZero();
        assertThat(leader.agree(TERM + 1, entry)).isTrue();
        assertThat(leader.log.hasCapacity(1)).isFalse();
        assertThat(leader.log.synced()).isZero();
    }

    @Test
    void readWithoutLeaderLeaseWaitsUntilANewRaftEntryCommits() throws InterruptedException {
        long asked = leader.log.readBarrier();
        assertThat(asked).isPositive();
        byte[] proof = next();
        // The entry was proposed before this read, so it proves nothing for it.
        long later = leader.log.readBarrier();
        assertThat(later).isGreaterThan(asked);
        leader.agree(TERM, proof);
        assertThat(leader.log.synced()).isEqualTo(asked);
        leader.agree(TERM, next());
        assertThat(leader.log.synced()).isEqualTo(later);
        awaitTrue(this::isLeased);
    }

    /** The followers count the lease from their receipt of the entry, which can be long before the leader sees the commit. */
    @Test
    void entryThatIsCommittedAfterTheLeaseDurationGivesNoLease() throws InterruptedException {
        var _ = leader.write(1, "a", 10);
        byte[] entry = next();
        long proposedBefore = System.nanoTime();
        awaitTrue(() -> System.nanoTime() - proposedBefore > ReplicatedLog.LEASE_NANOS_MAX);

        leader.agree(TERM, entry);

        assertThat(leader.log.readBarrier()).isGreaterThan(leader.log.synced());
    }

    @Test
    void leadershipTransferDisablesLeaseReadsForRestOfTerm() throws Exception {
        agreeUntil(leader.write(1, "a", 10));
        FutureTask<Boolean> resigning = new FutureTask<>(() -> leader.log.commitAllAndStopLeading(20_000));
        Thread.startVirtualThread(resigning);
        leader.agree(TERM, next());
        assertThat(resigning.get()).isTrue();

        assertThat(leader.log.readBarrier()).as("a read waits").isGreaterThan(leader.log.synced());

        // Nobody has taken over yet, but the member that was asked still can.
        leader.log.becomeLeader(TERM, proposed::add);
        agreeUntil(leader.write(1, "b", 10));
        assertThat(leader.log.readBarrier()).as("each read needs a proof").isGreaterThan(leader.log.synced());
    }

    @Test
    void readAfterReelectionNeedsFreshQuorumConfirmationOfLeadership() throws Exception {
        try (Member member = new Member(3, true)) {
            member.log.becomeLeader(TERM, proposed::add);
            FutureTask<Boolean> resigning = new FutureTask<>(() -> member.log.commitAllAndStopLeading(20_000));
            Thread.startVirtualThread(resigning);
            awaitTrue(member.log::proposeNextEntry);
            long neverProposed = member.log.readBarrier();
            member.agree(TERM, next());
            assertThat(resigning.get()).isTrue();
            member.log.completeTransferAsFollower();
            assertThat(member.log.synced()).isGreaterThanOrEqualTo(neverProposed);

            member.log.becomeLeader(TERM + 2, proposed::add);

            assertThat(member.log.readBarrier()).isGreaterThan(member.log.synced());
        }
    }

    /** Returns a leader without a lease, whose first entry is committed. The test confirms its rounds of heartbeats. */
    private Member leaderWithHeartbeats(List<Long> rounds) throws Exception {
        Member member = new Member(3, true, 0);
        member.log.becomeLeader(TERM, new ReplicatedLog.Proposer() {
            @Override
            public void propose(byte[] entry) {
                proposed.add(entry);
            }

            @Override
            public boolean confirmLeadership(long term, long position) {
                return rounds.add(position);
            }
        });
        long first = proposeRead(member);
        assertThat(rounds).as("the first barrier needs an entry").isEmpty();
        member.agree(TERM, next());
        assertThat(member.log.synced()).isEqualTo(first);
        return member;
    }

    private static long proposeRead(Member member) {
        long position = member.log.readBarrier();
        assertThat(member.log.proposeNextEntry()).isTrue();
        return position;
    }

    @Test
    void readsShareARoundOfHeartbeatsThatBeginsAfterThem() throws Exception {
        List<Long> rounds = new ArrayList<>();
        try (Member member = leaderWithHeartbeats(rounds)) {
            long shared = member.log.readBarrier();
            assertThat(proposeRead(member)).isEqualTo(shared);
            long later = proposeRead(member);
            assertThat(rounds).containsExactly(shared, later);
            assertThat(proposed).isEmpty();

            member.log.onLeadershipConfirmed(TERM + 1, later);
            assertThat(member.log.synced()).as("another term confirms nothing").isLessThan(shared);
            member.log.onLeadershipConfirmed(TERM, shared);
            assertThat(member.log.synced()).isEqualTo(shared).isLessThan(later);
            member.log.onLeadershipConfirmed(TERM, later);
            assertThat(member.log.synced()).isEqualTo(later);
        }
    }

    @Test
    void onlyAnUnproposedWriteServesAsReadBarrier() throws Exception {
        List<Long> rounds = new ArrayList<>();
        try (Member member = leaderWithHeartbeats(rounds)) {
            long write = member.write(1, "a", 10);
            assertThat(member.log.readBarrier(write)).isEqualTo(write);
            assertThat(member.log.proposeNextEntry()).isTrue();

            long laterRead = member.log.readBarrier(write);
            member.agree(TERM, next());

            assertThat(member.log.synced()).isEqualTo(write).isLessThan(laterRead);
            assertThat(rounds).isEmpty();
            long unproposed = member.write(1, "b", 10);
            member.log.stepDown(new IllegalStateException("another member leads"));
            assertThat(member.log.readBarrier(unproposed)).isEqualTo(Long.MAX_VALUE);
        }
    }

    @Test
    void heartbeatsCommitNoWrite() throws Exception {
        try (Member member = leaderWithHeartbeats(new ArrayList<>())) {
            long earlierRead = proposeRead(member);
            long write = member.write(1, "a", 10);
            assertThat(member.log.proposeNextEntry()).isTrue();
            long laterRead = proposeRead(member);

            member.log.onLeadershipConfirmed(TERM, earlierRead);
            member.log.onLeadershipConfirmed(TERM, laterRead);
            assertThat(member.log.synced()).isEqualTo(earlierRead).isLessThan(write);

            member.agree(TERM, next());
            assertThat(member.log.synced()).isEqualTo(laterRead);
        }
    }

    /** Whether reads need no barrier, just after an entry was committed. */
    private boolean isLeased() {
        long position = leader.log.readBarrier();
        byte[] entry = position == 0 ? null : proposed.poll();
        if (entry != null) {
            leader.agree(TERM, entry);
        }
        return position == 0;
    }
}
