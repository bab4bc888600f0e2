package io.synap.server.cluster.replica;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.replica.ClientPorts;
import io.synap.server.core.node.ReplicationRole;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The replication of a server that has no replicas, and finds no primary. Thread-safe. */
public final class StubReplicationAdmin implements ReplicationAdmin {
    @Override
    public ReplicationStatusReport state() {
        return new ReplicationStatusReport(ReplicationRole.PRIMARY, null, 0, 0, List.of(), null, new ClientPorts(0, 0));
    }

    @Override
    public CompletionStage<Boolean> follow(String address, boolean replace) {
        var _ = PeerAddress.parse(address);
        return CompletableFuture.failedFuture(new SynapException(ErrorCode.CANNOT_FOLLOW));
    }

    @Override
    public CompletionStage<Boolean> followRedisPort(String host, int port) {
        return follow(host + ":" + port, false);
    }

    @Override
    public CompletionStage<Boolean> promote() {
        return CompletableFuture.completedFuture(false);
    }
}
