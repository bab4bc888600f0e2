package io.synap.server.simulation.raft;

import io.synap.replication.raft.LeadershipConfirmer;
import io.synap.replication.raft.ModelLog;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftPeer;

/** Sends the leader's entries and heartbeats to one follower. Confined to the leader's monitor. */
final class ModelAppender {
    private static final long HEARTBEAT_MILLIS = ModelMember.ELECTION_MILLIS_MIN / 2;
    private static final long RETRY_MILLIS = 200;
    private static final long SLOWNESS_MILLIS = 10_000;
    private static final long COMMIT_DELAY_MILLIS = 1;
    private static final int OUTSTANDING_APPENDS_MAX = 4;
    private static final int BATCH_ENTRIES_MAX = 256;

    final RaftPeer peer;
    final RpcChannel channel;
    /** Whether the follower is catching up before it is added to the configuration. */
    boolean isStaged;

    long matchIndex = -1;

    private final ModelMember member;
    private final ModelLeader leader;
    private final ModelLog<LogEntryProto> log;
    private final RaftRpcRequestProto header;
    private final LeadershipConfirmer.Follower confirmations;
    private long lastCallId;
    private long nextIndex;
    private long announcedCommitIndex = -1;
    private long lastResponseMillis;
    private int outstandingAppends;
    /** Changes when the requests in flight are given up, so that their replies are ignored. */
    private int epoch;
    /** Whether the appender waits for a retry or for the reply to a snapshot notification. */
    private boolean isSuspended;

    private boolean isAnnouncementScheduled;
    private boolean isStopped;

    ModelAppender(ModelMember member, ModelLeader leader, RaftPeer peer, boolean isStaged) {
        this.member = member;
        this.leader = leader;
        this.peer = peer;
        this.isStaged = isStaged;
        log = member.log;
        header = member.header(peer);
        confirmations = member.stateMachine
                .leadershipConfirmer()
                .addFollower(peer.getId(), member.term, () -> member.submit(this::sendConfirmation));
        channel = new RpcChannel(member.model.network, peer);
        // A staged member first reports its snapshot, as one does that needs purged entries.
        nextIndex = isStaged ? -1 : log.lastIndex() + 1;
        lastResponseMillis = member.nowMillis() - ModelMember.ELECTION_MILLIS_MAX;
    }

    void start() {
        sendPending();
        member.after(HEARTBEAT_MILLIS, this::onHeartbeatTimer);
    }

    void stop() {
        isStopped = true;
        confirmations.remove();
        channel.reset();
    }

    long silentMillis() {
        return member.nowMillis() - lastResponseMillis;
    }

    boolean isResponsive() {
        return silentMillis() <= ModelMember.ELECTION_MILLIS_MAX;
    }

    private void onHeartbeatTimer() {
        if (isStopped) {
            return;
        }
        long remaining = HEARTBEAT_MILLIS - silentMillis();
        if (remaining <= 0) {
            send(0);
        }
        // The margin covers the round trip, so that an idle follower needs one timer for each heartbeat.
        member.after((remaining > 0 ? remaining : HEARTBEAT_MILLIS) + 10, this::onHeartbeatTimer);
        if (silentMillis() > SLOWNESS_MILLIS) {
            member.stateMachine.notifyFollowerSlowness(member.view.getRoleInfoProto(), peer);
        }
    }

    /** Sends the unsent entries. Like {@code RaftLogAppender}, it announces a commit that no entry follows. */
    void sendPending() {
        while (canSend() && nextIndex <= log.lastIndex() && outstandingAppends < OUTSTANDING_APPENDS_MAX) {
            send(Math.min(BATCH_ENTRIES_MAX, log.lastIndex() + 1 - nextIndex));
        }
        if (needsCommitIndex() && !isAnnouncementScheduled) {
            isAnnouncementScheduled = true;
            member.after(COMMIT_DELAY_MILLIS, () -> {
                isAnnouncementScheduled = false;
                if (needsCommitIndex()) {
                    announcedCommitIndex = log.commitIndex();
                    send(0);
                }
            });
        }
    }

    private void sendConfirmation() {
        if (confirmations.needsHeartbeat()) {
            send(0);
        }
    }

    private boolean canSend() {
        return !isStopped && !isSuspended;
    }

    private boolean needsCommitIndex() {
        return canSend() && outstandingAppends == 0 && announcedCommitIndex < log.commitIndex();
    }

