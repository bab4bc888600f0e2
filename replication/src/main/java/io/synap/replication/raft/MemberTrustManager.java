package io.synap.replication.raft;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Verifies the certificates of other members with the JDK's trust manager, and logs those that it refuses. Ratis reports
 * neither the failed handshakes of its port, nor those of its appends and vote requests. Thread-safe.
 */
final class MemberTrustManager extends X509ExtendedTrustManager {
    /** The key exchange that the JDK passes to a trust manager with TLS 1.3. */
    private static final String TLS_13_AUTH_TYPE = "UNKNOWN";

    private final X509ExtendedTrustManager delegate;
    private final TlsFailureLogger failures;

    private MemberTrustManager(X509ExtendedTrustManager delegate, TlsFailureLogger failures) {
        this.delegate = delegate;
        this.failures = failures;
    }

    static MemberTrustManager of(List<X509Certificate> authorities, TlsFailureLogger failures) throws IOException {
        try {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            for (X509Certificate authority : authorities) {
                store.setCertificateEntry("authority-" + store.size(), authority);
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(store);
            return new MemberTrustManager((X509ExtendedTrustManager) factory.getTrustManagers()[0], failures);
        } catch (GeneralSecurityException e) {
            throw new IOException("the Raft port cannot use tls.primary_ca: " + e.getMessage(), e);
        }
    }

    /** Verifies a certificate for both roles of a member, server and client. It does not check the host name. */
    void verifyMember(List<X509Certificate> chain) throws CertificateException {
        X509Certificate[] certificates = chain.toArray(X509Certificate[]::new);
        delegate.checkServerTrusted(certificates, TLS_13_AUTH_TYPE);
        delegate.checkClientTrusted(certificates, TLS_13_AUTH_TYPE);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        try {
            delegate.checkClientTrusted(chain, authType, engine);
        } catch (CertificateException e) {
            String peer = "'" + chain[0].getSubjectX500Principal() + "', whose certificate is issued by '"
                    + chain[0].getIssuerX500Principal() + "'";
            failures.onInboundFailure("Raft", peer, e);
            throw e;
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        try {
            delegate.checkServerTrusted(chain, authType, engine);
        } catch (CertificateException e) {
            failures.onOutboundFailure(engine.getPeerHost(), engine.getPeerPort(), e);
            throw e;
        }
    }

    /**
     * Names no CA. A member would otherwise withhold a certificate of another CA, and both sides would learn only that a
     * certificate is missing.
     */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        delegate.checkClientTrusted(chain, authType, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        delegate.checkServerTrusted(chain, authType, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        delegate.checkClientTrusted(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        delegate.checkServerTrusted(chain, authType);
    }
}
