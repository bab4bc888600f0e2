package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.descriptor.LogProjectDescriptors;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.Eventually;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.StubLogCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A waiting WebSocket command keeps its message, so the message counts as memory after its client has left. */
@Timeout(60)
final class WaitingCommandMemoryTest {
    private static final String TEXT = "x".repeat(200_000);

    /** Under 1 KiB as text, and about 50 times as much when it is parsed. */
    private static final String OBJECTS = "[" + "{},".repeat(280) + "{}]";

    private final long before = RequestHeapBudget.GLOBAL.reservedBytes();

    private boolean isCounted() {
        return RequestHeapBudget.GLOBAL.reservedBytes() - before > TEXT.length() / 2;
    }

    private static void disconnectAll(DataNode node) {
        Eventually.until(() -> node.clients().disconnect(_ -> true) == 0);
    }

    @Test
    void messageThatWaitsForMemoryIsReleasedWhenTheServerStops() throws IOException {
        RequestHeapBudget budget = RequestHeapBudget.GLOBAL;
        long occupied = 0;
        try (HttpServerFixture server = new HttpServerFixture();
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            while (budget.tryReserveMore(1 << 20)) {
                occupied += 1 << 20;
            }
            long full = budget.reservedBytes();
            client.command("kv.get", "{'key':'k','client_id':[" + "{},".repeat(100_000) + "{}]}");
            Eventually.until(() -> budget.reservedBytes() > full);
        } finally {
            budget.release(occupied);
        }
        Eventually.within(Duration.ofSeconds(20), () -> budget.reservedBytes() <= before);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("nightly")
    void runningRequestStillCountsAgainstTheHeapBudgetAfterItsClientDisconnects(boolean areSmall) throws IOException {
        CompletableFuture<Boolean> began = new CompletableFuture<>();
        CompletableFuture<Boolean> ends = new CompletableFuture<>();
        try (LogServerFixture server = LogServerFixture.start()) {
            StubLogCommand.of("GET", LogProjectDescriptors.GET_PROJECT).answers(server, _ -> {
                began.complete(true);
                var _ = ends.join();
                throw new SynapException(ErrorCode.NOT_SUPPORTED);
            });
            try {
                try (RawWebSocketClient client = RawWebSocketClient.open(server.port(), "/ws")) {
                    String padding = areSmall ? OBJECTS : "'" + TEXT + "'";
                    for (int i = 0; i < (areSmall ? 10 : 1); i++) {
                        client.command("logs.get_project", "{'project':'p','client_id':" + padding + "}");
                    }
                    assertThat(client.ask("kv.set", "{'key':'k','value':'v'}")).contains("'success':true");
                    Eventually.until(began::isDone);
                }
                disconnectAll(server.node());
                assertThat(isCounted()).isTrue();
            } finally {
                ends.complete(true);
            }
            Eventually.until(() -> !isCounted());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void waitingRequestUnder1KbCountsAgainstTheHeapBudgetOnlyIfItIsLargeOnceParsed(boolean needMuch)
            throws IOException {
        try (HttpServerFixture server = new HttpServerFixture();
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            assertThat(client.ask("stream.create", "{'room':'r'}")).contains("'success':true");
            for (int i = 0; i < 200; i++) {
                client.command(
                        "stream.consume",
                        "{'room':'r','wait_ms':60000,'subscriber_id':" + (needMuch ? OBJECTS : "0") + "}");
            }
            assertThat(client.ask("kv.set", "{'key':'k','value':'v'}")).contains("'success':true");
            assertThat(isCounted()).isEqualTo(needMuch);
        }
        Eventually.until(() -> !isCounted());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void writeBlockedByALuaScriptStillCountsAgainstTheHeapBudgetAfterItsClientDisconnects(boolean serverStops)
            throws IOException {
        try (HttpServerFixture server = new HttpServerFixture()) {
            DataNode node = server.node();
            node.longScriptLocks().setBusyTimeoutMillis(HttpServerFixture.NEVER_MILLIS);
            try (RawWebSocketClient script = RawWebSocketClient.open(server, "/ws");
                    RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
                script.command("redis.call", "{'args':['EVAL','while true do end',1,'k']}");
                Eventually.until(node.longScriptLocks()::isAnyHeld);
                // Small enough to be executed in the turn in which it is counted.
                client.command("kv.set", "{'key':'k','value':'" + TEXT + "'}");
                Eventually.until(this::isCounted);
            }
            disconnectAll(node);
            assertThat(isCounted()).isTrue();
            if (!serverStops) {
                try (RawWebSocketClient admin = RawWebSocketClient.open(server, "/ws")) {
                    admin.ask("redis.call", "{'args':['SCRIPT','KILL']}");
                }
                Eventually.until(() -> !isCounted());
            }
        }
        Eventually.until(() -> !isCounted());
    }
}
