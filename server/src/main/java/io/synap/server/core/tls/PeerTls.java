package io.synap.server.core.tls;

import io.vertx.core.net.ClientSSLOptions;
import org.jspecify.annotations.Nullable;

/**
 * TLS between servers: a replica verifies the certificate of its primary, and presents its own on request. Thread-safe.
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
     * Returns the options for one connection to the primary, or null without TLS. The primary's certificate must match
     * the host name used.
     */
    public @Nullable ClientSSLOptions clientOptions() {
        return reloader == null ? null : reloader.peerOptions();
    }
}
