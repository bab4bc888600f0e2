package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.client.tls.TlsFiles;
import io.synap.server.Eventually;
import io.synap.server.core.tls.TestCertificateAuthority;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Users, keys and tokens of a cluster, which every member must accept, over connections with TLS. */
@Tag("nightly")
@Timeout(value = 300, unit = TimeUnit.SECONDS)
class ClusterAccountsTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String LOGIN = "{\"username\":\"root\",\"password\":\"a long password\"}";
    private static final String FIRST_USER =
            "{\"command\":\"user.create\",\"payload\":" + LOGIN.replace("}", ",\"is_admin\":true}}");

    @Test
    void credentialsAreValidOnAllMembersAndAfterTheLeaderIsLost(@TempDir Path folder) throws Exception {
        Path secret = Files.writeString(folder.resolve("secret"), "known to the members only");
        TestCertificateAuthority authority = new TestCertificateAuthority(folder);
        authority.issue("server", Duration.ofDays(1), "127.0.0.1");
        SSLContext trusting = new TlsFiles(Optional.of(authority.authority()), Optional.empty()).context();
        try (ClusterProcesses members = new ClusterProcesses(
                        folder,
                        "replication.secret_file=" + secret,
                        "tls.http=true",
                        "tls.resp=true",
                        "tls.replication=true",
                        "tls.certificate=" + authority.file("server.crt"),
                        "tls.key=" + authority.file("server.key"),
                        "tls.primary_ca=" + authority.authority());
                TestHttpClient http = TestHttpClient.offeringHttp2(trusting)) {
            int leader = awaitLeader(http, members.get(0));
            awaitReady(http, members);
            assertThat(ask(http, members.get(0), "PUT", "/api/v1/kv/a?raw=true", "", "1")
                            .statusCode())
                    .isEqualTo(201);

            int other = (leader + 1) % ClusterProcesses.COUNT;
            String user = "{\"username\":\"root\",\"password\":\"a long password\",\"roles\":[\"admin\"]}";
            assertThat(ask(http, members.get(other), "POST", "/auth/users", "", user)
                            .statusCode())
                    .isEqualTo(200);
            awaitLoginOnAll(members, trusting);
            JsonNode login = JSON.readTree(ask(http, members.get(other), "POST", "/auth/login", "", LOGIN)
                    .body());
            String token = "Bearer " + login.path("token").textValue();
            String app = "{\"name\":\"app\",\"permissions\":[{\"resource\":\"kv:*\",\"action\":\"all\"}]}";
            JsonNode created = JSON.readTree(ask(http, members.get(other), "POST", "/auth/keys", token, app)
                    .body());
            String key = created.path("key").path("key").textValue();
            for (int i = 0; i < ClusterProcesses.COUNT; i++) {
                // At once, although the other members learn of the key a moment later.
                try (RespClient client = new RespClient(
                        trusting.getSocketFactory()
                                .createSocket("127.0.0.1", members.get(i).respPort()),
                        0)) {
                    assertThat(client.call("AUTH", key)).isEqualTo("OK");
                    assertThat(client.call("GET", "a")).isEqualTo("1");
                }
                assertThat(ask(http, members.get(i), "GET", "/api/v1/kv/a", "Bearer " + key, "")
                                .statusCode())
                        .isEqualTo(200);
            }
            members.get(leader).kill();
            assertThat(ask(http, members.get(other), "GET", "/api/v1/kv/a", token, "")
                            .statusCode())
                    .isEqualTo(200);
            assertThat(ask(http, members.get(other), "GET", "/api/v1/kv/a", "Bearer wrong", "")
                            .statusCode())
                    .isEqualTo(401);
        }
    }

    /** Waits until all members require a login. Creating the first account ends anonymous access. */
    private static void awaitLoginOnAll(ClusterProcesses members, SSLContext trusting) {
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            int port = members.get(i).respPort();
            Eventually.until(() -> {
                try (RespClient guest =
                        new RespClient(trusting.getSocketFactory().createSocket("127.0.0.1", port), 0)) {
                    return guest.call("CLIENT", "ID") instanceof RespClient.ErrorReply;
                } catch (IOException e) {
                    return false;
                }
            });
        }
    }

    /** A member that has missed the first election restarts its listeners during its full sync. */
    private static void awaitReady(TestHttpClient http, ClusterProcesses members) {
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            ServerProcess member = members.get(i);
            Eventually.holds(() -> {
                try {
                    return ask(http, member, "GET", "/health/ready", "", "").statusCode() == 200;
                } catch (IOException e) {
                    return false;
                }
            });
        }
    }

    /** The members listen before they have elected a leader. */
    private static int awaitLeader(TestHttpClient http, ServerProcess member) {
        Eventually.holds(() ->
                ask(http, member, "PUT", "/api/v1/kv/elected?raw=true", "", "1").statusCode() < 300);
        String[] leader = {""};
        Eventually.holds(() -> {
            leader[0] = JSON.readTree(
                            ask(http, member, "GET", "/api/v1/cluster", "", "").body())
                    .path("leader")
                    .asText();
            return !leader[0].isEmpty();
        });
        return Integer.parseInt(leader[0].substring(1));
    }

    private static HttpResponse<String> ask(
            TestHttpClient http, ServerProcess member, String method, String path, String credentials, String body)
            throws Exception {
        return http.send(TestRequest.to("https://127.0.0.1:" + member.httpPort() + path)
                .asJson()
                .method(method, body)
                .authorization(credentials));
    }

    @Test
    void clientOfAFollowerCanLogInWithoutReconnectingAfterTheFirstUserIsCreated(@TempDir Path folder) throws Exception {
        try (ClusterProcesses members = new ClusterProcesses(folder)) {
            int leader = members.write("a", "1");
            try (RespClient client = members.connect((leader + 1) % ClusterProcesses.COUNT, 20_000)) {
                assertThat(client.call("GET", "a")).isEqualTo("1");
                assertThat(members.http(leader, "POST", "/command", FIRST_USER)).contains("\"success\":true");
                assertThat(client.call("AUTH", "root", "a long password")).isEqualTo("OK");
                // Each member checks its connections once a second.
                assertThat(client.call("XREAD", "BLOCK", "2000", "STREAMS", "none", "$"))
                        .isNull();
            }
        }
    }
}
