package io.synap.server.simulation.raft;

import io.synap.replication.raft.ModelLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.FollowerInfoProto;
import org.apache.ratis.proto.RaftProtos.LeaderInfoProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.LogInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.protocol.GroupInfoRequest;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/** Presents a {@link ModelMember} through Ratis' interfaces and status messages. Confined to the simulation. */
final class MemberView implements DivisionInfo {
    /** Production code submits its proposals to the division. */
    interface WritableDivision extends RaftServer.Division, RaftClientAsynchronousProtocol {}

    final RaftServer.Division division = PartialProxy.of(WritableDivision.class, this::callDivision);

    private final RaftLog raftLog = PartialProxy.of(RaftLog.class, this::callLog);
    private final ModelMember member;
    private final RaftPeer self;

    MemberView(ModelMember member) {
        this.member = member;
        this.self = RaftPeer.newBuilder()
                .setId(member.id)
                .setAddress(member.server.options.self().address())
                .build();
    }

    private Object callDivision(String method, Object[] arguments) throws IOException {
        return switch (method) {
            case "getId" -> member.id;
            case "getMemberId" -> member.memberId;
            case "getInfo" -> this;
            case "getRaftConf" -> member.configuration();
            case "getRaftLog" -> raftLog;
            case "getRaftServer" -> member.server.ratis;
            case "getCommitInfos" -> commitInfos();
            case "submitClientRequestAsync" -> member.propose((RaftClientRequest) arguments[0]);
            default -> throw PartialProxy.unsupported(method);
        };
    }

    private @Nullable Object callLog(String method, Object[] arguments) {
        ModelLog<LogEntryProto> log = member.log;
        return switch (method) {
            case "getNextIndex" -> log.lastIndex() + 1;
            case "getFlushIndex" -> member.stored.flushIndex;
            case "getLastCommittedIndex" -> log.commitIndex();
            case "getLastEntryTermIndex" -> log.isEmpty() ? null : TermIndex.valueOf(log.lastTerm(), log.lastIndex());
            case "loadMetadata" -> RaftStorageMetadata.valueOf(member.stored.term, member.stored.votedFor);
            case "purge" -> {
                log.purge((Long) arguments[0]);
                yield CompletableFuture.completedFuture(log.baseIndex());
            }
            default -> throw PartialProxy.unsupported(method);
        };
    }

    List<CommitInfoProto> commitInfos() {
        List<CommitInfoProto> infos = new ArrayList<>();
        infos.add(ProtoUtils.toCommitInfoProto(self, member.log.commitIndex()));
        for (RaftPeer peer : member.configuration().getAllPeers()) {
            Long commitIndex = member.commitIndexes.get(peer.getId());
            if (commitIndex != null && !peer.equals(self)) {
                infos.add(ProtoUtils.toCommitInfoProto(peer, commitIndex));
            }
        }
        return infos;
    }

    GroupInfoReply groupInfo(GroupInfoRequest request) {
        LogInfoProto.Builder log = LogInfoProto.newBuilder()
                .setApplied(member.stateMachine.getLastAppliedTermIndex().toProto());
        if (!member.log.isEmpty()) {
            log.setLastEntry(member.termIndex(member.log.lastIndex()));
        }
        SnapshotInfo snapshot = member.stateMachine.getLatestSnapshot();
        if (snapshot != null) {
            log.setLastSnapshot(snapshot.getTermIndex().toProto());
        }
        Configuration configuration = member.configuration();
        RaftGroup group = RaftGroup.valueOf(member.stored.groupId, configuration.getAllPeers());
        return new GroupInfoReply(
                request, commitInfos(), group, getRoleInfoProto(), true, configuration.toProto(), log.build());
    }

    @Override
    public RoleInfoProto getRoleInfoProto() {
        RoleInfoProto.Builder info =
                RoleInfoProto.newBuilder().setSelf(self.getRaftPeerProto()).setRole(member.role);
        RaftPeer leader =
                member.leaderId == null ? null : member.configuration().getPeer(member.leaderId);
        if (member.leader != null) {
            LeaderInfoProto.Builder followers = LeaderInfoProto.newBuilder().setTerm(member.term);
            for (ModelAppender appender : member.leader.appenders.values()) {
                followers.addFollowerInfo(lastRpc(appender.peer, appender.silentMillis()));
            }
            info.setLeaderInfo(followers);
        } else if (leader != null && isFollower()) {
            info.setFollowerInfo(FollowerInfoProto.newBuilder()
                    .setLeaderInfo(lastRpc(leader, member.nowMillis() - member.lastContactMillis)));
        }
        return info.build();
    }

    private static ServerRpcProto lastRpc(RaftPeer peer, long elapsedMillis) {
        return ServerRpcProto.newBuilder()
                .setId(peer.getRaftPeerProto())
                .setLastRpcElapsedTimeMs(elapsedMillis)
                .build();
    }

    @Override
    public RaftPeerRole getCurrentRole() {
        return member.role;
    }

    @Override
    public boolean isLeaderReady() {
        return member.leader != null && member.leader.isReady;
    }

    @Override
    public @Nullable RaftPeerId getLeaderId() {
        return member.leaderId;
    }

    @Override
    public LifeCycle.State getLifeCycleState() {
        return member.state;
    }

    @Override
    public long getCurrentTerm() {
        return member.term;
    }

    @Override
    public long getLastAppliedIndex() {
        return member.stateMachine.getLastAppliedTermIndex().getIndex();
    }

    @Override
    public long[] getFollowerNextIndices() {
        throw PartialProxy.unsupported("getFollowerNextIndices");
    }

    @Override
    public long @Nullable [] getFollowerMatchIndices() {
        return member.leader == null
                ? null
                : member.leader.appenders.values().stream()
                        .mapToLong(appender -> appender.matchIndex)
                        .toArray();
    }
}
