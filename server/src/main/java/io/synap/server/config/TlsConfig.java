package io.synap.server.config;

import io.synap.replication.raft.RaftGroupClient;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The section {@code tls}: encrypted connections. */
@ConfigSection("TLS, with certificates from PEM files. The server reads changed files without a restart.")
public record TlsConfig(
        @Setting(value = "false", about = "Use TLS on the HTTP and WebSocket port.")
        boolean http,

        @Setting(value = "false", about = "Use TLS on the Redis protocol port.")
        boolean resp,

        @Setting(value = "false", about = "Use TLS between a primary and its replicas.")
        boolean replication,

        @Setting(
                value = "./tls/server.crt",
                about = "File with the server's certificate, followed by its intermediate certificates.")
        Path certificate,

        @Setting(value = "./tls/server.key", about = "File with the private key of the certificate, not encrypted.")
        Path key,

        @Setting(value = "none", about = "Whether clients need a certificate (mutual TLS).")
        ClientCertificates clientCertificates,

        @Setting(
                value = "./tls/clients.crt",
                about = "File with the CA certificates that sign the clients' certificates.")
        Path clientCa,

        @Setting(
                value = "./tls/servers.crt",
                about = "File with the CA certificates that sign the primary's certificate, for replicas.")
        Path primaryCa) {
    /** Whether any port uses TLS. */
    public boolean isUsed() {
        return http || resp || replication;
    }

    /** The certificates for the connections between members; null for none. */
    public RaftGroupClient.@Nullable Tls raftTls() {
        return replication ? new RaftGroupClient.Tls(key.toFile(), certificate.toFile(), primaryCa.toFile()) : null;
    }
}
