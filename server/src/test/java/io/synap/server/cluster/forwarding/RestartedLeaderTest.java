package io.synap.server.cluster.forwarding;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.Eventually;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.EOFException;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A leader that is elected again after a power cut has the same name and another token, and has closed no connection. */
@Tag("ci")
@Timeout(180)
class RestartedLeaderTest {
    @Test
    void forwardedBlockingPopEndsWhenTheLeaderReturnsAsAnotherProcess(@TempDir Path folder) throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            String follower = cluster.followers().getFirst();
            LeaderTracker tracker = cluster.tracker(follower);
            Server leader = Objects.requireNonNull(tracker.leader());
            try (RespClient waiter = new RespClient(cluster.member(follower).respPort(), 20_000);
                    RespClient observer = new RespClient(leader.ports().resp())) {
                observer.call("AUTH", ThreeVoterCluster.KEY);
                waiter.call("AUTH", ThreeVoterCluster.KEY);
                waiter.send("BLPOP", "list", "0");
                waiter.flush();
                Eventually.holds(
                        () -> String.valueOf(observer.call("INFO", "clients")).contains("blocked_clients:1"));

                tracker.add(new Server(leader.name(), leader.host(), leader.ports(), "token-after-the-restart"));

                assertThatThrownBy(waiter::receive).isInstanceOf(EOFException.class);
            }
        }
    }
}
