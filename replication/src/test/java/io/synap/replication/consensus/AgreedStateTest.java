package io.synap.replication.consensus;

import static io.synap.replication.Conditions.awaitTrue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.operation.OperationCodec;
import io.synap.replication.Operations;
import io.synap.replication.TestNode;
import io.synap.replication.backup.Backup;
import io.synap.replication.backup.Restore;
import io.synap.replication.files.NativeBuffer;
import io.synap.replication.files.SimulatedFiles;
import io.synap.replication.history.SequenceVector;
import io.synap.replication.log.AgreedLog;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.LogOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.FollowerInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What Ratis is told about a member's data, and what it does with entries. */
final class AgreedStateTest {
    private static final long TERM = 2;
    private static final int LARGE_BYTES = 2 << 20;
    private static final LogOptions LOG =
            new LogOptions(FsyncPolicy.OS, 64 << 10, 1 << 10, 4, 32 << 20, 8 << 20, 1_000);

    private final SimulatedFiles files = new SimulatedFiles();
    private final TestNode leader = new TestNode(new SimulatedFiles(), FsyncPolicy.OS, 1);
    private final TestNode member = new TestNode(files, FsyncPolicy.OS, 2);
    private final AgreedLog leading = new AgreedLog(leader.log(), LOG, SequenceVector.ZERO, 0);
    private final AgreedLog log = new AgreedLog(member.log(), LOG, SequenceVector.ZERO, 0);
    private final BlockingQueue<byte[]> proposed = new LinkedBlockingQueue<>(100);
    private final List<String> told = new ArrayList<>();
    private final AgreedState state = new AgreedState(
            SimulatedMember.ALONE,
            log,
            files,
            TestNode.DIRECTORY,
            record -> {
                if (record.shard(0) != 1) {
                    throw new IllegalStateException("it does not fit");
                }
                var _ = log.appendReplayed(record);
            },
            new ToldOffice(),
            place -> SimulatedMember.standing(place, log));

    private long sequence;
    private long index;

    AgreedStateTest() throws IOException {
        leading.lead(TERM, proposed::add);
    }

    @AfterEach
    void close() throws IOException {
        leading.close();
        log.close();
        leader.close();
        member.close();
    }

    private void write(int shard, int bytes) {
        awaitTrue(() -> leading.hasRoom(bytes));
        try (NativeBuffer buffer = new NativeBuffer(bytes + 1_000L)) {
            int length = OperationCodec.encode(Operations.set("key", new byte[bytes]), buffer.address());
            var _ = leading.append(shard, ++sequence, 1, buffer.address(), length);
            leading.nudge();
        }
    }

    /** Gives the next entry to the member. */
    private void apply() throws InterruptedException {
        byte[] entry = Objects.requireNonNull(proposed.poll(20, TimeUnit.SECONDS));
        var _ = state.applyTransaction(SimulatedMember.transaction(state, TERM, ++index, entry));
    }

    @Test
    void aPlaceLiesBeforeAnUnfinishedRecord() throws Exception {
        assertThat(state.keep()).isNegative();
        write(1, 10);
        apply();
        assertThat(state.keep()).isEqualTo(1);
        write(1, LARGE_BYTES);
        apply();
        assertThat(state.keep()).isEqualTo(1);
        while (!log.isBetweenRecords()) {
            apply();
        }
        assertThat(state.keep()).isEqualTo(index).isGreaterThan(2);
        assertThat(Place.of(files, TestNode.DIRECTORY)).isEqualTo(new Place(TERM, index, TERM, index, log.sequences()));
    }

    @Test
    void aBackupBelongsToNoCluster() throws Exception {
        write(1, 10);
        apply();
        assertThat(state.keep()).isEqualTo(1);
        Path backup = Path.of("/backup");
        Path restored = Path.of("/restored");
        Backup.create(member.persistence(), files, backup);
        Restore.restore(backup, restored, files, Clock.systemUTC(), new Random(1));
        assertThat(Place.of(files, TestNode.DIRECTORY)).isNotNull();
        assertThat(Place.of(files, backup)).isNull();
        assertThat(Place.of(files, restored)).isNull();
    }

    @Test
    void whatDoesNotFitStopsTheMember() {
        write(2, 10);
        assertThatThrownBy(this::apply).hasMessage("it does not fit");
        assertThat(told).containsExactly("failed: it does not fit");
    }

    @Test
    void aMemberThatIsTooFarBehindCopiesTheLeader() {
        ServerRpcProto leaderInfo = ServerRpcProto.newBuilder()
                .setId(RaftPeerProto.newBuilder()
                        .setId(new Member("b", "localhost:1").id().toByteString()))
                .build();
        RoleInfoProto role = RoleInfoProto.newBuilder()
                .setFollowerInfo(FollowerInfoProto.newBuilder().setLeaderInfo(leaderInfo))
                .build();
        assertThat(state.notifyInstallSnapshotFromLeader(role, TermIndex.valueOf(1, 1)))
                .isNotDone();
        assertThat(told).containsExactly("copy b");
    }

    private final class ToldOffice extends SilentOffice {
        @Override
        public void needsCopy(String name) {
            told.add("copy " + name);
        }

        @Override
        public void failed(Throwable reason) {
            told.add("failed: " + reason.getMessage());
        }
    }
}
