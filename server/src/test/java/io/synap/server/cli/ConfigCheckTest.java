package io.synap.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the errors that {@code synap config check} detects. */
class ConfigCheckTest {
    @TempDir
    Path folder;

    private int check(String yaml) throws IOException {
        Path file = Files.writeString(folder.resolve("c.yml"), yaml);
        return RootCliCommand.run("config", "check", file.toString());
    }

    @Test
    void validatesConfigFileAndReferencedFiles() throws IOException {
        assertThat(check("http: {port: 1}")).isEqualTo(ServerExitCodes.OK);
        assertThat(check("http: {prot: 1}")).isEqualTo(ServerExitCodes.USAGE);
        assertThat(check("http: {enabled: false}\nresp: {enabled: false}")).isEqualTo(ServerExitCodes.USAGE);
        Path key = Files.writeString(folder.resolve("key"), "long enough for a key");
        assertThat(check("auth: {admin_key_file: " + key + "}")).isEqualTo(ServerExitCodes.OK);
        Files.writeString(key, "short");
        assertThat(check("auth: {admin_key_file: " + key + "}")).isEqualTo(ServerExitCodes.FAILED);
        assertThat(check("tls: {http: true, certificate: " + key + "}")).isEqualTo(ServerExitCodes.FAILED);
        assertThat(check("replication: {secret_file: " + key + "}")).isEqualTo(ServerExitCodes.FAILED);
        assertThat(check("logging: {output: http, url: 'http://localhost', authorization_file: " + key + ".missing}"))
                .isEqualTo(ServerExitCodes.FAILED);
    }

    @Test
    void validatesReplicationAndClusterSettings() throws IOException {
        assertThat(check("replication: {host: 0.0.0.0}")).isEqualTo(ServerExitCodes.USAGE);
        assertThat(check("cluster: {enabled: true, node: n1, nodes: ['n1@localhost:1']}"))
                .isEqualTo(ServerExitCodes.OK);
        assertThat(check("cluster: {enabled: true, node: n2, nodes: ['n1@localhost:1']}"))
                .isEqualTo(ServerExitCodes.USAGE);
    }
}
