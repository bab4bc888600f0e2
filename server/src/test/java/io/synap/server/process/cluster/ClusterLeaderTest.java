package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.synap.replication.log.ReplicatedLog;
import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a leader that cannot write to disk, or that is partitioned while clients read. */
@Timeout(value = 300, unit = TimeUnit.SECONDS)
@Tag("ci")
class ClusterLeaderTest {
    /** The minimum time between the last entry and the moment when the next leader serves requests. */
    private static final long ELECTION_MILLIS_MIN = 550;

    private static final int WRITES_MAX = 1_000;
    private static final int FILES_MAX = 500;

    private static ClusterProcesses members;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        members = new ClusterProcesses(folder, "cluster.confirm=lease");
    }

    @BeforeEach
    void complete() {
        members.startMissing();
    }

    @AfterAll
    static void stop() {
        members.close();
    }

    @Test
    void followerForwardsAWriteTransactionToTheLeaderButRepliesMovedInReadonlyMode() throws IOException {
        int follower = (members.write("a", "1") + 1) % ClusterProcesses.COUNT;
        try (RespClient client = members.connect(follower, 0);
                RespClient clusterAware = members.connect(follower, 0)) {
            client.call("MULTI");
            assertThat(client.call("INCR", "a")).isEqualTo("QUEUED");
            assertThat(client.call("EXEC")).isEqualTo(List.of(2L));

            clusterAware.call("READONLY");
            clusterAware.call("MULTI");
            assertThat(clusterAware.call("INCR", "a")).asString().contains("MOVED");
            assertThat(clusterAware.call("EXEC")).asString().contains("EXECABORT");
        }
    }

    /** For the followers, a killed leader is like one behind a firewall, which still has its lease. Load only lengthens the wait. */
    @Test
    void newLeaderServesOnlyAfterOldLeaderLeaseExpires() {
        int leader = members.write("a", "first");
        long leaseBegin = System.nanoTime();
        members.write("a", "old");
        members.get(leader).kill();

        int next = members.awaitLeader();

        assertThat(System.nanoTime() - leaseBegin).isGreaterThan(ReplicatedLog.LEASE_NANOS_MAX);
        assertThat(members.call(next, "GET", "a")).isEqualTo("old");
    }

    /** To the leader, paused members look like partitioned members that may elect another leader. */
    @Test
    void partitionedLeaderStopsServingReadsBeforeNewLeaderCanServe() throws Exception {
        int leader = members.write("a", "old");
        List<ServerProcess> others = List.of(
                members.get((leader + 1) % ClusterProcesses.COUNT), members.get((leader + 2) % ClusterProcesses.COUNT));
        try (RespClient reader = members.connect(leader, 20_000)) {
            assertThat(reader.call("GET", "a")).isEqualTo("old");
            for (ServerProcess each : others) {
                each.pause();
            }
            long election = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ELECTION_MILLIS_MIN);

            // The last read waits, and is disconnected when the leader has noticed.
            assertThatThrownBy(() -> {
                        while (System.nanoTime() - election < 0) {
                            var _ = reader.call("GET", "a");
                        }
                        var _ = reader.call("GET", "a");
                    })
                    .as(members::logs)
                    .isInstanceOf(IOException.class)
                    .isNotInstanceOf(SocketTimeoutException.class);
        } finally {
            for (ServerProcess each : others) {
                each.resume();
            }
        }
    }

    @Test
    @Tag("nightly")
    void leaderStepDownClosesWebSocketsWithCode4504() throws Exception {
        int leader = members.write("a", "1");
        int port = members.get(leader).httpPort();
        try (TestHttpClient http = new TestHttpClient();
                JsonWebSocketClient idle = new JsonWebSocketClient(http, port, "/ws", null);
                JsonWebSocketClient room = new JsonWebSocketClient(http, port, "/ws/streams/r?create=true", null);
                JsonWebSocketClient feed = new JsonWebSocketClient(http, port, "/ws/changes?match=none", null)) {
            assertThat(room.next().path("type").asText()).isEqualTo("connected");
            assertThat(feed.next().path("type").asText()).isEqualTo("connected");
            members.get(leader).pause();
            try {
                var _ = members.write("a", "2", leader);
            } finally {
                members.get(leader).resume();
            }

            List<String> closes = new ArrayList<>();
            for (JsonWebSocketClient each : List.of(idle, room, feed)) {
                closes.add(each.next().path("closed").asInt() + " " + each.closeReason());
            }
            assertThat(closes).containsOnly("4504 this member has stepped down, and reloads its data");
        }
    }

    @Test
    @Tag("nightly")
    void followerWithoutQuorumFailsForwardedRequests() throws Exception {
        int leader = members.write("a", "1");
        int alone = (leader + 1) % ClusterProcesses.COUNT;
        List<ServerProcess> others = List.of(members.get(leader), members.get((leader + 2) % ClusterProcesses.COUNT));
        try (RespClient reader = members.connect(alone, 60_000)) {
            assertThat(reader.call("GET", "a")).isEqualTo("1");
            for (ServerProcess each : others) {
                each.pause();
            }
            assertThat(members.http(alone, "GET", "/kv/a", "")).containsAnyOf("LEADER_LOST", "NO_LEADER");
            assertThat(reader.call("GET", "a")).asString().contains("CLUSTERDOWN");
        } finally {
            for (ServerProcess each : others) {
                each.resume();
            }
        }
    }

    /** A file size limit simulates a full disk. */
    @Test
    @Tag("nightly")
    void fullLeaderDiskCausesFailoverWithoutLosingWrites() throws Exception {
        int full = members.write("a", "1");
        ServerProcess leader = members.get(full);
        Process limit = new ProcessBuilder("prlimit", "--pid=" + leader.pid(), "--fsize=" + (2 << 20)).start();
        assertThat(limit.waitFor()).isZero();

        String value = "x".repeat(50_000);
        int confirmed = 0;
        while (confirmed < WRITES_MAX && "OK".equals(members.call(full, "SET", "key" + confirmed, value))) {
            confirmed++;
        }

        assertThat(confirmed).isBetween(1, WRITES_MAX - 1);
        assertThat(leader.process().waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(leader.log()).contains("the node stops");
        int next = members.write("a", "2");
        members.start(full);
        members.awaitOnAll("a", "2");
        for (int i = 0; i < confirmed; i++) {
            assertThat(members.call(next, "GET", "key" + i)).isEqualTo(value);
            assertThat(members.callItself(full, "GET", "key" + i)).isEqualTo(value);
        }
    }

    @Test
    @Tag("nightly")
    void forwardingFollowerReturnsMaxClientsErrorBeforeRunningOutOfFileDescriptors() throws Exception {
        int follower = (members.write("a", "1") + 1) % ClusterProcesses.COUNT;
        members.get(follower).kill();
        members.start(follower, ServerProcess.withFiles(FILES_MAX));
        members.awaitOnAll("a", "1");
        List<RespClient> clients = new ArrayList<>();
        try {
            Object answer = "1";
            while ("1".equals(answer)) {
                clients.add(members.connect(follower, 5_000));
                answer = clients.getLast().call("GET", "a");
            }
            assertThat(answer).isEqualTo(new RespClient.ErrorReply("ERR max number of clients reached"));
        } finally {
            for (RespClient each : clients) {
                each.close();
            }
            members.get(follower).kill();
        }
    }

    /** The Raft log file still has free space, so the leader does not crash. */
    @Test
    @Tag("nightly")
    void leaderWithoutDiskSpaceForWalTransfersLeadership() throws Exception {
        assumeThat(new ProcessBuilder("sh", "-c", "unshare -rm true").start().waitFor())
                .withFailMessage("user namespaces are not allowed")
                .isZero();
        int full = (members.write("a", "1") + 1) % ClusterProcesses.COUNT;
        members.get(full).kill();
        String mount = "mount -t tmpfs -o size=96m none \"$0\" && exec \"$@\"";
        members.start(
                full,
                List.of("unshare", "-rm", "sh", "-c", mount, members.data(full).toString()),
                "persistence.segment_bytes=1mb",
                "persistence.history.disk_reserve_bytes=1mb");
        ServerProcess server = members.get(full);
        try {
            members.awaitVoters();
            for (int leader = members.awaitLeader(); leader != full; leader = members.awaitLeader()) {
                var _ = members.http(
                        full, "POST", "/cluster/drain", "{\"node\":\"n" + leader + "\",\"to\":\"n" + full + "\"}");
            }
            Path filler = Path.of("/proc/" + server.pid() + "/root" + members.data(full), "filler");
            assertThatThrownBy(() -> Files.write(filler, new byte[96 << 20])).isInstanceOf(IOException.class);
            String value = "x".repeat(20_000);
            Eventually.until(
                    () -> !"OK".equals(members.call(full, "SET", "a", value)) || members.awaitLeader() != full);

            // A write that meets the transfer succeeds through the former leader.
            Eventually.until(() -> members.write("a", "2") != full);
            assertThat(server.log()).contains("transfers the leadership", "because its disk is");
        } finally {
            server.kill();
            members.wipe(full);
        }
    }
}
