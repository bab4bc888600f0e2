package io.synap.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.From;
import io.synap.client.room.GroupSettings;
import io.synap.client.transport.Call;
import io.synap.client.transport.Feed;
import io.synap.client.transport.Transport;
import io.synap.client.work.Worker;
import io.synap.server.Eventually;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An ordered worker that starts at the end of a partition while its commits fail. */
@Timeout(120)
final class OrderedWorkerStartTest {
    private static TestServer server;
    private static SynapClient client;

    /** Fails commits until it is repaired. Thread-safe. */
    private static final class FailingCommits implements Transport {
        private final Transport target = server.transport();
        private final AtomicInteger failures = new AtomicInteger();
        private volatile boolean isRepaired;

        void awaitFailures(int count) {
            int enough = failures.get() + count;
            Eventually.until(() -> failures.get() >= enough);
        }

        @Override
        public void send(Call<?> call) {
            if (!isRepaired && call.command().name().equals("group.commit")) {
                call.failed(SynapClientException.of(ClientFault.NOT_CONNECTED));
                failures.incrementAndGet();
            } else {
                target.send(call);
            }
        }

        @Override
        public Feed open(Feed.Request request, Feed.Listener listener) {
            return target.open(request, listener);
        }

        @Override
        public boolean isConnected() {
            return target.isConnected();
        }

        @Override
        public void close() {
            target.close();
        }
    }

    @BeforeAll
    static void start() throws IOException {
        server = TestServer.start("persistence.enabled=false");
        client = SynapClient.over(server.transport(), new ClientOptions());
    }

    @AfterAll
    static void stop() {
        client.close();
        server.close();
    }

    @ParameterizedTest
    @CsvSource({"next,nothing,e2", "last,nothing,e1 e2", "next,rebalance,e2", "next,reset,e0 e1 e2"})
    void consumerProcessesNoEventUntilCommittingItsInitialOffsetSucceeds(
            String start, String meanwhile, String expected) {
        String group = start + "-" + meanwhile;
        client.topics().blocking().create(group, 1);
        client.groups().blocking().create(group, GroupSettings.ofTopic(group));
        client.rooms().blocking().publish(group + "/0", "e0");
        client.rooms().blocking().publish(group + "/0", "e1");
        Queue<String> handled = new ConcurrentLinkedQueue<>();
        FailingCommits commits = new FailingCommits();
        try (SynapClient failing = SynapClient.over(commits, new ClientOptions());
                Worker _ = failing.rooms()
                        .orderedWorker(group)
                        .member("a")
                        .startAt(start.equals("next") ? From.next() : From.last())
                        .handle(event -> handled.add(event.value()))) {
            commits.awaitFailures(1);
            client.rooms().blocking().publish(group + "/0", "e2");
            commits.awaitFailures(3);
            assertThat(handled).isEmpty();

            if (meanwhile.equals("rebalance")) {
                var _ = client.groups().blocking().join(group, "b");
            } else if (meanwhile.equals("reset")) {
                client.groups().blocking().reset(group, Map.of(0, 0L));
            }
            commits.isRepaired = true;

            Eventually.until(() -> handled.contains("e2"));
        }
        assertThat(String.join(" ", handled)).isEqualTo(expected);
    }
}
