package io.synap.server.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.server.TestPorts;
import io.synap.server.config.SynapConfig;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Tests CLI commands while a server runs on the same machine. */
final class CliWithRunningServerTest {
    @TempDir
    private static Path folder;

    private static TestServer server;
    private static List<String> ports = List.of();

    @BeforeAll
    static void start() throws IOException {
        server = TestServer.start(config("served", "http.port=0", "resp.port=0"));
        ports = Pattern.compile(":(\\d+) ")
                .matcher(server.instance().describe())
                .results()
                .map(each -> each.group(1))
                .toList();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static SynapConfig config(String data, String... settings) {
        List<String> all = new ArrayList<>(List.of(settings));
        all.add("persistence.dir=" + folder.resolve(data));
        return SynapConfig.load(null, Map.of(), all);
    }

    @Test
    void portInUseErrorNamesAddressAndSetting() {
        assertThatThrownBy(() -> TestServer.start(config("second", "resp.port=0", "http.port=" + ports.get(0))))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("127.0.0.1:" + ports.get(0))
                .hasMessageContaining("the port is in use")
                .hasMessageContaining("--http-port (http.port)");
        assertThatThrownBy(() -> TestServer.start(config("third", "http.port=0", "resp.port=" + ports.get(1))))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("127.0.0.1:" + ports.get(1))
                .hasMessageContaining("--resp-port (resp.port)");
    }

    @Test
    void backupCommandWorksWithAServerAddressInsteadOfADataDirectory() {
        Path target = folder.resolve("backup");
        int code = new CommandLine(new RootCliCommand())
                .execute("backup", target.toString(), "--server", "127.0.0.1:" + ports.get(0));
        assertThat(code).isZero();
        assertThat(target.resolve("MANIFEST")).exists();
        assertThat(folder.resolve("served/backups")).doesNotExist();
    }

    @Test
    void backupPreservesSymlinkedBackupsDirectory() throws IOException {
        Path link = Files.createSymbolicLink(
                folder.resolve("served/backups"), Files.createDirectory(folder.resolve("disk")));
        try (Closeable _ = () -> Files.deleteIfExists(link)) {
            assertThat(backup("over-link", "served", ports.get(0))).isEmpty();
            assertThat(link).isSymbolicLink().isEmptyDirectory();
        }
    }

    /** The message of the failure; empty if there is none. */
    private static String backup(String target, String data, String port) {
        AtomicReference<String> message = new AtomicReference<>("");
        new CommandLine(new RootCliCommand())
                .setExecutionExceptionHandler((failure, line, parsed) -> {
                    message.set(String.valueOf(failure.getMessage()));
                    return 1;
                })
                .execute(
                        "backup",
                        folder.resolve(target).toString(),
                        "--data",
                        folder.resolve(data).toString(),
                        "--http-port",
                        port);
        return String.valueOf(message.get());
    }

    @Test
    void backupRejectsServerThatUsesDifferentDataDirectory() throws IOException {
        TestServer other = TestServer.start(config("other", "http.port=0", "resp.port=0"));
        try (Closeable _ = other::close) {
            assertThat(backup("of-running", "other", ports.get(0))).contains("served, not " + folder.resolve("other"));
            assertThat(folder.resolve("of-running")).doesNotExist();
        }
        assertThat(backup("of-absent", "absent", ports.get(0))).contains("there is no " + folder.resolve("absent"));
        assertThat(backup("of-served", "served", ports.get(0))).isEmpty();

        assertThat(backup("of-stopped", "other", ports.get(0))).isEmpty();
        // A running server takes a snapshot for its backup.
        assertThat(folder.resolve("of-stopped")).isDirectoryNotContaining("glob:**.snapshot");
    }

    @Test
    void configGetUsesRespPortOfTargetServer() throws IOException {
        int port = TestPorts.free();
        int respPort = TestPorts.free();
        TestServer other = TestServer.start(
                config("named", "http.port=" + port, "resp.port=" + respPort, "resp.connections_max=77"));
        try (Closeable _ = other::close) {
            assertThat(new CommandLineDriver(port).printed("config get maxclients", ""))
                    .contains("77");
        }
    }

    @Test
    void clientsKillCommandDisconnectsTheClientWithTheGivenId() throws IOException {
        CommandLineDriver synap = new CommandLineDriver(Integer.parseInt(ports.get(0)));
        try (RespClient redis = new RespClient(Integer.parseInt(ports.get(1)))) {
            assertThat(synap.printed("clients --kill " + redis.call("CLIENT", "ID"), ""))
                    .isEqualTo("disconnected\n");
        }
        assertThat(synap.printed("clients --kill 99999", "")).startsWith("error: CLIENT_NOT_FOUND");
    }

    @Test
    void cliCanRunAnyServerCommandByName() {
        CommandLineDriver synap = new CommandLineDriver(Integer.parseInt(ports.get(0)));

        assertThat(synap.printed("command info section=keyspace", "")).isEqualTo(synap.printed("info keyspace", ""));
        assertThat(synap.printed("command client.kill --json -", "{\"id\":99999}"))
                .startsWith("error: CLIENT_NOT_FOUND");
    }

    @Test
    void keyFilesWithBomUtf16OrCrlfAreAccepted() throws IOException {
        String key = "the key of the administrator";
        Path own = Files.writeString(folder.resolve("bom.key"), "\ufeff" + key + " \r\n\r\n");
        Path typed = Files.writeString(folder.resolve("utf-16.key"), key + "\r\n", StandardCharsets.UTF_16);
        TestServer closed =
                TestServer.start(config("windows", "http.port=0", "resp.port=0", "auth.admin_key_file=" + own));
        try (Closeable _ = closed::close) {
            CommandLineDriver synap = new CommandLineDriver(closed.httpPort());

            assertThat(synap.printed("kv set a 1 --key-file " + typed, "")).isEqualTo("OK, version 1\n");
            assertThat(synap.printed("metrics", "")).startsWith("error: UNAUTHENTICATED");
            assertThat(synap.printed("shell --key-file " + typed, "\ufeffkv set b 'x\r\n\r\ny' -q\r\nkv get b\r\n"))
                    .isEqualTo("x\n\ny\n");
            assertThat(synap.printed("user add ann --key-file " + typed, "\ufeffher password\r\n"))
                    .contains("created");
            try (SynapClient ann = SynapClient.connect(
                    new ClientOptions().endpoint(closed.httpAddress()).user("ann", "her password"))) {
                assertThatThrownBy(() -> ann.kv().blocking().get("a")).hasMessageContaining("NO_PERMISSION");
            }
        }
    }

    @Test
    void wrongServerAddressOrMissingCertOrKeyFileGivesSpecificError() {
        CommandLineDriver synap = new CommandLineDriver(Integer.parseInt(ports.get(0)));

        assertThat(synap.printed("health --server 127.0.0.1:" + ports.get(1), ""))
                .contains("does not speak HTTP")
                .endsWith("exit 4\n");
        assertThat(synap.printed("health --server https://127.0.0.1:" + ports.get(0), ""))
                .contains("omit https://");
        assertThat(synap.printed("version", "")).startsWith("synap ").isEqualTo(synap.printed("--version", ""));
        assertThat(synap.printed("health --server localhost:99999", "")).contains("is not a server address");
        assertThat(synap.printed("health --cacert none.crt", ""))
                .contains("none.crt: no such file")
                .endsWith("exit 2\n");
        assertThat(synap.printed("kv get a --key-file none.key", "")).contains("there is no such file");
    }

    @Test
    void backupWithoutCredentialsSuggestsSettingTheApiKeyEnvironmentVariable() throws IOException {
        Path key = Files.writeString(folder.resolve("admin.key"), "the key of the administrator");
        TestServer closed =
                TestServer.start(config("closed", "http.port=0", "resp.port=0", "auth.admin_key_file=" + key));
        try (Closeable _ = closed::close) {
            String address = closed.httpAddress();
            AtomicReference<String> message = new AtomicReference<>();
            new CommandLine(new RootCliCommand())
                    .setExecutionExceptionHandler((failure, line, parsed) -> {
                        message.set(String.valueOf(failure.getMessage()));
                        return 1;
                    })
                    .execute("backup", folder.resolve("refused").toString(), "--server", address);
            assertThat(message.get()).contains(address, "SYNAP_KEY");
        }
    }
}
