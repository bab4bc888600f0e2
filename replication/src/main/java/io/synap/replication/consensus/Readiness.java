package io.synap.replication.consensus;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the term of a leader that does not become ready. A leader serves only after it has applied all earlier entries, but its heartbeats
 * prevent elections from the start. So one that is slow or stuck would stop the whole cluster. No state.
 */
final class Readiness {
    private static final Logger LOG = LoggerFactory.getLogger(Readiness.class);
    private static final long READY_SECONDS_MAX = 10;
    private static final long STEP_DOWN_MILLIS_MAX = 5_000;
    private static final Executor LATER =
            CompletableFuture.delayedExecutor(READY_SECONDS_MAX, TimeUnit.SECONDS, Thread::startVirtualThread);

    private Readiness() {}

    /** Called when a member was elected. */
    static void expect(RaftServer.Division member) {
        long term = member.getInfo().getCurrentTerm();
        // A server that has stopped meanwhile must not be kept in memory: the next one in this process needs it.
        WeakReference<RaftServer.Division> running = new WeakReference<>(member);
        LATER.execute(() -> {
            RaftServer.Division still = running.get();
            if (still != null && isLate(still, term)) {
                stepDown(still);
            }
        });
    }

    private static boolean isLate(RaftServer.Division member, long term) {
        DivisionInfo now = member.getInfo();
        return now.isAlive()
                && now.isLeader()
                && now.getCurrentTerm() == term
                && !now.isLeaderReady()
                && member.getRaftConf().getCurrentPeers().size() > 1;
    }

    /** Only a leader that is ready can name its successor, so the members elect one. If that is this one, its time begins again. */
    private static void stepDown(RaftServer.Division member) {
        LOG.warn(
                "this server was elected {} seconds ago and cannot serve yet, so it lets another member lead",
                READY_SECONDS_MAX);
        try {
            RaftClientReply reply = member.getRaftServer()
                    .transferLeadership(new TransferLeadershipRequest(
                            ClientId.randomId(),
                            member.getId(),
                            member.getMemberId().getGroupId(),
                            0,
                            null,
                            STEP_DOWN_MILLIS_MAX));
            if (!reply.isSuccess()) {
                throw reply.getException();
            }
        } catch (IOException failed) {
            LOG.warn("this server cannot end its term", failed);
        }
    }
}
