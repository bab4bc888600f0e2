package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.LruLfuMode;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.fullsync.HashSeed;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.raft.AppliedIndex;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.ClusterQuorumRecovery;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.RaftNode;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** A spare starts with the directory that it had in another cluster, whose sequences are higher in all shards. */
@Tag("nightly")
@Timeout(120)
final class ForeignSpareTest {
    @TempDir
    Path folder;

    private final String formerLeader = "a@127.0.0.1:" + TestPorts.free();
    private final String leader = "b@127.0.0.1:" + TestPorts.free();
    private final String spare = "s@127.0.0.1:" + TestPorts.free();

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void spareWithDataOfOtherClusterNeitherVotesNorServesReads(boolean formerClusterRuns) throws IOException {
        try (TestServer present = start("b", false, leader)) {
            try (TestServer former = start("a", false, formerLeader)) {
                write(former, 2_000, "former");
                try (TestServer copy = start("s", true, formerLeader, spare)) {
                    copy.awaitCopyOf(former);
                }
                write(present, 1, "present");
                if (formerClusterRuns) {
                    assertNoVote(present);
                }
            }
            if (!formerClusterRuns) {
                assertNoVote(present);
            }
        }
    }

    @Test
    void standbyWithAnotherClustersDataCannotVoteEvenWhenThereIsNoLeader() throws IOException {
        try (TestServer former = start("a", false, formerLeader)) {
            write(former, 2_000, "former");
            try (TestServer copy = start("s", true, formerLeader, spare)) {
                copy.awaitCopyOf(former);
            }
        }
        try (TestServer present = start("b", false, leader)) {
            write(present, 1, "present");
            SynapServer led = present.instance();
            try (TestServer _ = start(folder.resolve("own"), "s", false, leader, spare)) {
                awaitVote(folder.resolve("own"));
            }
            // It loads its data again when it steps down, and does not answer meanwhile.
            Eventually.until(() -> !present.instance().equals(led));
            assertThat(status().leader()).isEmpty();
            assertThat(RaftNode.hasRaftLog(
                            Objects.requireNonNull(present.storage().storage()), group()))
                    .as("a voter could return from a full sync")
                    .isTrue();
            Logger logger =
                    (Logger) LoggerFactory.getLogger(MemberFullSync.class.getPackageName() + ".SpareLeaderTracker");
            AtomicInteger polls = new AtomicInteger();
            AppenderBase<ILoggingEvent> counter = new AppenderBase<>() {
                @Override
                protected void append(ILoggingEvent event) {
                    if (event.getMessage().equals("no leader answers")) {
                        polls.incrementAndGet();
                    }
                }
            };
            counter.start();
            logger.addAppender(counter);
            logger.setLevel(Level.DEBUG);
            try (TestServer moved = start("s", false, leader, spare)) {
                BooleanSupplier hasEnded =
                        () -> moved.storage().replicaOfState().isPrimary();
                Eventually.until(() -> polls.get() >= 5 || hasEnded.getAsBoolean());
                assertThat(hasEnded.getAsBoolean())
                        .as("it has ended its full sync, to vote")
                        .isFalse();
            } finally {
                logger.setLevel(null);
                logger.detachAppender(counter);
            }
        }
    }

    /** A directory is in this state from the end of a full sync until its server has joined. */
    @Test
    void nodeWithDataButNoRaftLogGetsAFullSyncBeforeItVotes() throws IOException {
        try (TestServer present = start("b", false, leader)) {
            write(present, 1, "present");
            try (TestServer former = start(folder.resolve("s"), "a", false, formerLeader)) {
                write(former, 2_000, "former");
            }
            Files.move(folder.resolve("s/consensus"), folder.resolve("consensus"));
            try (TestServer moved = start("s", false, leader, spare)) {
                awaitVote(folder.resolve("s"));
                group().transferLeadership("b", 0);
                Eventually.until(() -> moved.node().role() == ReplicationRole.PRIMARY);
                assertThat(moved.redis("GET", "key0")).isEqualTo("present");
            }
        }
    }

