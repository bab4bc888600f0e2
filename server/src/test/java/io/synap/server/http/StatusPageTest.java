package io.synap.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.call.system.Admin;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The page at the root, as a browser shows it. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
final class StatusPageTest {
    private RunningServer server;

    @BeforeEach
    void start() {
        server = new RunningServer();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    /** The page after its script has run. */
    private String shown(Path profile) throws IOException {
        Process browser = BrowserTest.command(
                        profile, "http://localhost:" + server.port() + "/", "--dump-dom", "--virtual-time-budget=1000")
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        return new String(browser.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    @Test
    void itShowsFiguresWhateverTheirNamesAre(@TempDir Path profile) throws IOException {
        server.admin.metrics = """
            # TYPE own_kv_keys_total gauge
            own_kv_keys_total{shard="0"} 1200.0
            own_kv_keys_total{shard="1"} 34.0
            own_kv_memory_bytes{type="used"} 2048.0
            own_queue_depth{queue="<img src=x onerror=alert(1)> }{ 9"} 5.0
            """;
        assertThat(shown(profile))
                .contains(
                        "<dd id=\"keys\">1,234</dd>",
                        "<dd id=\"memory\">2.0 KiB</dd>",
                        "<dd id=\"messages\">5</dd>",
                        "class=\"good\">ready</span>")
                .doesNotContain("<img");
    }

    @Test
    void itShowsTheRoleAndTheReplicas(@TempDir Path profile) throws IOException {
        server.admin.metrics = """
            synap_replication_role{role="primary"} 0.0
            synap_replication_role{role="replica"} 1.0
            synap_replication_primary_connected 1.0
            synap_replication_lag_seconds{replica_id="<b>"} 90.5
            synap_replication_lag_seconds{replica_id="two"} 0.0
            """;
        assertThat(shown(profile))
                .contains(
                        "<dd id=\"role\">replica</dd>",
                        "the primary is connected, replica &lt;b&gt; is 1 min behind, replica two is 0 s behind<");
    }

    @Test
    void itWarnsOfAClusterWithoutALeader(@TempDir Path profile) throws IOException {
        server.admin.metrics = """
            synap_replication_role{role="replica"} 1.0
            synap_cluster_leader_known 0.0
            """;

        assertThat(shown(profile))
                .contains("<dd id=\"role\">member</dd>", "class=\"bad\">ready: the cluster has no leader</span>");
    }

    @Test
    void itSaysWhyTheServerIsNotReady(@TempDir Path profile) throws IOException {
        server.admin.readiness = new Admin.Readiness(false, "the <b>log</b> has failed");
        assertThat(shown(profile)).contains("class=\"bad\">not ready: the &lt;b&gt;log&lt;/b&gt; has failed</span>");
    }

    @Test
    void itLoadsNothingFromElsewhere() {
        HttpResponse<byte[]> page = server.send("GET /", "", "accept", "text/html");
        assertThat(page.headers().allValues("content-security-policy"))
                .singleElement()
                .asString()
                .contains("default-src 'none'", "script-src 'sha256-")
                .doesNotContain("unsafe", "http");
        assertThat(RunningServer.text(page)).doesNotContain("//", "src=");
        // Behind a proxy, the page can be in a folder.
        assertThat(RunningServer.text(page)).doesNotContainPattern("\"/[a-z]");
    }
}
