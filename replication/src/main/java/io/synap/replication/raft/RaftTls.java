package io.synap.replication.raft;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSessionContext;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.security.TlsConf.CertificatesConf;
import org.apache.ratis.security.TlsConf.PrivateKeyConf;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBufAllocator;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;

/**
 * Mutual TLS for the Raft port, and for all connections to the Raft ports of other members. Thread-safe.
 *
 * <p>Ratis keeps its TLS contexts for as long as it runs. So it is given contexts that delegate each new connection to the
 * current ones. {@link #replace} builds whole contexts, whose session caches are empty: a peer of a removed CA cannot
 * resume its session.
 */
public final class RaftTls {
    /**
     * The identity of this member, and the CAs that it trusts.
     *
     * @param chain the member's certificate, followed by its intermediate certificates
     * @param authorities the CA certificates that sign the members' certificates
     */
    public record Certificates(PrivateKey key, List<X509Certificate> chain, List<X509Certificate> authorities) {}

    private record Contexts(SslContext server, SslContext client) {}

    private final TlsFailureLogger failures;
    private final List<Runnable> ownCertificateChecks = new CopyOnWriteArrayList<>();
    private final SslContext serverContext = new CurrentContext(false);
    private final SslContext clientContext = new CurrentContext(true);
    private volatile Contexts current;

    /** @throws IOException if TLS cannot use the certificates */
    public RaftTls(Certificates certificates, TlsFailureLogger failures) throws IOException {
        this.failures = failures;
        this.current = build(certificates, MemberTrustManager.of(certificates.authorities(), failures));
    }

    /**
     * Uses other certificates for new connections. Open connections continue.
     *
     * @throws IOException if TLS cannot use the certificates, or if members with these CAs would refuse this member; the
     *     previous certificates then stay in use
     */
    public void replace(Certificates certificates) throws IOException {
        MemberTrustManager trust = MemberTrustManager.of(certificates.authorities(), failures);
        try {
            trust.verifyMember(certificates.chain());
        } catch (GeneralSecurityException e) {
            String reason = TlsFailureLogger.tlsCause(e).orElse(e).getMessage();
            throw new IOException("members with the CAs in tls.primary_ca would refuse the certificate: " + reason, e);
        }
        current = build(certificates, trust);
    }

    /** Tests the current certificate with a connection to this member's own port, and logs a failure. It blocks. */
    public void checkOwnCertificate() {
        ownCertificateChecks.forEach(Runnable::run);
    }

    void addOwnCertificateCheck(Runnable check) {
        ownCertificateChecks.add(check);
    }

    SslContext serverContext() {
        return serverContext;
    }

    SslContext clientContext() {
        return clientContext;
    }

    TlsFailureLogger failures() {
        return failures;
    }

    private static Contexts build(Certificates certificates, MemberTrustManager trust) throws IOException {
        GrpcTlsConfig config = GrpcTlsConfig.newBuilder()
                // Native OpenSSL cannot be loaded if java.io.tmpdir is read-only or noexec.
                .setSslProvider(OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK)
                .setPrivateKey(new PrivateKeyConf(certificates.key()))
                .setKeyCertificates(new CertificatesConf(certificates.chain()))
                .setTrustManager(trust)
                .setMutualTls(true)
                .build();
        try {
            return new Contexts(GrpcUtil.buildSslContextForServer(config), GrpcUtil.buildSslContextForClient(config));
        } catch (IllegalArgumentException e) {
            throw new IOException("the Raft port cannot use tls.certificate and tls.key: " + e.getCause(), e);
        }
    }

    /** Delegates to the context that is current at the time of each call. */
    private final class CurrentContext extends SslContext {
        private final boolean client;

        CurrentContext(boolean client) {
            this.client = client;
        }

        private SslContext delegate() {
            return client ? current.client() : current.server();
        }

        @Override
        public boolean isClient() {
            return client;
        }

        @Override
        public List<String> cipherSuites() {
            return delegate().cipherSuites();
        }

        @Override
        @SuppressWarnings("deprecation") // The abstract method has this type, and gRPC calls it.
        public org.apache.ratis.thirdparty.io.netty.handler.ssl.ApplicationProtocolNegotiator
                applicationProtocolNegotiator() {
            return delegate().applicationProtocolNegotiator();
        }

        @Override
        public SSLEngine newEngine(ByteBufAllocator allocator) {
            return delegate().newEngine(allocator);
        }

        @Override
        public SSLEngine newEngine(ByteBufAllocator allocator, String peerHost, int peerPort) {
            return delegate().newEngine(allocator, peerHost, peerPort);
        }

        @Override
        public SSLSessionContext sessionContext() {
            return delegate().sessionContext();
        }
    }
}
