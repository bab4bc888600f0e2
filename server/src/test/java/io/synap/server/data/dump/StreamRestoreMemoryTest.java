package io.synap.server.data.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.EvictionPolicy;
import io.synap.protocol.rdb.DumpPayloadWriter;
import io.synap.protocol.rdb.RdbValueElement;
import io.synap.protocol.rdb.RdbValueElement.StreamId;
import io.synap.server.control.account.AccountFixture;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.testkit.TestServer;
import io.synap.server.transport.resp.RawRespConnection;
import io.synap.server.transport.resp.RespTestServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** RESTORE counts all parts of a stream against the memory limit. */
final class StreamRestoreMemoryTest {
    private static final String OK = "+OK\r\n";

    private static TestServer server;
    private static RawRespConnection redis;

    @BeforeAll
    static void start() throws IOException {
        server = TestServer.start("persistence.enabled=false", TestServer.NO_AUDIT_EVENTS);
        redis = new RawRespConnection(server.respPort());
    }

    @AfterAll
    static void stop() throws IOException {
        redis.close();
        server.close();
    }

    @BeforeEach
    void fill() throws IOException {
        budget().change(0, EvictionPolicy.NOEVICTION);
        redis.call("FLUSHALL");
        redis.call("SETRANGE", "ballast", "16000000", "x");
    }

    private static DataMemoryBudget budget() {
        return server.node().budget();
    }

    private static void leaveFree(long bytes) {
        budget().change(budget().usedBytes() + bytes, EvictionPolicy.NOEVICTION);
    }

    private static byte[] name(int number) {
        return Integer.toString(number).getBytes(StandardCharsets.UTF_8);
    }

    /** Each group has the consumers, and the last of them has the pending events. */
    private static String dump(int events, int groups, int consumers, int pending) {
        List<RdbValueElement> items = new ArrayList<>();
        for (int i = 1; i <= events; i++) {
            items.add(new RdbValueElement.Event(new StreamId(i, 1), List.of(name(0), name(i))));
        }
        items.add(new RdbValueElement.Counters(new StreamId(events, 1), events, StreamId.ZERO));
        for (int group = 0; group < groups; group++) {
            items.add(new RdbValueElement.Group(name(group), StreamId.ZERO, 0));
            for (int i = 1; i <= consumers; i++) {
                items.add(new RdbValueElement.Reader(name(group), name(i), 0));
            }
            for (int i = 1; i <= pending; i++) {
                items.add(new RdbValueElement.Pending(name(group), name(consumers), new StreamId(i, 1), 0, 1));
            }
        }
        return new String(DumpPayloadWriter.of(items), StandardCharsets.ISO_8859_1);
    }

    @ParameterizedTest
    @CsvSource({"8000,0,0,0", "1,500,0,0", "1,10,500,0", "500,20,1,500"})
    void restoreFailsWithOomIfTheStreamWouldExceedTheMemoryLimit(int events, int groups, int consumers, int pending)
            throws IOException {
        String dump = dump(events, groups, consumers, pending);
        redis.call("XADD", "small", "99999-1", "f", "v");
        long before = budget().usedBytes();
        assertThat(redis.call("RESTORE", "measured", "0", dump)).isEqualTo(OK);
        long bytes = budget().usedBytes() - before;

        leaveFree(bytes * 3 / 4);
        assertThat(redis.call("RESTORE", "copy", "0", dump))
                .as("a dump of %d bytes takes %d", dump.length(), bytes)
                .startsWith("-OOM");
        assertThat(redis.call("RESTORE", "small", "0", dump, "REPLACE")).startsWith("-OOM");
        assertThat(redis.call("EXISTS", "copy")).isEqualTo(":0\r\n");
        assertThat(redis.call("XRANGE", "small", "-", "+")).contains("99999-1");
        assertThat(redis.call("RESTORE", "measured", "0", dump, "REPLACE")).isEqualTo(OK);

        leaveFree(bytes * 3 / 2);
        assertThat(redis.call("RESTORE", "copy", "0", dump)).isEqualTo(OK);
    }

    @Test
    void restoreEvictsKeysToFitAStream() throws IOException {
        budget().change(budget().usedBytes() + 200_000, EvictionPolicy.ALLKEYS_RANDOM);

        assertThat(redis.call("RESTORE", "room", "0", dump(500, 20, 1, 500))).isEqualTo(OK);

        assertThat(budget().freeBytes()).isNotNegative();
    }

    @Test
    void restoreOfStreamEvictsNoKeysIfPermissionIsDenied() throws IOException {
        try (AccountFixture accounts = AccountFixture.withAdministrator();
                RespTestServer guarded = RespTestServer.with(new AccessControl(accounts.accounts, List.of()));
                RawRespConnection user = new RawRespConnection(guarded.port())) {
            String key = accounts.key(List.of(AccountFixture.grant("kv:*", "*")), 0);
            assertThat(user.call("AUTH", key)).isEqualTo(OK);
            assertThat(user.call("SETRANGE", "ballast", "16000000", "x")).isEqualTo(":16000001\r\n");
            DataMemoryBudget budget = guarded.node().budget();
            budget.change(budget.usedBytes() + 200_000, EvictionPolicy.ALLKEYS_RANDOM);

            assertThat(user.call("RESTORE", "room", "0", dump(500, 20, 1, 500)))
                    .startsWith("-NOPERM")
                    .contains("stream");

            assertThat(user.call("EXISTS", "ballast")).isEqualTo(":1\r\n");
        }
    }

    @Test
    void restoreReplaceSucceedsNearMaxmemoryIfTheReplacedKeyFreesEnoughMemory() throws IOException {
        leaveFree(200_000);

        assertThat(redis.call("RESTORE", "ballast", "0", dump(500, 20, 1, 500), "REPLACE"))
                .isEqualTo(OK);
    }
}
