package io.synap.server.lifecycle;

import io.synap.replication.NodePersistence;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.RaftNode;
import io.synap.server.cluster.erasure.ErasureCoordinator;
import io.synap.server.cluster.erasure.ErasureReport;
import io.synap.server.cluster.erasure.LocalErasure;
import io.synap.server.cluster.membership.ClusterMemberRuntime;
import io.synap.server.cluster.replica.ReplicationService;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.data.completion.CompletionEventPublisher;
import io.synap.server.lifecycle.extension.ExtensionHost;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Connects the erasure to the files, the search index and the cluster of a server. Thread-safe. */
final class ErasureWiring implements AutoCloseable {
    private final NodeStorage storage;
    private final String self;
    private final CompletionEventPublisher completions;

    /** Null if persistence is disabled, which a cluster member does not allow. */
    private final @Nullable ErasureCoordinator coordinator;

    ErasureWiring(
            SynapConfig config,
            NodeStorage storage,
            ReplicationService replication,
            ExtensionHost extensions,
            CompletionEventPublisher completions) {
        this.storage = storage;
        this.self = config.cluster().node();
        this.completions = completions;
        NodePersistence persistence = storage.persistence();
        this.coordinator = persistence == null
                ? null
                : new ErasureCoordinator(
                        storage.node(),
                        new LocalErasure(
                                config,
                                storage.node(),
                                persistence,
                                replication,
                                () -> extensions.eraseSearchIndex(persistence.directory())));
    }

    /** Starts an erasure, and notifies the requester of its result. */
    CompletionStage<ErasureReport> erase(OperationRequester requester) {
        return coordinator == null
                ? AdminOperations.persistenceDisabledFailure()
                : completions.reportCompletionOf(
                        requester,
                        new CompletionEventPublisher.Subject("erasure", "server", "data"),
                        coordinator.start(),
                        ErasureReport::fields);
    }

    void connectMember(ClusterMemberRuntime member, RaftGroupClient group) {
        Objects.requireNonNull(coordinator)
                .connect(
                        member.shardGroupRpcServer().rpcClient(),
                        group,
                        self,
                        () -> member.eraseRaftLog(LocalErasure.PATIENCE));
    }

    void connectSpare(ShardGroupRpcClient rpcClient, RaftGroupClient group) {
        Objects.requireNonNull(coordinator).connect(rpcClient, group, self, () -> {
            if (RaftNode.hasRaftLog(Objects.requireNonNull(storage.storage()), group)) {
                throw new IOException("it is a voter in a full sync");
            }
        });
    }

    @Override
    public void close() {
        if (coordinator != null) {
            coordinator.close();
        }
    }
}
