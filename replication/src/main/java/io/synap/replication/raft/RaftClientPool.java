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
 * Keeps one idle RPC client for each member, while it is open. Thread-safe. Concurrent calls share no client, because a failed call of
 * Ratis waits for all others on its connection. A client that has failed is closed, so no call meets gRPC's reconnect backoff.
 */
final class RaftClientPool {
    // Guarded by this.
    private final Map<RaftPeerId, RaftClient> idle = new HashMap<>();
    private boolean open;

    /** The cluster id and members that the idle clients were built for. */
    private @Nullable RaftGroup builtFor;

    synchronized void open() {
        open = true;
    }

    <T> T call(RaftGroup group, RaftPeerId member, Supplier<RaftClient> factory, RaftGroupClient.ClientRpc<T> rpc)
            throws IOException {
        closeUnless(group);
        RaftClient kept = take(group, member);
        RaftClient client = kept == null ? factory.get() : kept;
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
        return group.equals(builtFor) ? idle.remove(member) : null;
    }

    private synchronized boolean offer(RaftGroup group, RaftPeerId member, RaftClient client) {
        return open && group.equals(builtFor) && idle.putIfAbsent(member, client) == null;
    }

    private void closeUnless(@Nullable RaftGroup group) throws IOException {
        List<RaftClient> outdated = new ArrayList<>();
        synchronized (this) {
            if (group == null || !group.equals(builtFor)) {
                builtFor = group;
                outdated.addAll(idle.values());
                idle.clear();
            }
        }
        for (RaftClient each : outdated) {
            each.close();
        }
    }

    /** Later calls still work, each with its own connection. */
    void close() throws IOException {
        synchronized (this) {
            open = false;
        }
        closeUnless(null);
    }
}
