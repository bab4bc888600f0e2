package io.synap.replication.raft;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.IOUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs three Ratis servers without periodic heartbeats, which would mask a lost signal or an unsent commit index. */
@Tag("ci")
final class RaftLogAppenderTest {
    private final RaftGroupId id = RaftGroupId.randomId();
    private final List<RaftServer> servers = new ArrayList<>();

    @AfterEach
    void stop() {
        servers.parallelStream().forEach(each -> IOUtils.cleanup(RaftServer.LOG, each));
    }

    @Test
    void commitIndexReachesFollowersWithoutFurtherEntries(@TempDir Path folder) throws Exception {
        List<ClusterMember> members = InProcessRaftMember.threeOnFreePorts();
        RaftLog first = start(folder, members, 0, "h").getRaftLog();
        RaftLog second = start(folder, members, 1, "h").getRaftLog();
        RaftServer.Division leader = start(folder, members, 2, "ms");
        awaitTrue(() -> leader.getInfo().isLeaderReady());

        for (int i = 0; i < 30; i++) {
            RaftClientRequest write = RaftClientRequest.newBuilder()
                    .setClientId(ClientId.randomId())
                    .setServerId(leader.getId())
                    .setGroupId(id)
                    .setMessage(Message.valueOf("write"))
                    .setType(RaftClientRequest.writeRequestType())
                    .build();
            RaftClientReply reply =
                    leader.getRaftServer().submitClientRequestAsync(write).get(20, TimeUnit.SECONDS);
            assertThat(reply.getLogIndex()).isGreaterThan(i);
            awaitTrue(() ->
                    Math.min(first.getLastCommittedIndex(), second.getLastCommittedIndex()) == reply.getLogIndex());
        }
    }

    private RaftServer.Division start(Path folder, List<ClusterMember> members, int index, String firstElectionUnit)
            throws IOException {
        ClusterMember self = members.get(index);
        RaftProperties properties = RatisProperties.of(folder.resolve(self.name()), "127.0.0.1", self);
        properties.set(RaftServerConfigKeys.Rpc.TIMEOUT_MIN_KEY, "1h");
        properties.set(RaftServerConfigKeys.Rpc.TIMEOUT_MAX_KEY, "2h");
        properties.set(RaftServerConfigKeys.Rpc.SLOWNESS_TIMEOUT_KEY, "9h");
        properties.set(RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MIN_KEY, 300 + firstElectionUnit);
        properties.set(RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MAX_KEY, 400 + firstElectionUnit);
        Parameters parameters = new Parameters();
        parameters.put(RaftTransport.GUARD, new RaftTermGuard(_ -> {}), RaftTermGuard.class);
        RaftServer server = RaftServer.newBuilder()
                .setServerId(self.id())
                .setGroup(RaftGroup.valueOf(id, RaftGroupClient.toRaftPeers(members)))
                .setStateMachine(new BaseStateMachine())
                .setParameters(parameters)
                .setProperties(properties)
                .build();
        servers.add(server);
        server.start();
        return server.getDivision(id);
    }
}
