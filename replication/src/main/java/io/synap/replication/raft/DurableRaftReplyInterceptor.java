package io.synap.replication.raft;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Lets RequestVote and AppendEntries replies promise only what is on the disk. Thread-safe; called by the threads of
 * Ratis.
 */
final class DurableRaftReplyInterceptor implements ServerInterceptor {

    private final RaftStateMachine state;

    DurableRaftReplyInterceptor(RaftStateMachine state) {
        this.state = state;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        return next.startCall(
                new SimpleForwardingServerCall<>(call) {
                    @Override
                    @SuppressWarnings("unchecked") // The reply keeps its class.
                    public void sendMessage(R reply) {
                        super.sendMessage((R) durable(reply));
                    }
                },
                headers);
    }

    private Object durable(Object reply) {
        if (reply instanceof RequestVoteReplyProto vote && vote.getServerReply().getSuccess()) {
            state.recordVote();
        } else if (reply instanceof AppendEntriesReplyProto appended && appended.getResult() == AppendResult.SUCCESS) {
            RaftLog log = state.division().getRaftLog();
            AppendEntriesReplyProto sent = limited(appended, log.getFlushIndex(), log.getLastCommittedIndex());
            if (sent.getMatchIndex() >= 0) {
                state.recordAcknowledged(sent.getTerm(), sent.getMatchIndex());
            }
            return sent;
        }
        return reply;
    }

    /**
     * Ratis acknowledges entries that it receives a second time at once, also if they still wait for the disk. And it
     * can report the leader's commit index as its own, so that the {@link MatchIndexes} would later report a rollback.
     *
     * @param flushIndex the last entry on the disk
     * @param commitIndex the last of these that is known to be committed
     */
    static AppendEntriesReplyProto limited(AppendEntriesReplyProto reply, long flushIndex, long commitIndex) {
        if (reply.getMatchIndex() > flushIndex) {
            // The leader sends them again.
            return reply.toBuilder()
                    .setServerReply(reply.getServerReply().toBuilder().setSuccess(false))
                    .setResult(AppendResult.INCONSISTENCY)
                    .setMatchIndex(RaftLog.INVALID_LOG_INDEX)
                    .setNextIndex(flushIndex + 1)
                    .setFollowerCommit(commitIndex)
                    .build();
        }
        return reply.getFollowerCommit() > commitIndex
                ? reply.toBuilder().setFollowerCommit(commitIndex).build()
                : reply;
    }
}
