package io.synap.replication.raft;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one idle RPC client for each member while the pool is open. Thread-safe. Concurrent calls never share a client,
 * because a failed Ratis call waits for all other calls on its connection. A failed client is closed, so that no call
 * is delayed by gRPC's reconnect backoff.
 */
final class RaftClientPool {
    // Guarded by this.
    private final Map<RaftPeerId, RaftClient> idle = new HashMap<>();
    private boolean open;

    /** The cluster id and members that the idle clients were built for. */
    private @Nullable RaftGroup pooledGroup;

    synchronized void open() {
        open = true;
    }

    <T> T call(RaftGroup group, RaftPeerId member, Supplier<RaftClient> factory, RaftGroupClient.ClientRpc<T> rpc)
            throws IOException {
        closeOutdatedClients(group);
        RaftClient pooled = take(group, member);
        RaftClient client = pooled == null ? factory.get() : pooled;
        boolean returned = false;
        try {
            T response = rpc.call(client);
            returned = offer(group, member, client);
            return response;
        } finally {
            if (!returned) {
                client.close();
            }
        }
    }

    private synchronized @Nullable RaftClient take(RaftGroup group, RaftPeerId member) {
        return group.equals(pooledGroup) ? idle.remove(member) : null;
    }

    private synchronized boolean offer(RaftGroup group, RaftPeerId member, RaftClient client) {
        return open && group.equals(pooledGroup) && idle.putIfAbsent(member, client) == null;
    }

    private void closeOutdatedClients(@Nullable RaftGroup group) throws IOException {
        List<RaftClient> outdated = new ArrayList<>();
        synchronized (this) {
            if (group == null || !group.equals(pooledGroup)) {
                pooledGroup = group;
                outdated.addAll(idle.values());
                idle.clear();
            }
        }
        for (RaftClient client : outdated) {
            client.close();
        }
    }

    /** Closes the idle clients. Later calls still work, each with its own connection. */
    void close() throws IOException {
        synchronized (this) {
            open = false;
        }
        closeOutdatedClients(null);
    }
}
