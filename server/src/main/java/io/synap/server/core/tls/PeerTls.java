package io.synap.server.core.tls;

import io.vertx.core.net.ClientSSLOptions;
import org.jspecify.annotations.Nullable;

/** TLS between servers: a replica checks the certificate of its primary, and shows its own if asked. Thread-safe. */
public final class PeerTls {
    /** Without TLS. */
    public static final PeerTls NONE = new PeerTls(null);

    private final @Nullable CertificateReloader own;

    private PeerTls(@Nullable CertificateReloader own) {
        this.own = own;
    }

    public static PeerTls of(CertificateReloader own) {
        return new PeerTls(own);
    }

    /** For the port for replicas. */
    public ListenerTls listener() {
        return own == null ? ListenerTls.NONE : own;
    }

    /**
     * For one connection to the primary, whose certificate must be valid for the name by which it is reached. Null without
     * TLS.
     */
    public @Nullable ClientSSLOptions connection() {
        return own == null ? null : own.peerOptions();
    }
}
