package io.synap.replication.raft;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.DiskFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The only member of a group has led in two terms, with a torn write between them. Each test damages a copy of its Raft files. */
final class RaftStorageCheckTest {
    private static final String CLOSED = "log_0-2";
    private static final String OPEN = "log_inprogress_3";
    private static final long LAST = 5;
    private static final byte[] TORN_ENTRY = {100, 1, 2, 3};

    @TempDir
    static Path original;

    private Path folder;

    @BeforeAll
    static void leadTwice() throws IOException {
        List<ClusterMember> alone = InProcessRaftMember.threeOnFreePorts().subList(0, 1);
        lead(alone);
        Files.write(
                RaftLogSegment.segmentsAfter(originalFolder(), -1).getLast(), TORN_ENTRY, StandardOpenOption.APPEND);
        lead(alone);
    }

    private static void lead(List<ClusterMember> alone) throws IOException {
        try (InProcessRaftMember member = new InProcessRaftMember(alone, "a", original)) {
            awaitTrue(() -> member.term > 0);
            member.log.becomeLeader(member.term, member.consensus);
            for (int i = 0; i < 2; i++) {
                long before = member.operations();
                member.write();
                awaitTrue(() -> member.operations() > before);
            }
        }
    }

    private static Path originalFolder() throws IOException {
        Path directory = original.resolve("a");
        return RaftNode.raftStorageDirectory(
                directory, Objects.requireNonNull(RaftNode.clusterIdOf(new DiskFileStore(), directory)));
    }

    @BeforeEach
    void copy(@TempDir Path copy) throws IOException {
        folder = copy.resolve("group");
        Path from = originalFolder();
        try (Stream<Path> all = Files.walk(from)) {
            for (Path each : all.toList()) {
                Files.copy(each, folder.resolve(from.relativize(each)));
            }
        }
    }

    private Path file(String name) {
        return folder.resolve(RaftNode.CURRENT_DIRECTORY).resolve(name);
    }

    private long check() throws IOException {
        return RaftStorageCheck.verifyAndRepair(new DiskFileStore(), folder, null);
    }

    private void assertRefused(String name, byte[] content, String damage) throws IOException {
        Files.write(file(name), content);
        assertThatThrownBy(this::check, damage).isInstanceOf(CorruptDataException.class);
        assertThat(Files.readAllBytes(file(name))).isEqualTo(content);
    }

    @Test
    void singleNodeClusterCanStillElectItselfAfterATornRaftLogWrite() throws IOException {
        assertThat(check()).isEqualTo(LAST);
        assertThat(folder.resolve(TornTailGuard.NAME)).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {CLOSED, OPEN, "raft-meta.conf"})
    void corruptionAtAnyByteIsDetected(String name) throws IOException {
        byte[] intact = Files.readAllBytes(file(name));
        for (int at = 0; at < intact.length; at++) {
            byte[] truncated = Arrays.copyOf(intact, at);
            assertRefused(name, truncated, "truncated at " + at);
            if (intact[at] != 0) {
                assertRefused(name, Arrays.copyOf(truncated, intact.length), "zeroed from " + at);
            }
            byte[] flipped = intact.clone();
            flipped[at] ^= (byte) (1 << at % Byte.SIZE);
            assertRefused(name, flipped, "flipped at " + at);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {CLOSED, OPEN, "raft-meta", "raft-meta.conf"})
    void emptyOrMissingRaftFileIsDetected(String name) throws IOException {
        assertRefused(name, new byte[0], "empty");
        Files.delete(file(name));
        assertThatThrownBy(this::check).isInstanceOf(CorruptDataException.class);
    }

    @ParameterizedTest
    @CsvSource({"term=2, term=0", "term=2, term=r", "votedFor=a, votedFor=c", "votedFor=.*, votedFor="})
    void corruptTermOrVoteIsDetected(String stored, String changed) throws IOException {
        Files.writeString(file("raft-meta"), Files.readString(file("raft-meta")).replaceFirst(stored, changed));
        assertThatThrownBy(this::check).isInstanceOf(CorruptDataException.class);
    }

    @Test
    void memberRemembersAcrossRestartsThatItDroppedAPartlyWrittenLogEntry() throws IOException {
        Files.write(file(OPEN), TORN_ENTRY, StandardOpenOption.APPEND);
        for (int start = 0; start < 2; start++) {
            assertThat(check()).isEqualTo(LAST);
            assertThat(folder.resolve(TornTailGuard.NAME)).exists();
        }
    }

    @Test
    void startupSucceedsIfTheStoredLastAckedIndexIsStaleCorruptOrMissing() throws IOException {
        RaftWatermark.store(folder, new RaftWatermark.State(1, 2, 0, 1));
        assertThat(check()).isEqualTo(LAST);
        Files.write(folder.resolve(RaftWatermark.NAME), TORN_ENTRY);
        assertThat(check()).isEqualTo(LAST);
        Files.delete(folder.resolve(RaftWatermark.NAME));
        assertThat(check()).isEqualTo(LAST);
    }

    @Test
    void entriesTruncatedWhileRunningAnOlderReleaseAreNotReportedAsLost() throws IOException {
        RaftWatermark.store(folder, new RaftWatermark.State(LAST + 3, 1, 0, 0));
        for (int start = 0; start < 2; start++) {
            assertThat(check()).isEqualTo(LAST);
        }
    }

    @ParameterizedTest
    @CsvSource({"1, a", "2, ''"})
    void olderVoteDoesNotOverwriteRecordedVote(long term, String member) throws IOException {
        RaftWatermark.State recorded = RaftWatermark.read(folder);
        try (RaftWatermark watermark = new RaftWatermark(folder)) {
            watermark.recordVote(RaftStorageMetadata.valueOf(term, RaftPeerId.valueOf(member)));
        }
        assertThat(RaftWatermark.read(folder)).isEqualTo(recorded);
    }

    @Test
    void startupFinishesALogTruncationThatWasInterruptedByACrash() throws IOException {
        Files.move(file(OPEN), file("log_3-9"));

        assertThat(check()).isEqualTo(LAST);
        assertThat(file("log_3-5")).exists();
        assertThat(folder.resolve(TornTailGuard.NAME)).exists();
    }

    @Test
    void partlyWrittenLogEntryIsRecordedAsPossibleDataLossEvenAfterAFullSync() throws IOException {
        Files.write(file(OPEN), TORN_ENTRY, StandardOpenOption.APPEND);

        assertThat(RaftStorageCheck.verifyAndRepair(new DiskFileStore(), folder, new AppliedIndex(2, 2, 0, 0, null)))
                .isEqualTo(LAST);
        assertThat(folder.resolve(TornTailGuard.NAME)).exists();
    }

    @Test
    void entriesReplacedByFullSyncAreNotReportedMissing() throws IOException {
        AppliedIndex synced = new AppliedIndex(3, LAST - 1, 0, 0, null);
        for (int start = 0; start < 2; start++) {
            assertThat(RaftStorageCheck.verifyAndRepair(new DiskFileStore(), folder, synced))
                    .isEqualTo(LAST - 1);
        }
    }

    @Test
    void entriesTruncatedByANewLeaderAreNotReportedAsLostDespiteALateAck() throws IOException {
        try (RaftWatermark watermark = new RaftWatermark(folder)) {
            watermark.truncate(3, 3);
            watermark.advance(2, LAST);
        }
        Files.delete(file(OPEN));

        assertThat(check()).isEqualTo(2);
    }
}
