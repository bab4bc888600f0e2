package io.synap.server.transport.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.server.Eventually;
import io.synap.server.config.SynapConfig;
import io.synap.server.lifecycle.SynapServer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An embedded server closes only once, even if several callers close it. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
final class ServerCloseTest {
    @TempDir
    Path folder;

    private SynapServer server() throws IOException {
        return SynapServer.start(SynapConfig.load(
                null,
                Map.of(),
                List.of(
                        "persistence.dir=" + folder.resolve("data"),
                        "http.enabled=false",
                        "resp.enabled=false",
                        "metrics.host=false")));
    }

    private static SynapClient client(SynapServer server) {
        return SynapClient.over(server.transport(), new ClientOptions());
    }

    @Test
    void closingAServerTwiceDoesNotAffectANewServerUsingTheSameDirectory() throws Exception {
        SynapServer first = server();
        try (SynapClient client = client(first)) {
            client.kv().blocking().set("first", "1");
        }
        first.close();
        SynapServer second = server();
        try (Closeable _ = second::close;
                SynapClient client = client(second)) {
            client.kv().blocking().set("second", "2");
            first.close();
            assertThat(first.close()).as("what the first end said").isTrue();
            client.kv().blocking().set("third", "3");
            assertThat(second.close()).isTrue();
        }
        SynapServer third = server();
        try (Closeable _ = third::close;
                SynapClient client = client(third)) {
            assertThat(client.kv().blocking().getAll(List.of("first", "second", "third")))
                    .isEqualTo(Map.of("first", "1", "second", "2", "third", "3"));
        }
    }

    @Test
    void closeIsSafeFromConcurrentThreadsAndCompletionCallbacks() throws Exception {
        SynapServer server = server();
        try (SynapClient client = client(server)) {
            // The write fails if another thread closes the server before its fsync.
            CompletableFuture<Boolean> closed =
                    client.kv().set("k", "v").handle((_, _) -> server.close()).toCompletableFuture();
            List<CompletableFuture<Boolean>> others = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                others.add(CompletableFuture.supplyAsync(
                        server::close, task -> Thread.ofPlatform().start(task)));
            }
            closed.get(30, TimeUnit.SECONDS);
            for (CompletableFuture<Boolean> each : others) {
                assertThat(each.get(30, TimeUnit.SECONDS)).isTrue();
            }
        }
    }

    @Test
    void failedStartupLeaksNoThreads() throws Exception {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        SynapConfig open = SynapConfig.load(
                null,
                Map.of(),
                List.of("persistence.dir=" + folder, "http.port=0", "resp.port=0", "replication.host=0.0.0.0"));
        assertThatThrownBy(() -> SynapServer.start(open)).hasMessageContaining("other machines could copy the data");
        Eventually.until(() -> Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().startsWith("vert") && !before.contains(thread)));
    }

    @Test
    void interruptedStartupReleasesTheDataDirectory() throws Exception {
        Thread.currentThread().interrupt();
        assertThatThrownBy(this::server).isInstanceOf(IOException.class);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(server().close()).isTrue();
    }
}
