package io.synap.server.control.account.oidc;

import static io.synap.server.testkit.ThreeVoterCluster.assertNext;
import static io.synap.server.testkit.ThreeVoterCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the tokens of oidc-provider on a follower, which forwards to its leader and to another shard group. */
@Tag("nightly")
@Timeout(180)
final class IdentityProviderClusterTest {
    @Test
    void eachNodeOnTheRouteFetchesARotatedKey(@TempDir Path folder) throws Exception {
        try (TestIssuer issuer = new TestIssuer()) {
            String[] settings = {
                "auth.oidc.issuer=" + issuer.url(),
                "auth.oidc.audience=synap",
                "auth.oidc.grants={'stream:${rooms}': 'watch,write'}"
            };
            try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder, settings);
                    TestServer _ = cluster.addGroupWith("far", settings)) {
                String follower = cluster.followers().getFirst();
                for (String room : List.of("near", "far")) {
                    cluster.call(follower, "stream.create", "{'room':'" + room + "'}");
                    useEveryTransport(issuer, cluster, follower, room);
                    passOutage(issuer, cluster, follower, room);
                    cluster.closeClients();
                }
            }
        }
    }

    private static String tokenWithFreshKey(TestIssuer issuer) {
        issuer.control("rotate");
        return issuer.token("sub=bob&claims={'rooms':['near','far']}");
    }

    private static void useEveryTransport(TestIssuer issuer, ThreeVoterCluster cluster, String follower, String room)
            throws Exception {
        JsonWebSocketClient socket = cluster.socket(follower, "/ws", null);
        succeeded(socket.ask("connection.auth", "{'token':'" + tokenWithFreshKey(issuer) + "'}"));
        succeeded(socket.ask("stream.subscribe", "{'room':'" + room + "'}"));
        String path = "/streams/" + room + "/events";
        var events = cluster.events(follower, path, tokenWithFreshKey(issuer));

        HttpResponse<String> published = cluster.request(
                        follower, "POST", path, "{'event':'said','data':1}", tokenWithFreshKey(issuer))
                .join();
        assertThat(published.statusCode()).as(published.body()).isBetween(200, 201);
        assertNext(socket, "said");
        assertThat(events.next()).contains("said");

        succeeded(socket.ask("connection.auth", "{'token':'" + tokenWithFreshKey(issuer) + "'}"));
        assertThat(socket.ask("stream.receive", "{'room':'" + room + "','group':'g','consumer':'c'}")
                        .toString())
                .contains("NO_PERMISSION");
        try (RespClient redis = new RespClient(cluster.member(follower).respPort())) {
            assertThat(redis.call("AUTH", tokenWithFreshKey(issuer))).isEqualTo("OK");
            assertThat(redis.call("XADD", "near", "*", "a", "b")).isInstanceOf(String.class);
        }
    }

    /** The follower has the key, and the node to which it forwards cannot fetch it. */
    private static void passOutage(TestIssuer issuer, ThreeVoterCluster cluster, String follower, String room)
            throws Exception {
        String token = tokenWithFreshKey(issuer);
        cluster.member(follower).accounts().verifyAuth("", token, "127.0.0.1").join();
        issuer.control("down");
        JsonWebSocketClient socket = cluster.socket(follower, "/ws", token);
        String event = "{'room':'" + room + "','event':'said','data':2}";
        socket.send("stream.publish", event);
        assertThat(cluster.request(follower, "POST", "/streams/" + room + "/events", "{'event':'said','data':3}", token)
                        .join()
                        .body())
                .contains("ISSUER_UNAVAILABLE");
        issuer.control("up");
        succeeded(socket.next());
    }
}
