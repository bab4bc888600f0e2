package io.synap.replication.raft;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.oplog.OperationCodec;
import io.synap.replication.TestNode;
import io.synap.replication.TestOperations;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.log.WalOptions;
import io.synap.replication.scheduler.ClusterScheduler;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.FollowerInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how the state machine applies entries and which checkpoints it reports to Ratis. */
final class RaftStateMachineTest {
    private static final long TERM = 2;
    private static final int LARGE_BYTES = 2 << 20;
    private static final WalOptions LOG =
            new WalOptions(FsyncPolicy.OS, 64 << 10, 1 << 10, 4, 32 << 20, 8 << 20, 1_000);

    private final SimulatedFileStore files = new SimulatedFileStore();
    /** Completes when a checkpoint has reached the file of the applied index. */
    private final CompletableFuture<Thread> checkpointing = new CompletableFuture<>();

    private volatile CompletableFuture<Boolean> mayCheckpoint = CompletableFuture.completedFuture(true);
    private final TestNode leader = new TestNode(new SimulatedFileStore(), FsyncPolicy.OS, 1);
    private final TestNode member = new TestNode(files, FsyncPolicy.OS, 2);
    private final ReplicatedLog leading = new ReplicatedLog(leader.log(), LOG, ShardSequenceVector.ZERO, 0);
    private final ReplicatedLog log = new ReplicatedLog(member.log(), LOG, ShardSequenceVector.ZERO, 0);
    private final BlockingQueue<byte[]> proposed = new LinkedBlockingQueue<>(100);
    private final List<String> told = new ArrayList<>();
    private final RaftStateMachine state = new RaftStateMachine(
            SimulatedMember.ALONE,
            log,
            pausingFiles(),
            TestNode.DIRECTORY,
            record -> {
                if (record.shard(0) != 1) {
                    throw new IllegalStateException("it does not fit");
                }
                var _ = log.appendReplayed(record);
            },
            new RecordingRoleListener(),
            new MembershipRpcHandler(
                    new NoOpRoleListener(),
                    appliedIndex -> SimulatedMember.memberStatus(appliedIndex, log),
                    new UnsupportedVersionLogger(ClusterScheduler.system())),
            () -> {});

    private long sequence;
    private long index;

    RaftStateMachineTest() throws IOException {
        leading.becomeLeader(TERM, proposed::add);
    }

    @AfterEach
    void close() throws IOException {
        mayCheckpoint.complete(true);
        leading.close();
        log.close();
        leader.close();
        member.close();
    }

