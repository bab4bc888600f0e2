package io.synap.server.core.tls;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An authority with a folder, in which it writes PEM files. */
public final class TestCertificateAuthority {
    private final Path folder;
    private final X509Bundle root;

    public TestCertificateAuthority(Path folder) throws Exception {
        this(folder, Duration.ofDays(3_650));
    }

    TestCertificateAuthority(Path folder, Duration validity) throws Exception {
        this.folder = folder;
        root = new CertificateBuilder()
                .ecp256()
                .subject("CN=authority")
                .notBefore(Instant.now().minus(Duration.ofDays(2)))
                .notAfter(Instant.now().plus(validity))
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        Files.writeString(file("ca.crt"), root.getCertificatePEM());
    }

    public Path file(String name) {
        return folder.resolve(name);
    }

    public Path authority() {
        return file("ca.crt");
    }

    /** Writes {@code name.crt} and {@code name.key}, valid for localhost and the addresses. Each file is replaced at once. */
    public void issue(String name, Duration validity, String... addresses) throws Exception {
        CertificateBuilder certificate = new CertificateBuilder()
                .ecp256()
                .subject("CN=" + name)
                .addSanDnsName("localhost")
                .notBefore(Instant.now().minus(Duration.ofDays(2)))
                .notAfter(Instant.now().plus(validity));
        for (String each : addresses) {
            certificate.addSanIpAddress(each);
        }
        X509Bundle issued = certificate.buildIssuedBy(root);
        replace(name + ".key", issued.getPrivateKeyPEM());
        replace(name + ".crt", issued.getCertificatePEM());
    }

    /** Like {@link #issue}, but through an intermediate CA, whose certificate follows in {@code name.crt}. */
    void issueThroughIntermediate(String name, Duration validity, Duration intermediateValidity) throws Exception {
        X509Bundle intermediate = new CertificateBuilder()
                .ecp256()
                .subject("CN=intermediate")
                .setIsCertificateAuthority(true)
                .notAfter(Instant.now().plus(intermediateValidity))
                .buildIssuedBy(root);
        X509Bundle issued = new CertificateBuilder()
                .ecp256()
                .subject("CN=" + name)
                .notAfter(Instant.now().plus(validity))
                .buildIssuedBy(intermediate);
        replace(name + ".key", issued.getPrivateKeyPEM());
        replace(name + ".crt", issued.getCertificatePEM() + intermediate.getCertificatePEM());
    }

    /** The serial number of {@code name.crt}. */
    public BigInteger serial(String name) throws IOException, CertificateException {
        try (InputStream in = Files.newInputStream(file(name + ".crt"))) {
            return ((X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in))
                    .getSerialNumber();
        }
    }

    /** Writes the certificates of several CAs into one file, and returns it. */
    public static Path bundle(Path file, TestCertificateAuthority... authorities) throws IOException {
        return Files.writeString(
                file,
                Stream.of(authorities)
                        .map(each -> each.root.getCertificatePEM())
                        .collect(Collectors.joining()));
    }

    void replace(String name, String content) throws IOException {
        Path next = Files.writeString(file(name + ".next"), content);
        Files.move(next, file(name), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }
}
