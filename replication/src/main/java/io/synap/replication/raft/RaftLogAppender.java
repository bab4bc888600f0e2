package io.synap.replication.raft;

import io.synap.replication.log.ReplicatedLog;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/**
 * Sends the leader's entries to one follower. One thread sends; any thread can notify it.
 *
 * <p>Ratis sends the commit index only with the next entry or the periodic heartbeat, so a follower would apply the last write of a
 * burst half a second late. This class sends a heartbeat for a commit that no entry follows. It also bounds the bytes in flight,
 * sends the heartbeats of the {@link LeadershipConfirmer}, and reports the follower's replies to the {@link QuorumRoundTrip}.
 */
final class RaftLogAppender extends GrpcLogAppender {
    /**
     * The delay before a commit is announced by a heartbeat. It lets clients send their next write, whose entry carries
     * the commit index. It is repeated while the log expects such writes.
     */
    private static final long COMMIT_DELAY_MILLIS = 1;

    /** Ratis sends no heartbeat while entries flow. One is sent at this interval, because it measures the round trip. */
    private static final long PROBE_NANOS = QuorumRoundTrip.INTERVAL_NANOS / 12;

    /** Null if the state machine is not a {@link RaftStateMachine}. */
    private final @Nullable ReplicatedLog log;

    /** Null if {@link #log} is. */
    private final LeadershipConfirmer.@Nullable Follower confirmations;

    private final QuorumRoundTrip roundTrip;
    private final AppendWindow window = new AppendWindow();
    private final AwaitForSignal signal = new LatchedSignal();

    /** The send time of the last request whose reply was measured. */
    private volatile Timestamp measuredSendTime;

    /** Confined to the thread that sends. */
    private long lastHeartbeatNanos = System.nanoTime();

    /**
     * The last commit index announced by a heartbeat. Each commit is announced at most once; the periodic heartbeat
     * covers a loss.
     */
    private volatile long announcedIndex = -1;

    RaftLogAppender(RaftServer.Division server, LeaderState leader, FollowerInfo follower, QuorumRoundTrip roundTrip) {
        super(server, new ReplyObservingLeaderState(leader), follower);
        this.roundTrip = roundTrip;
        this.measuredSendTime = follower.getLastRespondedAppendEntriesSendTime();
        if (server.getStateMachine() instanceof RaftStateMachine stateMachine) {
            this.log = stateMachine.log();
            this.confirmations = stateMachine
                    .leadershipConfirmer()
                    .addFollower(follower.getId(), server.getInfo().getCurrentTerm(), signal::signal);
        } else {
            this.log = null;
            this.confirmations = null;
        }
    }

    @Override
    public CompletableFuture<LifeCycle.State> stopAsync() {
        if (confirmations != null) {
            confirmations.remove();
        }
        return super.stopAsync();
    }

    /** Called before {@link #notifyLogAppender} for each reply of the follower. */
    void onReply(AppendEntriesReplyProto reply) {
        if (confirmations != null && reply.getResult() == AppendResult.SUCCESS) {
            confirmations.onAccepted(reply.getServerReply().getCallId());
        }
    }

    private boolean needsConfirmation() {
        return confirmations != null && confirmations.needsHeartbeat();
    }

    /** Unwraps the {@link RaftTermGuard} proxy around the server's transport, which Ratis would fail to cast. */
    @Override
    public GrpcServicesImpl getServerRpc() {
        return RaftTransport.unguarded(getServer());
    }

    /** Returns the next request, which is a heartbeat while the window is full; null if there is nothing to send. */
    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
            throws RaftLogIOException {
        AppendEntriesRequestProto request;
        try {
            request = super.newAppendEntriesRequest(callId, heartbeat || isWindowFull());
        } catch (RaftLogIOException e) {
            reportUnreadableEntry(e);
            throw e;
        }
        if (request != null && request.getEntriesCount() == 0) {
            lastHeartbeatNanos = System.nanoTime();
            if (confirmations != null) {
                confirmations.beforeHeartbeat(callId);
            }
        } else if (request != null) {
            if (!hasPendingDataRequests()) {
                window.clear();
            }
            window.onSent(request.getEntries(request.getEntriesCount() - 1).getIndex(), request.getSerializedSize());
        }
        return request;
    }

    @Override
    public boolean hasAppendEntries() {
        return super.hasAppendEntries() && !isWindowFull();
    }

    private boolean isWindowFull() {
        return window.isFull(getFollower().getMatchIndex()) && hasPendingDataRequests();
    }

    /** Ratis would only restart the appender, which would fail at the same entry forever. */
    private void reportUnreadableEntry(RaftLogIOException cause) {
        OptionalLong index = findUnreadableEntry(getRaftLog(), getFollower().getNextIndex());
        // Ratis stops an appender with an interrupt, which fails a read too.
        if (index.isPresent()
                && isRunning()
                && getServer().getStateMachine() instanceof RaftStateMachine stateMachine) {
            stateMachine.schedulePurgeOfUnreadableSegment(index.getAsLong(), cause);
        }
    }

