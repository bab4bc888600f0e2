package io.synap.replication.raft;

import io.synap.replication.replica.ReplicationStorage;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.jspecify.annotations.Nullable;

/**
 * Removes all present entries from the files of a running member's Raft log. Confined to one thread, which it blocks.
 *
 * <p>Ratis purges only closed segments, so the open one is rolled first. The purge then waits until every member has
 * committed a later entry, so that none needs a full sync. The leader's digests supply such an entry in an idle group.
 */
final class RaftLogEraser {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private final RaftStateMachine stateMachine;
    private final RaftServer.Division member;
    private final ReplicationStorage storage;
    private final ClusterScheduler scheduler;

    RaftLogEraser(RaftStateMachine stateMachine, ReplicationStorage storage, ClusterScheduler scheduler) {
        this.stateMachine = stateMachine;
        this.member = stateMachine.division();
        this.storage = storage;
        this.scheduler = scheduler;
    }

    void erase(Duration timeout) throws IOException {
        long lastIndex = rollOpenSegment();
        Deadline deadline = scheduler.deadline(timeout);
        if (!scheduler.pollUntil(
                deadline, POLL_INTERVAL, () -> membersThatNeed(lastIndex).isEmpty())) {
            throw new IOException(
                    "it keeps its Raft log for the lagging " + String.join(" and ", membersThatNeed(lastIndex)));
        }
        Path segments = RaftNode.raftStorageDirectory(storage.directory(), stateMachine.getGroupId())
                .resolve(RaftNode.CURRENT_DIRECTORY);
        // A purge covers only applied entries, so it is repeated.
        while (RaftLogSegment.firstIndexes(segments).anyMatch(first -> first <= lastIndex)) {
            var _ = stateMachine.schedulePurge(lastIndex);
            if (deadline.isExpired() || !scheduler.trySleep(POLL_INTERVAL)) {
                throw new IOException("its Raft log was not purged up to entry " + lastIndex);
            }
        }
        storage.files().syncDirectory(segments);
    }

    private List<String> membersThatNeed(long index) {
        return member.getRaftConf().getAllPeers().stream()
                .filter(peer ->
                        RaftLogRetention.lastIndexThatNoMemberNeeds(List.of(peer), member.getCommitInfos()) < index)
                .map(peer -> ClusterMember.name(peer.getId()))
                .toList();
    }

    /**
     * Closes the open segment, and returns the last index of the log. Ratis has no API for this, so these are the calls
     * of {@code SegmentedRaftLog.appendEntryImpl} for a full segment, under the same lock.
     */
    private long rollOpenSegment() {
        SegmentedRaftLog log = (SegmentedRaftLog) member.getRaftLog();
        try (var _ = log.writeLock()) {
            Object cache = field(log, "cache");
            Object worker = field(log, "fileLogWorker");
            @Nullable Object open = method(cache, "getOpenSegment").invoke(cache);
            if (open != null && (boolean) method(open, "hasEntries").invoke(open)) {
                Method rollFile = method(worker, "rollLogSegment", LogSegment.class);
                method(cache, "rollOpenSegment", boolean.class).invoke(cache, true);
                rollFile.invoke(worker, open);
            }
            return log.getNextIndex() - 1;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot roll the open segment of Ratis", e);
        }
    }

    private static Object field(SegmentedRaftLog log, String name) throws ReflectiveOperationException {
        Field field = SegmentedRaftLog.class.getDeclaredField(name);
        field.setAccessible(true);
        return field.get(log);
    }

    private static Method method(Object owner, String name, Class<?>... parameters) throws NoSuchMethodException {
        Method method = owner.getClass().getDeclaredMethod(name, parameters);
        method.setAccessible(true);
        return method;
    }
}
