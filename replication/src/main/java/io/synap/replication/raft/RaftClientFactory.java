package io.synap.replication.raft;

import java.io.File;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.security.TlsConf.CertificatesConf;
import org.apache.ratis.security.TlsConf.PrivateKeyConf;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

/**
 * Builds RPC clients that share one TLS context, until a certificate file changes. Ratis would build a context for each client, at ten
 * times the CPU of the client itself. Thread-safe.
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

    private final RaftGroupClient.@Nullable Tls tls;

    // Guarded by this.
    private @Nullable GrpcFactory transport;
    private List<Long> certificateModifiedTimes = List.of();

    RaftClientFactory(RaftGroupClient.@Nullable Tls tls) {
        this.tls = tls;
    }

    Parameters parameters() {
        Parameters parameters = new Parameters();
        if (tls != null) {
            GrpcConfigKeys.TLS.setConf(parameters, mutualTls(tls));
        }
        return parameters;
    }

    /**
     * Falls back to the JDK's TLS provider if Ratis' default, native OpenSSL, cannot be loaded, as when java.io.tmpdir
     * is read-only or noexec.
     */
    private static GrpcTlsConfig mutualTls(RaftGroupClient.Tls tls) {
        if (OpenSsl.isAvailable()) {
            return new GrpcTlsConfig(tls.key(), tls.certificate(), tls.authorities(), true);
        }
        return GrpcTlsConfig.newBuilder()
                .setSslProvider(SslProvider.JDK)
                .setPrivateKey(new PrivateKeyConf(tls.key()))
                .setKeyCertificates(new CertificatesConf(tls.certificate()))
                .setTrustCertificates(new CertificatesConf(tls.authorities()))
                .setMutualTls(true)
                .build();
    }

    RaftClient create(RaftGroup group, RaftPeerId member, TimeDuration timeout) {
        RaftProperties properties = new RaftProperties();
        RaftClientConfigKeys.Rpc.setRequestTimeout(properties, timeout);
        ClientId id = ClientId.randomId();
        return RaftClient.newBuilder()
                .setProperties(properties)
                .setClientId(id)
                .setClientRpc(transport().newRaftClientRpc(id, properties))
                .setLeaderId(member)
                .setRaftGroup(group)
                .setRetryPolicy(RetryPolicies.noRetry())
                .build();
    }

    synchronized GrpcFactory transport() {
        List<Long> modifiedTimes = tls == null
                ? List.of()
                : Stream.of(tls.key(), tls.certificate(), tls.authorities())
                        .map(File::lastModified)
                        .toList();
        if (transport == null || !modifiedTimes.equals(certificateModifiedTimes)) {
            transport = new GrpcFactory(parameters());
            certificateModifiedTimes = modifiedTimes;
        }
        return transport;
    }
}
