package io.synap.server.core.tls;

import io.synap.server.config.ClientCertificates;
import io.synap.server.config.TlsConfig;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * The content of the configured files, not checked. Immutable.
 *
 * @param authorities empty if clients need no certificates
 * @param peerAuthorities empty without TLS between servers
 */
record PemFiles(Buffer certificate, Buffer key, Buffer authorities, Buffer peerAuthorities) {
    /** @throws IOException if a file cannot be read; the message names it */
    static PemFiles read(TlsConfig config) throws IOException {
        return new PemFiles(
                content("tls.certificate", config.certificate()),
                content("tls.key", config.key()),
                config.clientCertificates() == ClientCertificates.NONE
                        ? Buffer.buffer()
                        : content("tls.client_ca", config.clientCa()),
                config.replication() ? content("tls.primary_ca", config.primaryCa()) : Buffer.buffer());
    }

    private static Buffer content(String setting, Path file) throws IOException {
        try {
            return Buffer.buffer(Files.readAllBytes(file));
        } catch (NoSuchFileException missing) {
            throw new IOException(describe(setting, file) + "there is no such file", missing);
        } catch (IOException unreadable) {
            throw new IOException(
                    describe(setting, file) + "the file cannot be read: " + unreadable.getMessage(), unreadable);
        }
    }

    /** The beginning of an error message about a file. */
    static String describe(String setting, Path file) {
        return setting + ": " + file.toAbsolutePath().normalize() + ": ";
    }
}
