package io.synap.server.cluster.backup;

import io.synap.engine.Shard;
import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.replication.NodePersistence;
import io.synap.replication.backup.BackupChunk;
import io.synap.replication.backup.BackupExport;
import io.synap.replication.scheduler.Task;
import io.synap.server.cluster.backup.BackupRpcs.GroupLayout;
import io.synap.server.cluster.backup.BackupRpcs.ReadRequest;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.topology.SharedTopic;
import io.synap.server.core.topology.SharedTopicTable;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Handles the {@link BackupRpcs} on the leader of a group. Thread-safe. Each open export has a task, which closes it
 * on request, at a shutdown, or when its coordinator has stopped reading.
 */
public final class BackupExportService {
    private static final int EXPORTS_MAX = 8;
    private static final Duration IDLE_CHECK_INTERVAL = Duration.ofMinutes(2);

    private record Lease(BackupExport export, AtomicBoolean wasRead, Task task) {}

    private final ShardGroupRpcClient rpc;
    private final DataNode node;
    private final NodePersistence persistence;
    private final Map<Long, Lease> leases = new ConcurrentHashMap<>();

    private BackupExportService(ShardGroupRpcClient rpc, NodePersistence persistence) {
        this.rpc = rpc;
        this.node = rpc.node();
        this.persistence = persistence;
    }

    public static void registerHandlers(ShardGroupRpcClient rpc, NodePersistence persistence) {
        BackupExportService service = new BackupExportService(rpc, persistence);
        rpc.registerHandler(BackupRpcs.LAYOUT, _ -> service.layout());
        rpc.registerHandler(BackupRpcs.OPEN, service::open);
        rpc.registerHandler(BackupRpcs.READ, service::read);
        rpc.registerHandler(BackupRpcs.CLOSE, service::close);
    }

    private GroupLayout layout() throws IOException, InterruptedException {
        long shards = 0;
        long epochSum = 0;
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = node.engine().shard(index);
            // Under the lock, a visible placement is already logged, so the commit below covers it.
            shard.lockForInspection();
            try {
                if (shard.isServed()) {
                    shards |= 1L << index;
                    epochSum += shard.placement().epoch();
                }
            } finally {
                shard.unlock();
            }
        }
        Bytes pendingTopic = node.groups().sharedTopics().all().values().stream()
                .filter(topic -> topic.state() != SharedTopic.State.ACTIVE)
                .map(SharedTopic::name)
                .findAny()
                .orElse(Bytes.utf8(""));
        SystemRecordState topics = node.records().get(SharedTopicTable.VERSION_RECORD);
        rpc.awaitCommitted();
        return new GroupLayout(shards, epochSum, topics == null ? 0 : topics.version(), pendingTopic);
    }

    private synchronized NoBody open(long id) throws IOException, InterruptedException {
        if (leases.containsKey(id)) {
            return NoBody.INSTANCE;
        }
        if (leases.size() >= EXPORTS_MAX) {
            throw new IOException("it already sends " + EXPORTS_MAX + " backups");
        }
        // This confirms the leadership. The local log has each write before it is acknowledged.
        rpc.awaitCommitted();
        BackupExport export = BackupExport.open(persistence);
        AtomicBoolean wasRead = new AtomicBoolean();
        Task task = node.scheduler().start("synap-backup-export", () -> {
            try (export) {
                do {
                    node.scheduler().sleep(IDLE_CHECK_INTERVAL);
                } while (wasRead.getAndSet(false));
            } finally {
                leases.remove(id);
            }
        });
        leases.put(id, new Lease(export, wasRead, task));
        return NoBody.INSTANCE;
    }

    private Optional<BackupChunk> read(ReadRequest request) throws IOException {
        Lease lease = leases.get(request.exportId());
        if (lease == null) {
            throw new SynapException(
                    ErrorCode.LEADER_LOST,
                    "the leader of group " + rpc.ownGroupNumber() + " has changed, or the download has stalled");
        }
        lease.wasRead().set(true);
        return lease.export().read(request.chunkNumber());
    }

    private NoBody close(long id) {
        Lease lease = leases.remove(id);
        if (lease != null) {
            lease.task().close();
        }
        return NoBody.INSTANCE;
    }
}
