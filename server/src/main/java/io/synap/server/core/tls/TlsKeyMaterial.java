package io.synap.server.core.tls;

import io.synap.server.config.TlsConfig;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Iterator;
import java.util.Set;
import javax.net.ssl.X509KeyManager;

/** The server's validated certificate and key, and the CA certificates for clients and other servers. Immutable. */
final class TlsKeyMaterial {
    private static final Set<String> TLS_VERSIONS = Set.of("TLSv1.2", "TLSv1.3");
    private static final byte[] TEST_MESSAGE = {1, 2, 3};

    private final PemFiles files;
    private final ClientAuth clientAuth;
    private final Instant expiresAt;

    private TlsKeyMaterial(PemFiles files, ClientAuth clientAuth, Instant expiresAt) {
        this.files = files;
        this.clientAuth = clientAuth;
        this.expiresAt = expiresAt;
    }

    /**
     * Validates the PEM files.
     *
     * @throws IOException with the name of the invalid file and the reason
     */
    static TlsKeyMaterial of(TlsConfig config, PemFiles files) throws IOException {
        X509Certificate certificate =
                parseFirstCertificate("tls.certificate", config.certificate(), files.certificate());
        checkKey(config, certificate.getPublicKey(), files);
        ClientAuth clientAuth = switch (config.clientCertificates()) {
            case NONE -> ClientAuth.NONE;
            case OPTIONAL -> ClientAuth.REQUEST;
            case REQUIRED -> ClientAuth.REQUIRED;
        };
        if (clientAuth != ClientAuth.NONE) {
            var _ = parseFirstCertificate("tls.client_ca", config.clientCa(), files.authorities());
        }
        if (config.replication()) {
            var _ = parseFirstCertificate("tls.primary_ca", config.primaryCa(), files.peerAuthorities());
        }
        return new TlsKeyMaterial(files, clientAuth, certificate.getNotAfter().toInstant());
    }

    /** Returns the first certificate of a PEM file, and fails if the file has none. */
    private static X509Certificate parseFirstCertificate(String setting, Path file, Buffer content) throws IOException {
        try {
            Iterator<? extends Certificate> certificates = CertificateFactory.getInstance("X.509")
                    .generateCertificates(new ByteArrayInputStream(content.getBytes()))
                    .iterator();
            if (certificates.hasNext()) {
                return (X509Certificate) certificates.next();
            }
        } catch (GeneralSecurityException e) {
            throw new IOException(
                    PemFiles.errorPrefix(setting, file) + "the file is not a certificate in PEM format: "
                            + e.getMessage(),
                    e);
        }
        throw new IOException(PemFiles.errorPrefix(setting, file) + "the file contains no certificate");
    }

    /** Signs with the key and verifies with the certificate. With a wrong key, every handshake would fail. */
    private static void checkKey(TlsConfig config, PublicKey publicKey, PemFiles files) throws IOException {
        String errorPrefix = PemFiles.errorPrefix("tls.key", config.key());
        boolean matches;
        try {
            // The Vertx argument can be null, because it is only needed to read files.
            X509KeyManager keyManager = (X509KeyManager)
                    keyCertOptions(files).getKeyManagerFactory(null).getKeyManagers()[0];
            String[] aliases = keyManager.getServerAliases(publicKey.getAlgorithm(), null);
            matches = aliases != null && isKeyPair(keyManager.getPrivateKey(aliases[0]), publicKey);
        } catch (Exception e) { // getKeyManagerFactory declares Exception.
            throw new IOException(
                    errorPrefix + "the file contains no unencrypted private key in PEM format: " + e.getMessage(), e);
        }
        if (!matches) {
            throw new IOException(errorPrefix + "the key does not belong to the first certificate in "
                    + config.certificate().toAbsolutePath().normalize());
        }
    }

    private static boolean isKeyPair(PrivateKey key, PublicKey publicKey) throws GeneralSecurityException {
        if (!key.getAlgorithm().equals(publicKey.getAlgorithm())) {
            return false;
        }
        Signature signature = Signature.getInstance(
                switch (publicKey.getAlgorithm()) {
                    case "RSA" -> "SHA256withRSA";
                    case "EC" -> "SHA256withECDSA";
                    default -> publicKey.getAlgorithm();
                });
        signature.initSign(key);
        signature.update(TEST_MESSAGE);
        byte[] signed = signature.sign();
        signature.initVerify(publicKey);
        signature.update(TEST_MESSAGE);
        return signature.verify(signed);
    }

    private static PemKeyCertOptions keyCertOptions(PemFiles files) {
        return new PemKeyCertOptions().addCertValue(files.certificate()).addKeyValue(files.key());
    }

    ClientSSLOptions peerOptions() {
        return new ClientSSLOptions()
                .setHostnameVerificationAlgorithm("HTTPS")
                .setTrustOptions(new PemTrustOptions().addCertValue(files.peerAuthorities()))
                .setKeyCertOptions(keyCertOptions(files));
    }

    /** The time at which the certificate expires. */
    Instant expiresAt() {
        return expiresAt;
    }

    void addTo(NetServerOptions options) {
        options.setSsl(true)
                .setKeyCertOptions(keyCertOptions(files))
                .setClientAuth(clientAuth)
                .setEnabledSecureTransportProtocols(TLS_VERSIONS);
        if (clientAuth != ClientAuth.NONE) {
            options.setTrustOptions(new PemTrustOptions().addCertValue(files.authorities()));
        }
    }
}
