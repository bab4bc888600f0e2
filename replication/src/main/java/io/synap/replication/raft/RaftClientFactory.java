package io.synap.replication.raft;

import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.client.GrpcClientRpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

/**
 * Builds RPC clients that share one TLS context. Ratis would build a context for each client, at ten times the CPU of the
 * client itself. Thread-safe.
 */
final class RaftClientFactory {
    /**
     * The logger of Ratis' shaded gRPC transport. The field prevents its garbage collection, which would reset the
     * level.
     */
    private static final Logger TRANSPORT_LOGGER = Logger.getLogger("org.apache.ratis.thirdparty");

    static {
        TRANSPORT_LOGGER.setLevel(Level.SEVERE);
    }

    /** Null without TLS. */
    private final @Nullable SslContext tlsContext;

    RaftClientFactory(@Nullable RaftTls tls) {
        this.tlsContext = tls == null ? null : tls.clientContext();
    }

    RaftClient create(RaftGroup group, RaftPeerId member, TimeDuration timeout) {
        RaftProperties properties = new RaftProperties();
        RaftClientConfigKeys.Rpc.setRequestTimeout(properties, timeout);
        ClientId id = ClientId.randomId();
        return RaftClient.newBuilder()
                .setProperties(properties)
                .setClientId(id)
                .setClientRpc(GrpcClientRpc.create(id, properties, tlsContext, tlsContext))
                .setLeaderId(member)
                .setRaftGroup(group)
                .setRetryPolicy(RetryPolicies.noRetry())
                .build();
    }
}
