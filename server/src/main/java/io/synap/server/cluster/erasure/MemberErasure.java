package io.synap.server.cluster.erasure;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.error.SynapException;
import io.synap.replication.scheduler.Task;
import io.synap.server.cluster.erasure.ErasureRpcs.MemberProgress;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.node.DataNode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Erases the files of a member or spare when it has applied its leader's system record. Thread-safe. */
final class MemberErasure {
    /** The system record whose value is the number of the leader's run, as decimal text. */
    static final String RECORD = "erasure";

    private static final Logger LOG = LoggerFactory.getLogger(MemberErasure.class);
    private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(2);

    private final ShardGroupRpcClient rpcClient;
    private final DataNode node;
    private final String self;
    private final LocalErasure local;
    private final LocalErasure.Step raftLog;

    MemberErasure(ShardGroupRpcClient rpcClient, String self, LocalErasure local, LocalErasure.Step raftLog) {
        this.rpcClient = rpcClient;
        this.node = rpcClient.node();
        this.self = self;
        this.local = local;
        this.raftLog = raftLog;
    }

    /** The name of a member in reports. Members of different groups can have the same name. */
    static String label(ShardGroupRpcClient rpcClient, String member) {
        return rpcClient.groupNumbers().size() < 2 ? member : member + " of group " + rpcClient.ownGroupNumber();
    }

    void watch(ErasureTasks tasks) {
        node.records().onChange(name -> {
            SystemRecordState record = name.equals(RECORD) ? node.records().get(RECORD) : null;
            if (record != null) {
                long run = Long.parseLong(new String(record.value().toArray(), StandardCharsets.UTF_8));
                var _ = tasks.tryStart("synap-erase-member", () -> erase(run));
            }
        });
    }

    private void erase(long run) throws InterruptedException {
        // A server that catches up also applies the records of runs that have ended.
        if (!report(run, Optional.empty())) {
            return;
        }
        try (Task _ = node.scheduler()
                .repeat("synap-erase-heartbeat", HEARTBEAT_INTERVAL, () -> report(run, Optional.empty()))) {
            var _ = report(run, Optional.of(local.eraseFiles(label(rpcClient, self), raftLog)));
        }
    }

    /** Returns whether the leader is waiting for the run. */
    private boolean report(long run, Optional<ErasureOutcome> outcome) throws InterruptedException {
        try {
            return rpcClient.callWithRetry(
                    rpcClient::ownGroupNumber,
                    GroupErasure.SILENCE_MAX.toMillis(),
                    ErasureRpcs.REPORT,
                    () -> new MemberProgress(run, self, outcome));
        } catch (SynapException e) {
            LOG.warn("the progress of the erasure cannot be reported to the leader: {}", e.getMessage());
            return false;
        }
    }
}
