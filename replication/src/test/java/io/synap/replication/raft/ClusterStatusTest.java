package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.ratis.proto.RaftProtos.FollowerInfoProto;
import org.apache.ratis.proto.RaftProtos.LeaderInfoProto;
import org.apache.ratis.proto.RaftProtos.LogInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.Test;

/** The leader and the term that follow from the members' replies. */
final class ClusterStatusTest {
    private static RaftPeerId id(String name) {
        return new ClusterMember(name, "127.0.0.1:1").id();
    }

    private static RaftPeerProto peer(String name) {
        return RaftPeerProto.newBuilder().setId(id(name).toByteString()).build();
    }

    private static TermIndexProto entry(long term) {
        return TermIndexProto.newBuilder().setTerm(term).setIndex(10).build();
    }

    private static GroupInfoReply leader(String name, long term) {
        RoleInfoProto.Builder role = RoleInfoProto.newBuilder()
                .setRole(RaftPeerRole.LEADER)
                .setLeaderInfo(LeaderInfoProto.newBuilder().setTerm(term));
        return reply(name, role, LogInfoProto.newBuilder().setLastEntry(entry(term)));
    }

    private static GroupInfoReply follower(String name, String leader, LogInfoProto.Builder log) {
        RoleInfoProto.Builder role = RoleInfoProto.newBuilder()
                .setRole(RaftPeerRole.FOLLOWER)
                .setFollowerInfo(FollowerInfoProto.newBuilder()
                        .setLeaderInfo(ServerRpcProto.newBuilder().setId(peer(leader))));
        return reply(name, role, log);
    }

    private static GroupInfoReply reply(String name, RoleInfoProto.Builder role, LogInfoProto.Builder log) {
        RaftGroup group = RaftGroup.emptyGroup();
        return new GroupInfoReply(
                ClientId.emptyClientId(),
                id(name),
                group.getGroupId(),
                0,
                List.of(),
                group,
                role.setSelf(peer(name)).build(),
                true,
                RaftConfigurationProto.getDefaultInstance(),
                log.build());
    }

    @Test
    void statusShowsTheLeaderOfTheHighestTermWhenMembersDisagree() {
        GroupInfoReply follower = follower("n2", "n3", LogInfoProto.newBuilder().setLastEntry(entry(5)));

        ClusterStatus status = ClusterStatus.of(List.of(leader("n1", 4), follower));

        assertThat(status.leader()).isEqualTo("n3");
        assertThat(status.term()).isEqualTo(5);
    }

    @Test
    void statusReportsTheSnapshotTermForAFollowerWithAnEmptyRaftLog() {
        GroupInfoReply follower = follower("n2", "n1", LogInfoProto.newBuilder().setLastSnapshot(entry(5)));

        assertThat(ClusterStatus.of(List.of(follower)).term()).isEqualTo(5);
    }
}
