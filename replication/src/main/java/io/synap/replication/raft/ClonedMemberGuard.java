package io.synap.replication.raft;

import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import java.io.IOException;
import java.time.Duration;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Keeps a clone of a member from winning an election (design decision 135). Thread-safe.
 *
 * <p>A clone can send RPCs as the member, but receives none, because the member's address leads to the original. So a
 * process counts no vote until it has received an append, a vote request or match indexes. A member without a leader
 * sends the last two periodically, and a voter sends match indexes when it receives a pre-vote request. A restart
 * within the process needs another confirmation.
 */
final class ClonedMemberGuard implements RaftTermGuard.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(ClonedMemberGuard.class);

    /** A granted pre-vote resets the voter's election timer, which then needs up to two election timeouts to fire. */
    private static final Duration BACKOFF = Duration.ofSeconds(5);

    private final ClusterScheduler scheduler;
    private volatile boolean isConfirmed;

    /** The end of the backoff after the last ignored vote; null if none was ignored. */
    private volatile @Nullable Deadline backoffEnd;

    ClonedMemberGuard(ClusterScheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** Records that this process is the original: another member has reached it, or it bootstraps the cluster. */
    void confirmOriginal() {
        isConfirmed = true;
    }

    @Override
    public void beforeAppend(RaftServer.Division member, AppendEntriesRequestProto request) {
        confirmOriginal();
    }

    @Override
    public boolean allowsVote(RequestVoteRequestProto request) {
        confirmOriginal();
        return true;
    }

    @Override
    public void beforeVoteRequest() throws IOException {
        Deadline end = backoffEnd;
        if (!isConfirmed && end != null && !end.isExpired()) {
            throw new IOException("no member has reached this server yet");
        }
    }

    @Override
    public boolean countsVote(RequestVoteRequestProto request, RequestVoteReplyProto reply) {
        if (isConfirmed || !reply.getServerReply().getSuccess()) {
            return true;
        }
        // The first round after a restart can precede the confirmation.
        Deadline end = backoffEnd;
        Level level = end != null && end.isExpired() ? Level.WARN : Level.INFO;
        backoffEnd = scheduler.deadline(BACKOFF);
        LOG.atLevel(level)
                .log("this server cannot become the leader until another member has reached it; if this lasts, its"
                        + " address in cluster.nodes is unreachable, or this server is a clone");
        return false;
    }
}
