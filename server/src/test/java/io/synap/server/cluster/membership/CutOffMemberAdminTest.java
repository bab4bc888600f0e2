package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A member without a leader cannot know which accounts are revoked. The address 127.0.0.2 stands for another machine. */
@Tag("nightly")
@Timeout(120)
@EnabledOnOs(OS.LINUX)
class CutOffMemberAdminTest {

    @Test
    void withoutALeaderAdminAccountsWorkOnlyFromLocalhost(@TempDir Path folder) throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            String member = cluster.followers().getFirst();
            String key = cluster.call(
                            cluster.leader(),
                            "apikey.create",
                            "{'name':'ops','permissions':[{'resource':'*','actions':['read','write','admin']}]}")
                    .at("/key/key")
                    .asText();
            cluster.tracker(member).links().fence().join();
            int port = cluster.member(member).respPort();
            assertThat(resp(port, key, "CONFIG GET maxmemory")).contains("maxmemory");
            String withQuorum = resp(port, key, "SENTINEL CKQUORUM mymaster");

            cluster.stop(member);
            ThreeVoterCluster.VOTERS.stream()
                    .filter(each -> !each.equals(member))
                    .forEach(cluster::stop);
            cluster.start(member);
            port = cluster.member(member).respPort();
            try (Socket monitor = connect(port)) {
                monitor.getOutputStream().write(("AUTH " + key + "\r\nMONITOR\r\n").getBytes(StandardCharsets.UTF_8));
                assertThat(monitor.getInputStream().readNBytes(10)).asString().isEqualTo("+OK\r\n+OK\r\n");
                Eventually.until(() -> cluster.tracker(member).links().isCutOff());

                monitor.setSoTimeout(10_000);
                assertThat(monitor.getInputStream().read()).isEqualTo(-1);
            }

            assertThat(resp(port, key, "READONLY\r\nFUNCTION DUMP"))
                    .contains("leader")
                    .doesNotContain("$");
            for (String command : new String[] {"CONFIG GET maxmemory", "CLIENT PAUSE 1", "ACL LOG", "SHUTDOWN"}) {
                assertThat(resp(port, key, command)).as(command).contains("may be revoked");
            }
            assertThat(http(cluster.member(member).httpPort(), key, "/config")).contains(" 503 ", "may be revoked");
            assertThat(http(cluster.member(member).httpPort(), key, "/metrics")).contains(" 200 ");
            assertThat(resp(port, key, "INFO server")).contains("redis_version");
            assertThat(resp(port, key, "ROLE")).contains("slave");
            assertThat(withQuorum).contains("usable Sentinels. Quorum");
            assertThat(resp(port, key, "SENTINEL CKQUORUM other")).contains("No such master");
            assertThat(resp(port, key, "SENTINEL CKQUORUM mymaster")).contains("-NOQUORUM 1 usable");
            assertThat(resp(port, ThreeVoterCluster.KEY, "CONFIG GET maxmemory"))
                    .contains("maxmemory");
            try (RespClient local = new RespClient(port)) {
                local.call("AUTH", key);
                assertThat(local.call("CONFIG", "GET", "maxmemory")).asString().contains("maxmemory");
            }
        }
    }

    private static String resp(int port, String key, String command) throws IOException {
        return exchange(port, "AUTH " + key + "\r\n" + command + "\r\nQUIT\r\n");
    }

    private static String http(int port, String key, String path) throws IOException {
        return exchange(
                port,
                "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + key
                        + "\r\nConnection: close\r\n\r\n");
    }

    private static Socket connect(int port) throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), port, InetAddress.ofLiteral("127.0.0.2"), 0);
    }

    private static String exchange(int port, String request) throws IOException {
        try (Socket socket = connect(port)) {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
