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

/** The server's certificate with its key, and the authorities of clients and other servers. All are checked. Immutable. */
final class TlsKeyMaterial {
    private static final Set<String> VERSIONS = Set.of("TLSv1.2", "TLSv1.3");
    private static final byte[] PROBE = {1, 2, 3};

    private final PemFiles files;
    private final ClientAuth clients;
    private final Instant expires;

    private TlsKeyMaterial(PemFiles files, ClientAuth clients, Instant expires) {
        this.files = files;
        this.clients = clients;
        this.expires = expires;
    }

    /** @throws IOException with the name of the wrong file and the reason */
    static TlsKeyMaterial of(TlsConfig config, PemFiles files) throws IOException {
        X509Certificate own = first("tls.certificate", config.certificate(), files.certificate());
        checkKey(config, own.getPublicKey(), files);
        ClientAuth clients = switch (config.clientCertificates()) {
            case NONE -> ClientAuth.NONE;
            case OPTIONAL -> ClientAuth.REQUEST;
            case REQUIRED -> ClientAuth.REQUIRED;
        };
        if (clients != ClientAuth.NONE) {
            var _ = first("tls.client_ca", config.clientCa(), files.authorities());
        }
        if (config.replication()) {
            var _ = first("tls.primary_ca", config.primaryCa(), files.peerAuthorities());
        }
        return new TlsKeyMaterial(files, clients, own.getNotAfter().toInstant());
    }

    /** The first certificate of a file that contains at least one. */
    private static X509Certificate first(String setting, Path file, Buffer content) throws IOException {
        try {
            Iterator<? extends Certificate> all = CertificateFactory.getInstance("X.509")
                    .generateCertificates(new ByteArrayInputStream(content.getBytes()))
                    .iterator();
            if (all.hasNext()) {
                return (X509Certificate) all.next();
            }
        } catch (GeneralSecurityException malformed) {
            throw new IOException(
                    PemFiles.describe(setting, file) + "the file is no certificate in PEM format: "
                            + malformed.getMessage(),
                    malformed);
        }
        throw new IOException(PemFiles.describe(setting, file) + "the file contains no certificate");
    }

    /** Signs with the key and verifies with the certificate. With a wrong key, every handshake would fail. */
    private static void checkKey(TlsConfig config, PublicKey certified, PemFiles files) throws IOException {
        String file = PemFiles.describe("tls.key", config.key());
        boolean matches;
        try {
            // Vert.x would only be needed to read files.
            X509KeyManager keys =
                    (X509KeyManager) pair(files).getKeyManagerFactory(null).getKeyManagers()[0];
            String[] names = keys.getServerAliases(certified.getAlgorithm(), null);
            matches = names != null && isPair(keys.getPrivateKey(names[0]), certified);
        } catch (Exception unreadable) { // also checked ones, which getKeyManagerFactory declares
            throw new IOException(
                    file + "the file contains no unencrypted private key in PEM format: " + unreadable.getMessage(),
                    unreadable);
        }
        if (!matches) {
            throw new IOException(file + "the key does not belong to the first certificate in "
                    + config.certificate().toAbsolutePath().normalize());
        }
    }

    private static boolean isPair(PrivateKey key, PublicKey certified) throws GeneralSecurityException {
        if (!key.getAlgorithm().equals(certified.getAlgorithm())) {
            return false;
        }
        Signature signature = Signature.getInstance(
                switch (certified.getAlgorithm()) {
                    case "RSA" -> "SHA256withRSA";
                    case "EC" -> "SHA256withECDSA";
                    default -> certified.getAlgorithm();
                });
        signature.initSign(key);
        signature.update(PROBE);
        byte[] signed = signature.sign();
        signature.initVerify(certified);
        signature.update(PROBE);
        return signature.verify(signed);
    }

    private static PemKeyCertOptions pair(PemFiles files) {
        return new PemKeyCertOptions().addCertValue(files.certificate()).addKeyValue(files.key());
    }

    ClientSSLOptions peerOptions() {
        return new ClientSSLOptions()
                .setHostnameVerificationAlgorithm("HTTPS")
                .setTrustOptions(new PemTrustOptions().addCertValue(files.peerAuthorities()))
                .setKeyCertOptions(pair(files));
    }

    /** When the certificate ends. */
    Instant expires() {
        return expires;
    }

    void addTo(NetServerOptions options) {
        options.setSsl(true)
                .setKeyCertOptions(pair(files))
                .setClientAuth(clients)
                .setEnabledSecureTransportProtocols(VERSIONS);
        if (clients != ClientAuth.NONE) {
            options.setTrustOptions(new PemTrustOptions().addCertValue(files.authorities()));
        }
    }
}
