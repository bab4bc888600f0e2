package io.synap.server.core.tls;

import io.netty.handler.ssl.NotSslRecordException;
import io.synap.replication.raft.TlsFailureLogger;
import io.vertx.core.net.ClientSSLOptions;
import org.jspecify.annotations.Nullable;

/**
 * TLS between servers, except for Raft: a replica or a member verifies the certificate of the other server, and presents
 * its own on request. Thread-safe.
 */
public final class PeerTls {
    /** Leaves the connections between servers unencrypted. */
    public static final PeerTls NONE = new PeerTls(null);

    private final @Nullable CertificateReloader reloader;

    private PeerTls(@Nullable CertificateReloader reloader) {
        this.reloader = reloader;
    }

    public static PeerTls of(CertificateReloader reloader) {
        return new PeerTls(reloader);
    }

    /** Returns the TLS setup of the replication port. */
    public ListenerTls listener() {
        return reloader == null ? ListenerTls.NONE : reloader;
    }

    /**
     * Returns the options for one connection to another server, or null without TLS. That server's certificate must
     * match the host name used.
     */
    public @Nullable ClientSSLOptions clientOptions() {
        return reloader == null ? null : reloader.peerOptions();
    }

    /**
     * Reports a failed connection to another server, and logs it once if TLS is the cause. With TLS 1.3, the refusal of
     * this server's certificate arrives after the handshake, so the failure of the first request must also be reported.
     */
    public void onOutboundFailure(String host, int port, Throwable failure) {
        if (reloader != null) {
            reloader.failures().onOutboundFailure(host, port, failure);
        }
    }

    /** Reports a connection that the replication port could not accept, and logs it once if TLS is the cause. */
    public void onInboundFailure(Throwable failure) {
        // REPLICAOF first asks in plaintext whether the port speaks the Redis protocol, so plaintext is no fault.
        if (reloader != null
                && !(TlsFailureLogger.tlsCause(failure).orElse(failure) instanceof NotSslRecordException)) {
            reloader.failures().onInboundFailure("replication", "a replica or member", failure);
        }
    }
}
