package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.process.RespClient;
import io.synap.server.process.SealedRoom;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members with accounts and without a replication secret repair each other's history files. */
@Tag("ci")
@Timeout(180)
class ClusterHistoryRepairTest {
    @TempDir
    Path folder;

    /** Reads from the member's own data, whatever its role. */
    private static SealedRoom.Redis redis(InProcessCluster cluster, String member, boolean itself) {
        return command -> {
            try (RespClient client = new RespClient(cluster.member(member).respPort())) {
                client.call("AUTH", InProcessCluster.KEY);
                client.call(itself ? "READONLY" : "READWRITE");
                return client.call(command);
            } catch (IOException restarting) {
                return null;
            }
        };
    }

    @Test
    void leaderAndFollowerRepairWhatAReadFindsMissingOrDamaged() throws IOException {
        try (InProcessCluster cluster = new InProcessCluster(folder)) {
            String leader = cluster.leader();
            String follower = cluster.followers().getFirst();
            Path[] all = InProcessCluster.VOTERS.stream().map(folder::resolve).toArray(Path[]::new);
            SealedRoom lost = new SealedRoom("lost", redis(cluster, leader, false));
            lost.append(redis(cluster, leader, false), 1);
            String lostFile = SealedRoom.awaitSameFiles(1, all).getFirst();
            SealedRoom room = new SealedRoom("room", redis(cluster, leader, false));
            room.append(redis(cluster, leader, false), 2);
            List<String> files = SealedRoom.awaitSameFiles(3, all);
            files.remove(lostFile);
            for (Path data : all) {
                Eventually.until(
                        () -> unwrittenBytes(cluster, data.getFileName().toString()) == 0);
                Files.delete(SealedRoom.file(data, lostFile));
            }

            // Only the third member has both.
            for (String member : List.of(leader, follower)) {
                Files.delete(SealedRoom.file(folder.resolve(member), files.get(0)));
                SealedRoom.damage(SealedRoom.file(folder.resolve(member), files.get(1)));
            }

            for (String member : List.of(leader, follower)) {
                room.assertServedBy(redis(cluster, member, true));
                assertThat(lost.read(redis(cluster, member, true)))
                        .isInstanceOf(RespClient.ErrorReply.class)
                        .asString()
                        .contains(lostFile);
                assertThat(cluster.metrics(member)).contains("synap_history_repairs_total{status=\"success\"} 2");
            }
        }
    }

    private static long unwrittenBytes(InProcessCluster cluster, String member) {
        return Objects.requireNonNull(cluster.node(member).history().store()).unwrittenBytes();
    }
}
