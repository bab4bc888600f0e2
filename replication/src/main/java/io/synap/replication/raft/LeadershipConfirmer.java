package io.synap.replication.raft;

import io.synap.replication.log.ReplicatedLog;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;

/**
 * Confirms the leadership for reads by a round of heartbeats, which needs no log entry, no disk and no clock (Ongaro,
 * "Consensus: Bridging Theory and Practice", 2014, section 6.4). Thread-safe.
 *
 * <p>A follower confirms a round when it accepts a request of this term that was created after the round began. If a
 * quorum does, no later leader had been elected by then. A round is named by its log position, and covers all earlier ones.
 *
 * <p>Ratis' own read index does not serve: it sends no heartbeats for a commit index that was confirmed once before.
 */
public final class LeadershipConfirmer {
    /** A follower with this many unanswered rounds gets only the periodic heartbeats. */
    static final int UNANSWERED_MAX = ReplicatedLog.IN_FLIGHT_MAX;

    private record Round(long term, long position) {}

    private record Heartbeat(long callId, long position) {}

    private final ReplicatedLog log;
    private final Supplier<RaftServer.Division> division;
    private final Map<RaftPeerId, Follower> followers = new ConcurrentHashMap<>();
    private volatile Round latest = new Round(-1, 0);

    LeadershipConfirmer(ReplicatedLog log, Supplier<RaftServer.Division> division) {
        this.log = log;
        this.division = division;
    }

    /**
     * Registers the appender of a follower, in place of an earlier one.
     *
     * @param term the term in the appender's requests
     * @param wakeUp makes the appender check {@link Follower#needsHeartbeat}; must not block
     */
    public Follower addFollower(RaftPeerId id, long term, Runnable wakeUp) {
        Follower follower = new Follower(id, term, wakeUp);
        followers.put(id, follower);
        return follower;
    }

    /** Starts a round, unless this member is not the leader of the term. Positions must ascend. */
    boolean tryStartRound(long term, long position) {
        if (!RaftLeadershipTransfer.isLeaderInTerm(division.get().getInfo(), term)) {
            return false;
        }
        latest = new Round(term, position);
        followers.values().forEach(follower -> follower.wakeUp.run());
        // A sole voter is its own quorum.
        reportIfConfirmed(term, position);
        return true;
    }

    /** Evaluates the last round with the new voters, because it may wait for a follower that was removed. */
    void onConfigurationChanged() {
        Round round = latest;
        if (round.position() > log.synced()) {
            reportIfConfirmed(round.term(), round.position());
        }
    }

    /** A joint configuration needs a majority of both the old and the new voters. */
    private void reportIfConfirmed(long term, long position) {
        RaftServer.Division member = division.get();
        RaftConfiguration configuration = member.getRaftConf();
        Collection<RaftPeer> oldVoters = configuration.getPreviousPeers();
        long confirmed = Math.min(
                majorityPosition(configuration.getCurrentPeers(), member.getId(), position),
                oldVoters.isEmpty() ? position : majorityPosition(oldVoters, member.getId(), position));
        // This member counts towards the quorum only if it has not voted in a later term.
        if (confirmed > 0 && RaftLeadershipTransfer.isLeaderInTerm(member.getInfo(), term)) {
            log.onLeadershipConfirmed(term, confirmed);
        }
    }

    /** Returns the last round up to {@code position} that a majority of these voters has confirmed; 0 for none. */
    private long majorityPosition(Collection<RaftPeer> voters, RaftPeerId self, long position) {
        return voters.stream()
                .mapToLong(voter -> voter.getId().equals(self) ? position : Math.min(position, confirmedBy(voter)))
                .sorted()
                .skip(Math.max(0, voters.size() - 1) / 2)
                .findFirst()
                .orElse(0);
    }

    private long confirmedBy(RaftPeer voter) {
        Follower follower = followers.get(voter.getId());
        return follower == null ? 0 : follower.confirmedPosition;
    }

    /** The rounds of one follower. Its appender numbers the requests by ascending call ids. Thread-safe. */
    public final class Follower {
        private final RaftPeerId id;
        private final long term;
        private final Runnable wakeUp;
        private final ArrayDeque<Heartbeat> unanswered = new ArrayDeque<>(); // guarded by this
        private long sentPosition; // guarded by this
        private volatile long confirmedPosition; // written under this

        private Follower(RaftPeerId id, long term, Runnable wakeUp) {
            this.id = id;
            this.term = term;
            this.wakeUp = wakeUp;
        }

        /** Whether a round waits for a heartbeat to this follower. */
        public synchronized boolean needsHeartbeat() {
            return isUnsent(latest) && unanswered.size() < UNANSWERED_MAX;
        }

        private boolean isUnsent(Round round) {
            return round.term() == term && round.position() > sentPosition;
        }

        /** Must be called before the heartbeat is sent. */
        public synchronized void beforeHeartbeat(long callId) {
            Round round = latest;
            if (isUnsent(round)) {
                if (unanswered.size() == UNANSWERED_MAX) {
                    unanswered.removeLast();
                }
                unanswered.add(new Heartbeat(callId, round.position()));
                sentPosition = round.position();
            }
        }

        /** Handles a successful reply to any request. It also answers for the earlier heartbeats, which may be lost. */
        public void onAccepted(long callId) {
            long position = 0;
            synchronized (this) {
                while (!unanswered.isEmpty() && unanswered.element().callId() <= callId) {
                    position = unanswered.remove().position();
                    confirmedPosition = position;
                }
            }
            if (position != 0) {
                reportIfConfirmed(term, position);
            }
        }

        /** Unregisters a stopped appender. */
        public void remove() {
            followers.remove(id, this);
        }
    }
}
