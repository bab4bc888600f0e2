package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.process.ClusterProcesses;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests members that rejoin with a corrupt or foreign data directory, at another address, or after a long downtime. */
@Timeout(value = 300, unit = TimeUnit.SECONDS)
@Tag("nightly")
class ClusterRepairTest {
    private static final int AWAY = 0;

    @TempDir
    Path folder;

    private ClusterProcesses members;

    @BeforeEach
    void start() throws IOException {
        members = new ClusterProcesses(folder);
        members.write("a", "x".repeat(5_000));
        members.startMissing();
        assertThat(members.get(AWAY).stop()).isZero();
    }

    @AfterEach
    void stop() {
        members.close();
    }

    /** The member has all data, and is needed for a majority. */
    private void assertTakesPart() {
        members.awaitVoters();
        members.awaitOnAll("a", "x".repeat(5_000));
        members.get(AWAY + 1).kill();
        members.write("b", "1");
    }

    @Test
    void corruptWalIsRepairedFromPeers() throws IOException {
        assertRepaired("log-", 3_000);
    }

    @ParameterizedTest
    @CsvSource({"log_, 20", "MANIFEST, 30"})
    void corruptRaftLogOrManifestIsRepairedFromPeers(String file, int at) throws IOException {
        assertRepaired(file, at);
    }

    private void assertRepaired(String file, int at) throws IOException {
        members.damage(AWAY, file, at);

        members.start(AWAY);

        assertThat(members.get(AWAY).log()).contains("joins the cluster again", "damaged-");
        assertTakesPart();
    }

    /** It looks like a torn write, but the Raft log is replayed only after the applied index. */
    @Test
    void memberWithWalTruncatedBelowItsAppliedIndexResyncsFromPeers() throws IOException {
        try (RandomAccessFile log = new RandomAccessFile(members.file(AWAY, "log-", 3_000), "rw")) {
            log.setLength(3_000);
        }

        members.start(AWAY);

        assertThat(members.get(AWAY).log()).contains("joins the cluster again");
        assertTakesPart();
    }

    @Test
    void memberRepeatsItsInitialFullSyncIfTheReceivedCopyIsCorrupt() throws IOException {
        members.wipe(AWAY);
        Files.createFile(
                Files.createDirectories(members.data(AWAY).resolve("incoming")).resolve("COMPLETE"));
        Files.createFile(members.data(AWAY).resolve("REPLICA"));

        members.start(AWAY);

        assertTakesPart();
    }

    @Test
    void memberWithACorruptWalRefusesToStartAndKeepsItsFilesIfAllPeersAreDown() throws IOException {
        members.get(AWAY + 1).kill();
        members.get(AWAY + 2).kill();
        members.damage(AWAY, "log-", 3_000);

        assertThatThrownBy(() -> members.start(AWAY)).hasMessageContaining("Nothing was changed");

        assertThat(members.data(AWAY).toFile().list()).noneMatch(name -> name.startsWith("damaged-"));
    }

    @Test
    void killedLeaderRestartedAtOnceWithACorruptManifestRejoinsAsAVoter() throws IOException {
        members.start(AWAY);
        int leader = members.write("a", "x".repeat(5_000));
        members.get(leader).kill();
        // Not the log: until a record marks it as synced, damage there counts as a torn write.
        members.damage(leader, "MANIFEST", 30);
        members.start(leader);

        assertThat(members.get(leader).log()).contains("joins the cluster again");
        members.awaitVoters();
    }

    /** The member replays the Raft log after a torn write, and copies the data after damage to a synced record. */
    @Test
    void killedLeaderThatRestartsWithACorruptWalRecoversAllAcknowledgedWrites() throws IOException {
        members.start(AWAY);
        int leader = members.write("b", "1");
        members.get(leader).kill();
        members.damage(leader, "log-", 3_000);

        members.start(leader);

        members.awaitVoters();
        members.awaitOnAll("a", "x".repeat(5_000));
        members.awaitOnAll("b", "1");
    }

    @Test
    void memberRejoinsAfterAddressChange() throws IOException {
        members.move(AWAY);

        members.start(AWAY);

        assertTakesPart();
    }

    @Test
    void memberWithDataFromAnotherClusterExitsWhileTheOthersKeepServing() throws Exception {
        members.close();
        Path earlier = Files.move(members.data(AWAY), folder.resolve("earlier"));
        members.wipe(AWAY + 1);
        members.wipe(AWAY + 2);
        members.startAll();
        members.startMissing();
        members.close();
        members.wipe(AWAY);
        Files.move(earlier, members.data(AWAY));

        members.startAll();

        assertThat(members.get(AWAY).process().waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(members.get(AWAY).log()).contains("belongs to another cluster than n1 and n2");
        assertThat(members.call(members.write("b", "1"), "GET", "a")).isNull();
    }

    @Test
    void memberBehindPurgedRaftLogResyncsUnderWriteLoad() throws IOException {
        members.purgeRaftLog();

        try (LeaderWriter writer = new LeaderWriter(members, "number")) {
            members.start(AWAY);
            members.awaitVoters();
            writer.awaitMore(100);
        }

        assertThat(members.get(AWAY).log()).containsOnlyOnce("too far behind");
        assertTakesPart();
    }
}