    private FileStore pausingFiles() {
        InvocationHandler pause = (_, method, arguments) -> {
            if (method.getName().equals("create")) {
                checkpointing.complete(Thread.currentThread());
                var _ = mayCheckpoint.get(20, TimeUnit.SECONDS);
            }
            return method.invoke(files, arguments);
        };
        return (FileStore) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {FileStore.class}, pause);
    }

    private void write(int shard, int bytes) {
        awaitTrue(() -> leading.hasCapacity(bytes));
        try (FileIoBuffer buffer = new FileIoBuffer(bytes + 1_000L)) {
            int length = OperationCodec.encode(TestOperations.set("key", new byte[bytes]), buffer.address());
            var _ = leading.append(shard, ++sequence, 1, buffer.address(), length);
            leading.endBatch();
        }
    }

    /** Applies the next proposed entry on the member. */
    private void apply() throws InterruptedException {
        byte[] entry = Objects.requireNonNull(proposed.poll(20, TimeUnit.SECONDS));
        var _ = state.applyTransaction(SimulatedMember.transaction(state, TERM, ++index, entry));
    }

    @Test
    void checkpointNeverEndsInTheMiddleOfAWriteThatSpansSeveralRaftEntries() throws Exception {
        assertThat(state.checkpoint()).isNegative();
        write(1, 10);
        apply();
        assertThat(state.checkpoint()).isEqualTo(1);
        write(1, LARGE_BYTES);
        apply();
        assertThat(state.checkpoint()).isEqualTo(1);
        while (!log.isAtRecordBoundary()) {
            apply();
        }
        assertThat(state.checkpoint()).isEqualTo(index).isGreaterThan(2);
        assertThat(AppliedIndex.read(files, TestNode.DIRECTORY))
                .isEqualTo(new AppliedIndex(TERM, index, TERM, index, log.sequences()));
    }

    @Test
    void entriesAreStillAppliedDuringACheckpointButCloseWaitsForIt() throws Exception {
        mayCheckpoint = new CompletableFuture<>();
        while (index < 2_048) {
            applyEmpty();
        }
        assertThat(checkpointing.get(20, TimeUnit.SECONDS)).isNotEqualTo(Thread.currentThread());
        applyEmpty();

        Thread closing = Thread.ofPlatform().start(state::close);
        awaitTrue(() -> closing.getState() == Thread.State.TIMED_WAITING);
        assertThat(state.getLatestSnapshot()).isNull();
        mayCheckpoint.complete(true);
        closing.join();

        assertThat(Objects.requireNonNull(state.getLatestSnapshot()).getIndex()).isEqualTo(2_048);
        assertThat(told).isEmpty();
    }

    private void applyEmpty() {
        byte[] entry = ByteBuffer.allocate(16).putLong(TERM).putLong(++index).array();
        var _ = state.applyTransaction(SimulatedMember.transaction(state, TERM, index, entry));
    }

    @Test
    void checkpointExcludesEntriesAppliedDuringItsFsync() throws Exception {
        write(1, 10);
        apply();
        FutureTask<Long> checkpoint = new FutureTask<>(state::checkpoint);
        // The simulated disk does nothing while this thread holds its monitor.
        synchronized (files) {
            Thread waiting = Thread.ofPlatform().start(checkpoint);
            awaitTrue(() -> waiting.getState() == Thread.State.TIMED_WAITING);
            write(1, 10);
            apply();
        }
        assertThat(checkpoint.get()).isEqualTo(1);

        SimulatedFileStore afterPowerCut = files.copy();
        afterPowerCut.cutPower();
        afterPowerCut.restorePower(new Random(1));
        try (TestNode restarted = new TestNode(afterPowerCut, FsyncPolicy.OS, 3)) {
            Objects.requireNonNull(AppliedIndex.read(afterPowerCut, TestNode.DIRECTORY))
                    .ensureLogged(restarted.persistence().replicationStorage(1).sequences(), TestNode.DIRECTORY);
        }
    }

    @Test
    void backupAndRestoreOmitRaftAppliedIndex() throws Exception {
        write(1, 10);
        apply();
        assertThat(state.checkpoint()).isEqualTo(1);
        Path backup = Path.of("/backup");
        Path restored = Path.of("/restored");
        BackupCreator.create(member.persistence(), files, backup);
        BackupRestorer.restore(backup, restored, files, Clock.systemUTC(), new Random(1));
        assertThat(AppliedIndex.read(files, TestNode.DIRECTORY)).isNotNull();
        assertThat(AppliedIndex.read(files, backup)).isNull();
        assertThat(AppliedIndex.read(files, restored)).isNull();
    }

    @Test
    void serverIsNotifiedWhenACommittedEntryCannotBeApplied() {
        write(2, 10);
        assertThatThrownBy(this::apply).hasMessage("it does not fit");
        assertThat(told).containsExactly("failed: it does not fit");
    }

    @Test
    void followerRequestsAFullSyncWhenLeaderTellsItToInstallASnapshot() {
        ServerRpcProto leaderInfo = ServerRpcProto.newBuilder()
                .setId(RaftPeerProto.newBuilder()
                        .setId(new ClusterMember("b", "localhost:1").id().toByteString()))
                .build();
        RoleInfoProto role = RoleInfoProto.newBuilder()
                .setFollowerInfo(FollowerInfoProto.newBuilder().setLeaderInfo(leaderInfo))
                .build();
        assertThat(state.notifyInstallSnapshotFromLeader(role, TermIndex.valueOf(1, 1)))
                .isNotDone();
        assertThat(told).containsExactly("copy b");
    }

    private final class RecordingRoleListener extends NoOpRoleListener {
        @Override
        public void onFullSyncNeeded(String name) {
            told.add("copy " + name);
        }

        @Override
        public void onFailure(Throwable reason) {
            told.add("failed: " + reason.getMessage());
        }
    }
}
