package io.synap.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.SynapClient;
import io.synap.client.queue.QueueSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The class path of this test has a second copy of each library of the server, with its service files. */
@Timeout(120)
final class EmbeddedSynapIT {
    private static final String IN_MEMORY = "persistence.enabled=false";

    @Test
    void twoServersHaveTheirOwnDataAndScripts() throws IOException {
        try (EmbeddedSynap first = EmbeddedSynap.start(IN_MEMORY);
                EmbeddedSynap second = EmbeddedSynap.start(IN_MEMORY);
                SynapClient firstClient = first.connect();
                SynapClient secondClient = second.connect()) {
            assertThat(List.of(increment(firstClient), increment(firstClient), increment(secondClient)))
                    .containsExactly(1L, 2L, 1L);
            assertThat(List.of(first.httpPort(), first.respPort())).containsOnly(0);
        }
    }

    @Test
    void restartsKeepTheDataAndLeakNoThread(@TempDir Path data) throws IOException {
        assertThat(startAndIncrement(data)).isEqualTo(1);
        Set<Thread> shared = Thread.getAllStackTraces().keySet();

        assertThat(startAndIncrement(data)).isEqualTo(2);

        Awaitility.await()
                .untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                        .filteredOn(thread -> thread.getContextClassLoader() instanceof ServerClassLoader)
                        .isSubsetOf(shared)
                        .allMatch(Thread::isDaemon));
    }

    @Test
    void handlerHasTheContextClassLoaderOfTheApplication() throws Exception {
        BlockingQueue<ClassLoader> seen = new ArrayBlockingQueue<>(1);
        try (EmbeddedSynap server = EmbeddedSynap.start(IN_MEMORY, "http.enabled=true", "http.port=0");
                SynapClient local = server.connect();
                SynapClient remote = SynapClient.connect("127.0.0.1:" + server.httpPort())) {
            local.queues().blocking().create("mail", QueueSettings.none());
            try (var _ = local.queues()
                    .worker("mail")
                    .handle(_ -> seen.add(Thread.currentThread().getContextClassLoader()))) {
                // A server thread delivers the messages that arrive while the worker waits.
                for (int i = 0; i < 20; i++) {
                    remote.queues().blocking().publish("mail", "hello");
                    assertThat(seen.take()).isSameAs(getClass().getClassLoader());
                }
            }
        }
    }

    @Test
    void failedStartThrowsTypesThatTheApplicationCanCatch() throws IOException {
        assertThatThrownBy(() -> EmbeddedSynap.start("memory.max=much"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("memory.max");
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> EmbeddedSynap.start("replication.follow=127.0.0.1:" + taken.getLocalPort()))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("replica");
            assertThatThrownBy(() ->
                            EmbeddedSynap.start(IN_MEMORY, "resp.enabled=true", "resp.port=" + taken.getLocalPort()))
                    .isInstanceOf(IOException.class);
        }
        assertThat(Thread.currentThread().getContextClassLoader())
                .isSameAs(getClass().getClassLoader());
    }

    private static long startAndIncrement(Path data) throws IOException {
        try (EmbeddedSynap server = EmbeddedSynap.start("persistence.dir=" + data);
                SynapClient client = server.connect()) {
            return increment(client);
        }
    }

    private static long increment(SynapClient client) {
        return client.redis()
                .eval("return redis.call('incr', KEYS[1])", List.of("count"), List.of())
                .toCompletableFuture()
                .join()
                .integer();
    }
}