    @Test
    void nodeThatIsJoiningDuringAForcedQuorumRecoveryStillBecomesAVoter() throws IOException {
        try (TestServer former = start("b", false, leader)) {
            for (int i = 0; i < 300; i++) {
                write(former, 1, "former");
            }
            try (TestServer copy = start("s", true, leader, spare)) {
                copy.awaitCopyOf(former);
            }
        }
        try (TestServer former = startWithoutReplication()) {
            write(former, 1, "missed");
        }
        try (TestServer joiner = start("s", false, leader, spare)) {
            // The joiner learns an applied index, and cannot catch up to it.
            try (TestServer former = startWithoutReplication()) {
                write(former, 1, "missed");
                Eventually.holds(() -> !group().fetchSpares("b").isEmpty());
            }
            recover(folder.resolve("b"));
            try (TestServer recovered = start("b", false, leader)) {
                write(recovered, 1, "present");
                Eventually.until(() -> joiner.storage().replicaOfState().isPrimary());
                AppliedIndex applied = group().fetchMemberStatus("b").appliedIndex();
                assertThat(storedIndex("s"))
                        .isLessThanOrEqualTo(Objects.requireNonNull(applied).index());
                awaitVote(folder.resolve("s"));
            }
        }
    }

    @Test
    void resyncFromLaggingPeerDoesNotLowerAppliedRaftIndexOfVoter() throws IOException {
        try (TestServer first = start("b", false, leader)) {
            write(first, 1, "early");
        }
        byte[] checkpoint = Files.readAllBytes(folder.resolve("b/AGREED"));
        try (TestServer first = start("b", false, leader)) {
            write(first, 1, "late");
            try (TestServer _ = start("s", false, leader, spare)) {
                awaitVote(folder.resolve("s"));
            }
        }
        // As after a crash before the next checkpoint.
        Files.write(folder.resolve("b/AGREED"), checkpoint);
        long own = storedIndex("s");
        assertThat(own).isGreaterThan(storedIndex("b"));
        try (TestServer _ = start("b", false, leader)) {
            String source = "127.0.0.1:" + group().fetchMemberStatus("b").replicationPort();
            ReplicaOfState replicaOf = new ReplicaOfState(source, "", true, ShardSequenceVector.ZERO);
            replicaOf.write(new DiskFileStore(), folder.resolve("s"));
            try (TestServer voter = start("s", false, leader, spare)) {
                Eventually.until(() -> voter.storage().replicaOfState().isPrimary());
                assertThat(storedIndex("s")).isGreaterThanOrEqualTo(own);
            }
        }
    }

    @Test
    void voterDoesNotAcceptAFullSyncThatEndsBeforeItsOwnRaftLogBegins() throws IOException {
        try (TestServer first = start("b", false, leader)) {
            write(first, 1, "early");
        }
        byte[] checkpoint = Files.readAllBytes(folder.resolve("b/AGREED"));
        try (TestServer first = start("b", false, leader)) {
            write(first, 1, "late");
            try (TestServer _ = start("s", false, leader, spare)) {
                awaitVote(folder.resolve("s"));
            }
        }
        // As after a crash before the next checkpoint, with operations that only the other voter has applied.
        Files.write(folder.resolve("b/AGREED"), checkpoint);
        long own = storedIndex("s");
        DiskFileStore files = new DiskFileStore();
        new AppliedIndex(2, own, 2, 1, ShardSequenceVector.of(_ -> 1_000)).write(files, folder.resolve("s"));
        Logger logger = (Logger) LoggerFactory.getLogger(MemberFullSync.class);
        AtomicBoolean hasWarned = new AtomicBoolean();
        AppenderBase<ILoggingEvent> warnings = watch(logger, "entries that it had applied", hasWarned);
        try (TestServer _ = start("b", false, leader)) {
            String source = "127.0.0.1:" + group().fetchMemberStatus("b").replicationPort();
            ReplicaOfState replicaOf = new ReplicaOfState(source, "", true, ShardSequenceVector.ZERO);
            FullSyncReceiver.quarantine(files, folder.resolve("s"), replicaOf, Clock.systemUTC());
            try (TestServer _ = start("s", false, leader, spare)) {
                Eventually.holds(() -> hasWarned.get() || storedIndex("s") != own);
                assertThat(storedIndex("s")).isEqualTo(own);
            }
        } finally {
            logger.detachAppender(warnings);
        }
    }

