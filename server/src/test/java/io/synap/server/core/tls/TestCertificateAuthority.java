package io.synap.server.core.tls;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;

/** An authority with a folder, in which it writes PEM files. */
public final class TestCertificateAuthority {
    private final Path folder;
    private final X509Bundle root;

    public TestCertificateAuthority(Path folder) throws Exception {
        this.folder = folder;
        root = new CertificateBuilder()
                .ecp256()
                .subject("CN=authority")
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

    void replace(String name, String content) throws IOException {
        Path next = Files.writeString(file(name + ".next"), content);
        Files.move(next, file(name), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }
}
