package io.synap.server.core.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.List;

/**
 * A folder with {@code tls.crt}, {@code tls.key} and {@code ca.crt}, which changes as the volume of a Kubernetes Secret
 * does: the files are symbolic links through {@code ..data}, and only that link is replaced. All versions have the same
 * modification time. Confined to the test's thread.
 */
public final class SecretVolume {
    private static final List<String> FILES = List.of("tls.crt", "tls.key", "ca.crt");

    private final Path folder;

    public SecretVolume(Path folder) throws IOException {
        this.folder = Files.createDirectories(folder);
        for (String name : FILES) {
            Files.createSymbolicLink(folder.resolve(name), Path.of("..data", name));
        }
    }

    /** Publishes the issuer's files {@code name.crt} and {@code name.key}, and the certificates of the trusted CAs. */
    public SecretVolume publish(TestCertificateAuthority issuer, String name, TestCertificateAuthority... trusted)
            throws IOException {
        Path version = Files.createTempDirectory(folder, "..version");
        Files.copy(issuer.file(name + ".crt"), version.resolve("tls.crt"));
        Files.copy(issuer.file(name + ".key"), version.resolve("tls.key"));
        TestCertificateAuthority.bundle(version.resolve("ca.crt"), trusted);
        for (String each : FILES) {
            Files.setLastModifiedTime(version.resolve(each), FileTime.fromMillis(0));
        }
        Path link = Files.createSymbolicLink(folder.resolve("..data_tmp"), version.getFileName());
        Files.move(link, folder.resolve("..data"), StandardCopyOption.ATOMIC_MOVE);
        return this;
    }

    /** The settings of a server that uses these files, on all ports. */
    public List<String> settings() {
        return List.of(
                "tls.http=true",
                "tls.resp=true",
                "tls.replication=true",
                "tls.certificate=" + folder.resolve("tls.crt"),
                "tls.key=" + folder.resolve("tls.key"),
                "tls.primary_ca=" + folder.resolve("ca.crt"));
    }
}
