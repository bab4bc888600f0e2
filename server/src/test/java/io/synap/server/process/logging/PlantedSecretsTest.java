package io.synap.server.process.logging;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.server.Eventually;
import io.synap.server.core.logging.FakeLogCollector;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Passwords, keys and tokens do not appear in anything that the server writes or answers. */
@Tag("ci")
class PlantedSecretsTest {
    /** Part of every secret that the test chooses. */
    private static final String PLANTED = "planted";

    private static final String ADMIN = "planted-admin-key-0123456789";
    private static final String PASSWORD = "planted-password";
    /** The file that signs tokens; it is a secret itself, which backups do not contain. */
    private static final String TOKEN_SECRET = "token_secret";

    private final TestHttpClient http = TestHttpClient.offeringHttp2();
    private final List<String> secrets = new ArrayList<>(List.of(PLANTED));

    private String ask(ServerProcess server, String line, String body, String credentials)
            throws IOException, InterruptedException {
        String[] parts = line.split(" ", 2);
        TestRequest request = TestRequest.to(server.httpPort(), parts[1])
                .method(parts[0], body)
                .asJson()
                .authorization(credentials);
        HttpResponse<String> response = http.send(request);
        return response.body();
    }

    private JsonNode json(String text) throws IOException {
        return new ObjectMapper().readTree(text);
    }

    @Test
    void secretsNeverAppearInLogsResponsesDataFilesOrBackups(@TempDir Path folder)
            throws IOException, InterruptedException {
        Path data = folder.resolve("data");
        Path key = Files.writeString(folder.resolve("admin"), ADMIN + "\n");
        Path collectorKey = Files.writeString(folder.resolve("collector"), "Bearer planted-collector-key");
        Map<String, String> shown = new TreeMap<>();
        try (FakeLogCollector collector = new FakeLogCollector();
                ServerProcess server = ServerProcess.start(
                        data,
                        "auth.admin_key_file=" + key,
                        "resp.slowlog_slower_than_micros=0",
                        "logging.level=trace",
                        "logging.output=http",
                        "logging.url=" + collector.url(),
                        "logging.authorization_file=" + collectorKey)) {
            useSecrets(server, shown);
            try (RespClient client = new RespClient(server.respPort())) {
                client.call("AUTH", ADMIN);
                for (String each : List.of("SLOWLOG GET 1000", "CONFIG GET *", "CLIENT LIST", "INFO all", "ACL LIST")) {
                    shown.put(each, String.valueOf(client.call(each.split(" ", -1))));
                }
                // Another thread logs the audit events.
                Eventually.holds(() -> String.valueOf(client.call("XRANGE", "synap-audit", "-", "+"))
                        .contains("login"));
                shown.put("audit", String.valueOf(client.call("XRANGE", "synap-audit", "-", "+")));
            }
            for (String path :
                    List.of("/metrics", "/info", "/clients", "/config", "/auth/users", "/auth/keys", "/auth/me")) {
                shown.put(path, ask(server, "GET " + path, "", "Bearer " + ADMIN));
            }
            assertThat(ask(server, "POST /snapshot", "", "Bearer " + ADMIN)).contains("true");
            assertThat(ask(server, "POST /backups?name=b", "", "Bearer " + ADMIN))
                    .contains("true");
            assertThat(server.stop()).isZero();
            shown.put("log", server.log());
            shown.put("collected log", collector.text());
        }
        assertThat(shown.get("collected log")).contains("/auth/login", "\"answered\"");
        assertThat(shown.get("audit")).contains("login");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(data)))
                .isEqualTo("rwx------");
        secrets.add(Files.readString(data.resolve(TOKEN_SECRET)).strip());
        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (!file.equals(data.resolve(TOKEN_SECRET))) {
                    shown.put(file.toString(), new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1));
                }
            }
        }
        assertThat(shown.keySet()).anyMatch(name -> name.contains("backups"));
        for (String secret : secrets) {
            shown.forEach((name, text) -> assertThat(text.contains(secret))
                    .as("%s shows '%s'", name, secret)
                    .isFalse());
        }
    }

    /**
     * Uses valid and invalid secrets in every supported way. Responses that return a secret by design are not
     * collected.
     */
    private void useSecrets(ServerProcess server, Map<String, String> shown) throws IOException, InterruptedException {
        String admin = "Bearer " + ADMIN;
        String user = "{\"username\":\"anna\",\"password\":\"" + PASSWORD + "\",\"roles\":[\"admin\"]}";
        shown.put("user.create", ask(server, "POST /auth/users", user, admin));
        JsonNode login = json(ask(server, "POST /auth/login", user.replace(",\"roles\":[\"admin\"]", ""), ""));
        String token = login.path("token").asText();
        JsonNode created = json(ask(
                server,
                "POST /auth/keys",
                "{\"name\":\"k\",\"permissions\":[{\"resource\":\"kv:*\",\"action\":\"read\"}]}",
                admin));
        String secret = created.path("key").path("key").asText();
        assertThat(token).hasSizeGreaterThan(50);
        assertThat(secret).as("the secret in %s", created).hasSizeGreaterThan(30);
        secrets.addAll(List.of(token, secret));
        shown.put("refused login", ask(server, "POST /auth/login", user.replace(PASSWORD, "planted-wrong"), ""));
        shown.put("malformed login", ask(server, "POST /auth/login", user.replace("}", ""), ""));
        shown.put(
                "wrong type",
                ask(server, "POST /auth/login", "{\"username\":\"anna\",\"password\":[\"planted\"]}", ""));
        shown.put("wrong key", ask(server, "GET /api/v1/kv/a", "", "Bearer planted-wrong"));
        shown.put("wrong scheme", ask(server, "GET /api/v1/kv/a", "", "Planted planted-wrong"));
        shown.put("token", ask(server, "GET /api/v1/kv/a?access_token=" + token, "", ""));
        shown.put("lost token", ask(server, "GET /nowhere?access_token=" + token, "", ""));
        shown.put("key in the address", ask(server, "GET /api/v1/kv/a?access_token=" + secret, "", ""));
        try (RespClient client = new RespClient(server.respPort())) {
            for (String each : List.of(
                    "AUTH planted-wrong",
                    "AUTH anna planted-wrong",
                    "AUTH anna " + PASSWORD,
                    "HELLO 2 AUTH anna " + PASSWORD,
                    "ACL SETUSER berta on >planted-acl ~* +@all",
                    "ACL SETUSER berta on >planted-acl nonsense")) {
                shown.put(each.substring(0, 9), String.valueOf(client.call(each.split(" ", -1))));
            }
        }
    }
}