    /**
     * Reads the entries of a failed append again, because the exception does not name the index. The damage can be up to
     * one segment further on: Ratis fails the read that loads a damaged segment, but caches the entries before the damage.
     */
    static OptionalLong findUnreadableEntry(RaftLog log, long firstIndex) {
        long index = firstIndex;
        try {
            for (long bytes = 0; bytes <= RatisProperties.READ_BYTES_MAX + RatisProperties.SEGMENT_BYTES_MAX; index++) {
                LogEntryProto entry = log.get(index);
                if (entry == null) {
                    break;
                }
                bytes += entry.getSerializedSize();
            }
            return OptionalLong.empty();
        } catch (RaftLogIOException e) {
            return OptionalLong.of(index);
        }
    }

    /**
     * The interval at which Ratis polls the connection of a follower that is not reading. Without this override it is
     * 200 µs.
     */
    @Override
    protected TimeDuration getWaitTimeMin() {
        return TimeDuration.ONE_MILLISECOND;
    }

    /**
     * Waits for the next heartbeat if there is no entry to send. Ratis does not wait while its stream to the follower is closed,
     * so its thread would spin until that heartbeat.
     */
    @Override
    public long getWaitTimeMs() {
        return hasAppendEntries() ? super.getWaitTimeMs() : getHeartbeatWaitTimeMs();
    }

    @Override
    public AwaitForSignal getEventAwaitForSignal() {
        return signal;
    }

    /**
     * Wakes the appender only if it has work. Ratis calls this for each reply of any follower, and most replies leave
     * nothing to send.
     */
    @Override
    public void notifyLogAppender() {
        measureLastReply();
        if (!isRunning() || shouldSendAppendEntries() || needsCommitIndex() || needsConfirmation()) {
            signal.signal();
        }
    }

    private void measureLastReply() {
        Timestamp sendTime = getFollower().getLastRespondedAppendEntriesSendTime();
        if (log == null || sendTime.equals(measuredSendTime)) {
            return;
        }
        measuredSendTime = sendTime;
        if (roundTrip.onReply(
                getFollowerId(), sendTime.elapsedTime().toLong(TimeUnit.NANOSECONDS), System.nanoTime())) {
            roundTrip.endInterval(getServer().getRaftConf().getCurrentPeers()).ifPresent(log::setRoundTrip);
        }
    }

    /**
     * Whether a heartbeat must announce the commit index. It is false while entries are pending, because a heartbeat
     * can overtake them and would commit nothing.
     */
    private boolean needsCommitIndex() {
        return getRaftLog().getLastCommittedIndex()
                        > Math.max(announcedIndex, getFollower().getCommitIndex())
                && !hasPendingDataRequests()
                && (log == null || !log.hasUnproposedRecords())
                && !hasAppendEntries();
    }

    /** Keeps a signal that comes before the wait. Ratis' own class loses it, and the entry waits for the next heartbeat. */
    private final class LatchedSignal extends AwaitForSignal {
        private final Semaphore signals = new Semaphore(0);

        /** Whether the last wait ended with a heartbeat for a round. Confined to the thread that sends. */
        private boolean hasTriggeredHeartbeat;

        LatchedSignal() {
            super("appender");
        }

        @Override
        public void signal() {
            if (signals.availablePermits() == 0) {
                signals.release();
            }
        }

        @Override
        public boolean await(long time, TimeUnit unit) throws InterruptedException {
            if (needsConfirmation()) {
                // A heartbeat carries no entries, so the two alternate. Otherwise reads could starve the follower.
                hasTriggeredHeartbeat = !hasTriggeredHeartbeat || !hasAppendEntries();
                if (hasTriggeredHeartbeat) {
                    // Only this thread triggers it, because Ratis forgets a trigger while it sends a request.
                    triggerHeartbeat();
                }
                var _ = signals.drainPermits();
                return true;
            }
            hasTriggeredHeartbeat = false;
            if (System.nanoTime() - lastHeartbeatNanos >= PROBE_NANOS && hasPendingDataRequests()) {
                triggerHeartbeat();
            }
            if (time <= 0 || !needsCommitIndex()) {
                return signals.tryAcquire(time, unit);
            }
            long commitIndex = getRaftLog().getLastCommittedIndex();
            if (!signals.tryAcquire(COMMIT_DELAY_MILLIS, TimeUnit.MILLISECONDS)
                    && needsCommitIndex()
                    && (log == null || !log.expectsRecords())) {
                announcedIndex = commitIndex;
                triggerHeartbeat();
            }
            return true;
        }
    }
}
