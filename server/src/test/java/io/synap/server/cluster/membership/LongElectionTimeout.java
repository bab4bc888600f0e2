package io.synap.server.cluster.membership;

import io.synap.replication.files.DiskFileStore;
import io.synap.replication.raft.RaftProvider;
import io.synap.server.config.SynapConfig;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.lifecycle.SynapServer;
import java.io.IOException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;

/**
 * Starts members for tests that need the same leader throughout. A leader steps down when no majority has responded
 * within the maximum election timeout, and a busy machine can pause a test for longer than the usual two seconds. The
 * longer timeout applies to members that start with an empty data directory. Stateless.
 */
public final class LongElectionTimeout {
    private LongElectionTimeout() {}

    public static SynapServer start(SynapConfig config) throws IOException {
        RaftProvider raft = MethodOverride.of(RaftProvider.class, RaftProvider.RATIS, "newServer", (_, real) -> {
            RaftServer server = (RaftServer) real.call();
            // Ratis reads the property later, when the member bootstraps or joins its cluster.
            server.getProperties().set(RaftServerConfigKeys.Rpc.TIMEOUT_MAX_KEY, "6s");
            return server;
        });
        return ServerInternals.startWith(config, new DiskFileStore(), raft);
    }
}
