package io.synap.replication.raft;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.PeerProxyMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Simulates a partition with a socket that listens on the third member's port and never responds. Its connections stay
 * open and silent after that member has started.
 */
@Tag("ci")
@Timeout(120)
final class RaftPeerReconnectorTest {
    @TempDir
    Path folder;

    private final RaftGroupId id = RaftGroupId.randomId();
    private final List<Closeable> resources = new ArrayList<>();
    private final RaftPeerReconnector reconnector = new RaftPeerReconnector(RaftProvider.RATIS);
    private List<ClusterMember> members;
    private ServerSocket silent;

    @BeforeEach
    void listen() throws IOException {
        members = InProcessRaftMember.threeOnFreePorts();
        silent = new ServerSocket(members.getLast().port(), 16, InetAddress.getLoopbackAddress());
        silent.setSoTimeout(60_000);
        resources.add(silent);
    }

    @AfterEach
    void stop() {
        resources.parallelStream().forEach(each -> IOUtils.cleanup(RaftServer.LOG, each));
    }

    @Test
    void leaderReopensItsConnectionToAPartitionedFollowerButNotToAMerelySlowOne() throws IOException {
        start(1, false);
        RaftServer.Division leader = start(0, true);
        // Entries and heartbeats have a connection each.
        resources.add(silent.accept());
        resources.add(silent.accept());
        RaftPeerId third = members.getLast().id();
        awaitTrue(() -> leader.getInfo().isLeaderReady() && RaftPeerReconnector.isSilent(leader.getInfo(), third));
        PeerProxyMap<?> channels = RaftTransport.unguarded(leader).getProxies();
        Object before = channels.getProxy(third);

        check(leader, RaftPeerReconnector.FAILED_PROBES_MIN + 1);
        assertThat(before).isSameAs(channels.getProxy(third));

        fillAcceptQueue();
        check(leader, RaftPeerReconnector.FAILED_PROBES_MIN);
        silent.close();
        RaftServer.Division follower = start(2, false);
        check(leader, 1);

        awaitTrue(() -> follower.getRaftLog().getLastCommittedIndex() >= 0);
    }

    @Test
    @Tag("nightly")
    void candidateReconnectsToAVoterThatWasUnreachable() throws IOException {
        RaftServer.Division candidate = start(0, true);
        resources.add(silent.accept());
        silent.close();
        check(candidate, RaftPeerReconnector.FAILED_PROBES_MIN);

        start(2, false);
        check(candidate, 1);

        awaitTrue(() -> candidate.getInfo().isLeaderReady());
    }

    private void check(RaftServer.Division member, int times) {
        for (int i = 0; i < times; i++) {
            reconnector.check(member);
        }
    }

    /** The kernel drops further connection attempts, as a partition does. */
    private void fillAcceptQueue() throws IOException {
        for (int i = 0; i < 100; i++) {
            Socket socket = new Socket();
            resources.add(socket);
            try {
                socket.connect(silent.getLocalSocketAddress(), 300);
            } catch (SocketTimeoutException full) {
                return;
            }
        }
        throw new AssertionError("the accept queue has no limit");
    }

    private RaftServer.Division start(int index, boolean startsElections) throws IOException {
        ClusterMember self = members.get(index);
        RaftProperties properties = RatisProperties.of(folder.resolve(self.name()), "127.0.0.1", self);
        String unit = startsElections ? "ms" : "h";
        properties.set(RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MIN_KEY, 300 + unit);
        properties.set(RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MAX_KEY, 400 + unit);
        // The leader keeps its role on a starved machine.
        properties.set(RaftServerConfigKeys.Rpc.TIMEOUT_MIN_KEY, startsElections ? "1s" : "1h");
        properties.set(RaftServerConfigKeys.Rpc.TIMEOUT_MAX_KEY, startsElections ? "10s" : "2h");
        Parameters parameters = new Parameters();
        parameters.put(RaftTransport.GUARD, new RaftTermGuard(_ -> {}), RaftTermGuard.class);
        RaftServer server = RaftServer.newBuilder()
                .setServerId(self.id())
                .setGroup(RaftGroup.valueOf(id, RaftGroupClient.toRaftPeers(members)))
                .setStateMachine(new BaseStateMachine())
                .setParameters(parameters)
                .setProperties(properties)
                .build();
        resources.add(server);
        server.start();
        return server.getDivision(id);
    }
}