    private void send(long entryCount) {
        if (!canSend()) {
            return;
        }
        if (nextIndex <= log.baseIndex()) {
            sendSnapshotNotification();
            return;
        }
        AppendEntriesRequestProto.Builder request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header)
                .setLeaderTerm(member.term)
                .setPreviousLog(member.termIndex(nextIndex - 1))
                .setLeaderCommit(log.commitIndex())
                .setInitializing(isStaged)
                .addAllCommitInfos(member.view.commitInfos());
        long firstIndex = nextIndex;
        while (nextIndex < firstIndex + entryCount) {
            request.addEntries(log.get(nextIndex++).content());
        }
        if (entryCount > 0) {
            outstandingAppends++;
        } else {
            confirmations.beforeHeartbeat(lastCallId + 1);
        }
        call(request.build(), firstIndex);
    }

    private void sendSnapshotNotification() {
        rewind(nextIndex);
        isSuspended = true;
        Configuration configuration = member.configuration();
        call(
                InstallSnapshotRequestProto.newBuilder()
                        .setServerRequest(header)
                        .setLeaderTerm(member.term)
                        .setNotification(InstallSnapshotRequestProto.NotificationProto.newBuilder()
                                .setFirstAvailableTermIndex(member.termIndex(log.baseIndex() + 1)))
                        .setLastRaftConfigurationLogEntryProto(LogEntryProto.newBuilder()
                                .setIndex(configuration.index())
                                .setConfigurationEntry(configuration.toProto()))
                        .build(),
                nextIndex);
    }

    private void call(Object request, long firstIndex) {
        int requestEpoch = epoch;
        long callId = ++lastCallId;
        var _ = channel.call(request)
                .whenComplete((reply, _) -> member.submit(() -> {
                    if (isStopped || requestEpoch != epoch) {
                        return;
                    }
                    switch (reply) {
                        case AppendEntriesReplyProto appended -> onAppendReply(appended, callId);
                        case InstallSnapshotReplyProto notified -> onSnapshotReply(notified);
                        case null, default -> {
                            channel.reset();
                            // Keep an entry to send, because only the reply to an entry raises the match index.
                            retryLater(Math.min(firstIndex, log.lastIndex()));
                        }
                    }
                }));
    }

    private void onAppendReply(AppendEntriesReplyProto reply, long callId) throws IOException {
        lastResponseMillis = member.nowMillis();
        switch (reply.getResult()) {
            case SUCCESS -> {
                member.commitIndexes.merge(peer.getId(), reply.getFollowerCommit(), Math::max);
                announcedCommitIndex = Math.max(announcedCommitIndex, reply.getFollowerCommit());
                if (reply.getMatchIndex() >= 0) {
                    outstandingAppends--;
                    onMatch(reply.getMatchIndex());
                }
                confirmations.onAccepted(callId);
                sendConfirmation();
            }
            case INCONSISTENCY -> {
                rewind(reply.getNextIndex());
                sendPending();
            }
            case NOT_LEADER, UNRECOGNIZED -> onLaterTerm(reply.getTerm());
        }
    }

    private void onSnapshotReply(InstallSnapshotReplyProto reply) throws IOException {
        lastResponseMillis = member.nowMillis();
        if (reply.getResult() == InstallSnapshotResult.NOT_LEADER) {
            onLaterTerm(reply.getTerm());
        } else if (reply.getResult() == InstallSnapshotResult.ALREADY_INSTALLED
                && reply.getSnapshotIndex() <= log.lastIndex()) {
            isSuspended = false;
            nextIndex = reply.getSnapshotIndex() + 1;
            onMatch(reply.getSnapshotIndex());
        } else {
            retryLater(nextIndex);
        }
    }

    private void onMatch(long index) {
        matchIndex = Math.max(matchIndex, index);
        leader.onProgress();
        leader.continueTransfer(this);
    }

    /** Ratis ignores the term of a staged member. */
    private void onLaterTerm(long term) throws IOException {
        if (isStaged) {
            retryLater(nextIndex);
        } else {
            member.follow(term);
        }
    }

    private void rewind(long index) {
        epoch++;
        outstandingAppends = 0;
        nextIndex = index;
    }

    private void retryLater(long index) {
        rewind(index);
        isSuspended = true;
        member.after(RETRY_MILLIS, () -> {
            isSuspended = false;
            send(Math.min(1, log.lastIndex() + 1 - nextIndex));
        });
    }
}
