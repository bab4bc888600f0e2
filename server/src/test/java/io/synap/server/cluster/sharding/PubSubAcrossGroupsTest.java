package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.cluster.membership.LongElectionTimeout;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Pub/sub between a group of three members and a group of one, without a grid. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PubSubAcrossGroupsTest {
    private static final int PAYLOAD_BYTES = 10_000;

    @TempDir
    Path folder;

    @Test
    void messagesAreForwardedOnlyToGroupsWithSubscribers() throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(LongElectionTimeout::start, folder)) {
            List<String> followers = cluster.followers();
            TestServer follower = cluster.member(followers.getFirst());
            try (RespClient early = connect(follower)) {
                early.call("PSUBSCRIBE", "news.*");
                try (TestServer other = cluster.addGroupWith("far")) {
                    TestServer leader = cluster.member(cluster.leader());
                    assertOnlyNewsCross(other, leader, early);
                    assertEachSubscriptionGetsItsFirstMessage(other, follower);
                    assertEachSubscriptionGetsItsFirstMessage(follower, other);
                    Eventually.until(() -> traffic(other).rpcs("interest changed") > 0);

                    cluster.transferTo(followers.getLast());
                    TestServer next = cluster.member(cluster.leader());

                    assertEachSubscriptionGetsItsFirstMessage(other, follower);
                    assertEachSubscriptionGetsItsFirstMessage(follower, other);
                    assertOnlyNewsCross(other, next, early);
                }
            }
        }
    }

    private static void assertOnlyNewsCross(TestServer sender, TestServer receiver, RespClient subscriber)
            throws IOException {
        long before = traffic(receiver).bytes("messages");
        try (RespClient publisher = connect(sender)) {
            for (int i = 0; i < 100; i++) {
                assertThat(publisher.call("PUBLISH", "sport", "x".repeat(PAYLOAD_BYTES)))
                        .isEqualTo(0L);
            }
            // Receiver counts are per group.
            assertThat(publisher.call("PUBLISH", "news.eu", "last")).isEqualTo(0L);
        }
        assertThat(subscriber.receive()).isEqualTo(List.of("pmessage", "news.*", "news.eu", "last"));
        Eventually.until(() -> traffic(receiver).bytes("messages") > before);
        assertThat(traffic(receiver).bytes("messages") - before).isLessThan(PAYLOAD_BYTES);
    }

    private static void assertEachSubscriptionGetsItsFirstMessage(TestServer sender, TestServer receiver)
            throws IOException {
        try (RespClient publisher = connect(sender);
                RespClient subscriber = connect(receiver)) {
            for (int i = 0; i < 25; i++) {
                String inbox = "inbox." + i % 5;
                publisher.call("PUBLISH", "sport", "lingers");
                subscriber.call("SUBSCRIBE", inbox);
                publisher.call("PUBLISH", inbox, "m" + i);
                assertThat(subscriber.receive()).isEqualTo(List.of("message", inbox, "m" + i));
                subscriber.call("UNSUBSCRIBE", inbox);
            }
        }
    }

    private static ShardGroupTraffic traffic(TestServer member) {
        return ShardGroupTraffic.of(member.httpPort());
    }

    private static RespClient connect(TestServer member) throws IOException {
        RespClient client = new RespClient(member.respPort());
        assertThat(client.call("AUTH", ThreeVoterCluster.KEY)).isEqualTo("OK");
        return client;
    }
}
