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
 * Ensures that RequestVote and AppendEntries replies acknowledge only state that is on disk. Thread-safe; called by
 * Ratis threads.
 */
final class DurableRaftReplyInterceptor implements ServerInterceptor {

    private final RaftStateMachine stateMachine;

    DurableRaftReplyInterceptor(RaftStateMachine stateMachine) {
        this.stateMachine = stateMachine;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        return next.startCall(
                new SimpleForwardingServerCall<>(call) {
                    @Override
                    @SuppressWarnings("unchecked") // The reply keeps its class.
                    public void sendMessage(R reply) {
                        super.sendMessage((R) toDurableReply(reply));
                    }
                },
                headers);
    }

    private Object toDurableReply(Object reply) {
        if (reply instanceof RequestVoteReplyProto vote && vote.getServerReply().getSuccess()) {
            stateMachine.syncAndRecordVote();
        } else if (reply instanceof AppendEntriesReplyProto appendReply
                && appendReply.getResult() == AppendResult.SUCCESS) {
            RaftLog log = stateMachine.division().getRaftLog();
            AppendEntriesReplyProto limitedReply =
                    limitToFlushed(appendReply, log.getFlushIndex(), log.getLastCommittedIndex());
            if (limitedReply.getMatchIndex() >= 0) {
                stateMachine.recordAcknowledged(limitedReply.getTerm(), limitedReply.getMatchIndex());
            }
            return limitedReply;
        }
        return reply;
    }

    /**
     * Limits a reply to the entries that are on disk. Ratis acknowledges resent entries at once, even if they are not
     * flushed yet. It can also report the leader's commit index as its own, which {@link MatchIndexes} would later
     * mistake for a rollback.
     *
     * @param flushIndex the last entry on disk
     * @param commitIndex the last entry on disk that is known to be committed
     */
    static AppendEntriesReplyProto limitToFlushed(AppendEntriesReplyProto reply, long flushIndex, long commitIndex) {
        if (reply.getMatchIndex() > flushIndex) {
            // Reject the unflushed entries, so that the leader resends them.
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
