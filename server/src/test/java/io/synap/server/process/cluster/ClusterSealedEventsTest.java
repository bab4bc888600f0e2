package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.SealedRoom;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members with sealed events that join, return late, or lose their leadership. */
@Tag("nightly")
@Timeout(300)
@SuppressWarnings("NullAway.Init") // Each test starts the cluster with its own settings.
class ClusterSealedEventsTest {
    private static final int JOINER = ClusterProcesses.COUNT;
    private static final String REPAIRED = "is repaired from";

    @TempDir
    Path folder;

    private ClusterProcesses members;
    private SealedRoom room;
    private List<String> files;
    private int leader;

    private void start(String... settings) throws IOException {
        members = new ClusterProcesses(folder, settings);
        members.awaitVoters();
        room = new SealedRoom("room", this::toLeader);
        room.append(this::toLeader, 2);
        files = awaitSameFiles(2);
        leader = members.awaitLeader();
    }

    @AfterEach
    void stop() {
        members.close();
    }

    private @Nullable Object toLeader(String... command) {
        return members.call(members.awaitLeader(), command);
    }

    private SealedRoom.Redis own(int member) {
        return command -> members.callItself(member, command);
    }

    private List<String> awaitSameFiles(int countMin) {
        return SealedRoom.awaitSameFiles(countMin, members.data(0), members.data(1), members.data(2));
    }

    private IntStream followers() {
        return IntStream.range(0, ClusterProcesses.COUNT).filter(member -> member != leader);
    }

    @Test
    void joiningNodeFetchesAllStreamSegmentFilesBeforeItBecomesAVoter() throws IOException {
        start("replication.bytes_per_second_max=100kb");
        // The source of the full sync lacks a file, and cannot repair it.
        Path lost = SealedRoom.file(members.data(leader), files.getFirst());
        Files.delete(lost);
        Files.createDirectories(lost.resolve("occupied"));

        members.start(JOINER);

        members.awaitShown(leader, JOINER, "voter");
        assertThat(members.get(JOINER).log()).containsSubsequence(REPAIRED, "restarts as a voter");
        assertThat(SealedRoom.files(members.data(JOINER))).isEqualTo(files);
        Eventually.untilAskingRarely(() -> {
            var _ = members.http(JOINER, "POST", "/cluster/drain", "{\"to\":\"n" + JOINER + "\"}");
            return ClusterProcesses.leads(members.call(JOINER, "ROLE"));
        });
        room.assertServedBy(command -> members.call(JOINER, command));
    }

    @Test
    void nodeCanJoinEvenIfAStreamSegmentFileIsMissingOnAllMembers() throws IOException {
        start();
        for (int member = 0; member < ClusterProcesses.COUNT; member++) {
            Files.delete(SealedRoom.file(members.data(member), files.getFirst()));
        }

        members.start(JOINER);

        members.awaitShown(leader, JOINER, "voter");
        Eventually.untilAskingRarely(
                () -> String.valueOf(room.read(own(JOINER))).contains(files.getFirst()));
    }

    @Test
    void memberBehindThePurgedRaftLogFetchesTheStreamSegmentFilesItMissed() throws IOException {
        start();
        int away = followers().findFirst().orElseThrow();
        members.get(away).kill();
        room.append(this::toLeader, 3);
        room.trimTo(this::toLeader, SealedRoom.EVENTS_PER_RUN + 2);
        members.purgeRaftLog();
        // Otherwise the full sync could begin with a snapshot that is older than the files.
        Eventually.untilAskingRarely(() -> "OK".equals(toLeader("SAVE")));

        members.start(away);
        members.awaitVoters();

        members.get(leader).kill();
        room.assertServedBy(own(away));
        room.assertServedBy(this::toLeader);
        assertThat(members.get(away).log()).containsOnlyOnce("too far behind").doesNotContain(REPAIRED);
    }

    @Test
    void rejoinedOldLeaderDoesNotServeUncommittedEventsThatItHadWrittenToDisk() throws Exception {
        start();
        try (RespClient client = members.connect(leader, 0)) {
            followers().forEach(member -> members.get(member).kill());
            for (int i = 0; i < SealedRoom.EVENTS_PER_RUN; i++) {
                client.send("XADD", "room", (room.next() + i) + "-0", "v", SealedRoom.value(-i));
            }
            client.flush();
            Eventually.until(() -> SealedRoom.files(members.data(leader)).size() > files.size());
            members.get(leader).pause();
        }

        followers().parallel().forEach(members::start);
        room.append(this::toLeader, 2);
        members.get(leader).resume();

        members.awaitVoters();
        for (int member = 0; member < ClusterProcesses.COUNT; member++) {
            room.assertServedBy(own(member));
        }
        assertThat(members.get(leader).log()).doesNotContain(REPAIRED);
    }

    @Test
    void uncommittedXtrimDeletesNoStreamSegmentFile() throws Exception {
        start();
        // Otherwise the log would write the files again.
        assertThat(members.call(leader, "SAVE")).isEqualTo("OK");
        try (RespClient client = members.connect(leader, 0)) {
            followers().forEach(member -> members.get(member).kill());
            client.send("XTRIM", "room", "MAXLEN", "0");
            client.send("SAVE");
            client.send("SAVE");
            client.flush();
            members.awaitLog(leader, "steps down as the leader");
        }
        members.get(leader).kill();
        assertThat(SealedRoom.files(members.data(leader))).isEqualTo(files);

        followers().parallel().forEach(members::start);
        members.write("term", "later");
        members.start(leader);

        room.assertServedBy(own(leader));
        assertThat(members.get(leader).log()).doesNotContain(REPAIRED);
    }
}
