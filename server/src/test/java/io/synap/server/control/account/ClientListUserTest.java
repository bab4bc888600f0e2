package io.synap.server.control.account;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClientListUserTest {
    private static final String KEY = "admin-key-0123456789";

    @Test
    void redisConnectionIsListedWithItsUser(@TempDir Path folder) throws Exception {
        Path keyFile = Files.writeString(folder.resolve("key"), KEY);
        try (TestServer server = TestServer.start("persistence.enabled=false", "auth.admin_key_file=" + keyFile);
                RespClient redis = new RespClient(server.respPort());
                TestHttpClient http = new TestHttpClient()) {
            redis.call("AUTH", KEY);
            redis.call("ACL", "SETUSER", "acme", "on", ">acme-password", "~acme:*", "+@read");
            assertThat(redis.call("AUTH", "acme", "acme-password")).isEqualTo("OK");

            assertThat(http.ask(server, KEY, "GET /clients").path("clients"))
                    .filteredOn(client -> client.path("protocol").asText().equals("resp"))
                    .extracting(client -> client.path("user").asText())
                    .containsExactly("acme");
        }
    }
}
