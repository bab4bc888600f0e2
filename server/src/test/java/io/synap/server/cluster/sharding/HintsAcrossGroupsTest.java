package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.cluster.grid.ClusterGrid;
import io.synap.server.cluster.grid.GridNode;
import io.synap.server.lifecycle.InMemoryGrid;
import io.synap.server.testkit.ThreeVoterCluster;
import io.synap.server.testkit.TwoGroupCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two shard groups on a grid that works, fails or repeats hints. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HintsAcrossGroupsTest {
    private static final String TOPIC = "group-revision";
    private static final String ADMIN = "Bearer " + ThreeVoterCluster.KEY;
    private static final String ACCOUNTS = "compare accounts";

    /** The last hint of group 1 that the observer has received. */
    private static final AtomicReference<byte @Nullable []> LAST_HINT = new AtomicReference<>();

    private static InMemoryGrid grid;
    private static TwoGroupCluster groups;
    private static ClusterGrid observer;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        Path key = Files.writeString(folder.resolve("key"), ThreeVoterCluster.KEY);
        grid = new InMemoryGrid();
        observer = grid.join(new GridNode("observer", "observers", "127.0.0.1:1"));
        var _ = observer.consume(TOPIC, (_, hint) -> {
            if (ByteBuffer.wrap(hint).getInt() == 1) {
                LAST_HINT.set(hint);
            }
        });
        groups = new TwoGroupCluster(grid::start, folder, grid.settings("auth.admin_key_file=" + key));
        groups.authorize(ADMIN);
        groups.join();
    }

    @AfterAll
    static void stop() {
        groups.close();
        grid.close();
    }

    private static ShardGroupTraffic traffic(int group) {
        return ShardGroupTraffic.of(groups.httpPort(group));
    }

    /** Waits until group 2 sends no poll between two hints. Without hints it sends sixteen in that time. */
    private static void awaitNoPolls() {
        AtomicReference<ShardGroupTraffic> since = new AtomicReference<>(traffic(1));
        Eventually.untilAskingRarely(() -> {
            ShardGroupTraffic now = traffic(1);
            if (polls(now) != polls(since.get())) {
                since.set(now);
            }
            return now.hints() >= since.get().hints() + 2;
        });
    }

    private static long polls(ShardGroupTraffic traffic) {
        return traffic.rpcs("state")
                + traffic.rpcs(ACCOUNTS)
                + traffic.rpcs("read settings")
                + traffic.rpcs("read libraries");
    }

    /** Without hints, accounts are polled four times as often as settings; with them, equally often. */
    private static long extraAccountPolls() {
        ShardGroupTraffic now = traffic(1);
        return now.rpcs(ACCOUNTS) - now.rpcs("read settings");
    }

    @Test
    void apiKeyRevocationReachesOtherShardGroupsEvenIfChangeBroadcastsAreLost() {
        String grant = "{'name':'app','permissions':[{'resource':'queue:jobs','actions':['read']}]}";
        JsonObject key = new JsonObject(command("apikey.create", grant))
                .getJsonObject("payload")
                .getJsonObject("key");
        String credential = "Bearer " + key.getString("key");
        Eventually.until(() -> accepts(credential));
        awaitNoPolls();
        grid.split(node -> groups.nodeEntry(1).endsWith("@" + node.address()));
        byte[] outdated = Objects.requireNonNull(LAST_HINT.get());
        long notifications = traffic(2).rpcs("group changed");

        command("apikey.remove", "{'id':'" + key.getString("id") + "'}");

        Eventually.untilAskingRarely(() -> {
            var _ = observer.publish(TOPIC, outdated);
            return !accepts(credential) && traffic(2).rpcs("group changed") > notifications;
        });

        grid.stop();

        long before = extraAccountPolls();
        Eventually.untilAskingRarely(() -> extraAccountPolls() >= before + 12);
    }

    private static boolean accepts(String credential) {
        groups.authorize(credential);
        boolean accepted = !groups.request(2, "GET", "/queues", "").startsWith("401");
        groups.authorize(ADMIN);
        return accepted;
    }

    private static String command(String name, String payload) {
        String reply = groups.post(
                1, "/command", "{\"command\":\"" + name + "\",\"payload\":" + payload.replace('\'', '"') + "}");
        assertThat(reply).startsWith("200 {\"success\":true");
        return reply.substring("200 ".length());
    }
}
