package io.synap.server.simulation.raft;

import io.synap.replication.raft.ModelLog;
import java.util.random.RandomGenerator;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.Nullable;

/** The contents of Ratis' storage directory. Confined to the simulation. */
final class StoredState {
    final RaftGroupId groupId;
    long term;

    @Nullable
    RaftPeerId votedFor;
    /** The configuration entry that was applied or installed last. */
    @Nullable
    LogEntryProto configuration;

    ModelLog<LogEntryProto> log = new ModelLog<>(0, -1);
    /** The last entry that is on disk. */
    long flushIndex = -1;

    StoredState(RaftGroupId groupId) {
        this.groupId = groupId;
    }

    /** Discards the log if a full sync up to this entry has replaced it. */
    void continueAfter(long appliedTerm, long appliedIndex) {
        if (log.isEmpty() || !log.matches(appliedTerm, appliedIndex)) {
            log = new ModelLog<>(appliedTerm, appliedIndex);
        }
        log.restartAt(appliedIndex);
        flushIndex = log.lastIndex();
    }

    /** Returns what survives a crash: any prefix of the unflushed entries, which Ratis queues in memory first. */
    StoredState afterCrash(RandomGenerator random) {
        StoredState survivor = new StoredState(groupId);
        survivor.term = term;
        survivor.votedFor = votedFor;
        survivor.configuration = configuration;
        survivor.flushIndex = random.nextLong(flushIndex, log.lastIndex() + 1);
        survivor.log = log.copyUpTo(survivor.flushIndex);
        return survivor;
    }
}