    private static AppenderBase<ILoggingEvent> watch(Logger logger, String text, AtomicBoolean isLogged) {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                isLogged.compareAndSet(false, event.getMessage().contains(text));
            }
        };
        appender.start();
        logger.addAppender(appender);
        return appender;
    }

    private long storedIndex(String name) throws IOException {
        String line = Files.readAllLines(folder.resolve(name + "/AGREED")).get(2);
        return Long.parseLong(line.substring("index ".length()));
    }

    private TestServer startWithoutReplication() throws IOException {
        return TestServer.restarting(
                folder.resolve("b"),
                TestServer.NO_AUDIT_EVENTS,
                "replication.enabled=false",
                "cluster.enabled=true",
                "cluster.node=b",
                "cluster.nodes=[" + leader + "]");
    }

    private static void recover(Path data) throws IOException {
        DiskFileStore files = new DiskFileStore();
        SecureRandom random = new SecureRandom();
        EngineOptions options = new EngineOptions(HashSeed.of(files, data, random), LruLfuMode.LRU, 1 << 20);
        try (StorageEngine engine = new StorageEngine(options);
                ClusterQuorumRecovery recovery =
                        new ClusterQuorumRecovery(files, data, engine, Clock.systemUTC(), random)) {
            recovery.recover(true);
        }
    }

    private RaftGroupClient group() throws IOException {
        RaftGroupClient group = new RaftGroupClient(List.of(ClusterMember.parse(leader)), null);
        var _ = group.discoverAndAdoptCluster(ClusterMember.parse(leader));
        return group;
    }

    private ClusterStatus status() {
        try {
            return group().fetchClusterStatus();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void awaitVote(Path data) {
        Eventually.until(() -> status().member("s").isPresent() && !Files.exists(data.resolve("JOINING")));
    }

    private void assertNoVote(TestServer present) throws IOException {
        Logger logger = (Logger) LoggerFactory.getLogger(MemberFullSync.class);
        AtomicBoolean hasWarned = new AtomicBoolean();
        AppenderBase<ILoggingEvent> warnings = watch(logger, "from another cluster", hasWarned);
        try (TestServer moved = start("s", false, leader, spare)) {
            // This takes several polls of the leader, each of which can promote the spare.
            Eventually.until(hasWarned::get);
            assertThat(Objects.requireNonNull(moved.node().leaderTracker()).hasLeaderContact())
                    .as("it may serve local reads")
                    .isFalse();
            assertThat(moved.storage().replicaOfState().isPrimary())
                    .as("it has ended its full sync, to vote")
                    .isFalse();
            assertThat(present.redis("GET", "key0")).isEqualTo("present");
        } finally {
            logger.detachAppender(warnings);
        }
    }

    private TestServer start(String name, boolean isSpare, String... nodes) throws IOException {
        return start(folder.resolve(name), name, isSpare, nodes);
    }

    private static TestServer start(Path data, String name, boolean isSpare, String... nodes) throws IOException {
        return TestServer.restarting(
                data,
                TestServer.NO_AUDIT_EVENTS,
                "cluster.enabled=true",
                "cluster.spare=" + isSpare,
                "cluster.node=" + name,
                "cluster.nodes=[" + String.join(",", nodes) + "]");
    }

    private static void write(TestServer member, int keys, String value) {
        Eventually.until(() -> member.node().role() == ReplicationRole.PRIMARY);
        String[] command = IntStream.range(0, keys)
                .mapToObj(i -> " key" + i + " " + value)
                .reduce("MSET", String::concat)
                .split(" ");
        assertThat(member.redis(command)).isEqualTo("OK");
    }
}
