package io.synap.server.transport.resp;

import static io.synap.server.transport.resp.MultiExecTransactionTest.exec;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.EvictionPolicy;
import io.synap.server.core.limit.TransactionSizeLimit;
import io.synap.server.core.node.DataMemoryBudget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Transactions and scripts at {@code memory.max}: they exceed it by a bounded size, or are rolled back. */
@Timeout(60)
final class TransactionMemoryTest {
    private static final int MIB = 1 << 20;
    private static final long OVERCOMMIT = 64L * MIB;

    private final RespTestServer server = RespTestServer.onOneLoop();
    private final DataMemoryBudget budget = server.node().budget();
    private final RawRespConnection client = new RawRespConnection(server.port());

    TransactionMemoryTest() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private void leaveFree(long bytes) {
        budget.change(budget.usedBytes() + bytes, EvictionPolicy.NOEVICTION);
    }

    private String eval(String script, Object argument) throws IOException {
        return client.call("EVAL", script, "0", argument.toString());
    }

    @Test
    void transactionStartedBelowMaxmemoryMayExceedItAndTheNextTransactionIsAborted() throws IOException {
        client.call("RPUSH", "pending", "job");
        leaveFree(60);

        assertThat(exec(client, "XADD done 1-1 f job", "LPOP pending")).isEqualTo("*2\r\n$3\r\n1-1\r\n$3\r\njob\r\n");
        assertThat(exec(client, "XADD done 2-1 f job")).startsWith("-EXECABORT");
    }

    @Test
    void libraryIsNotLoadedWhileMemoryIsFull() throws IOException {
        String library = "#!lua name=l\nredis.register_function('f', function() return 1 end)";
        client.call("FUNCTION", "LOAD", library);
        String dump = client.call("FUNCTION", "DUMP");
        client.call("SET", "large", "x".repeat(100_000));
        leaveFree(-50_000);

        assertThat(client.call("FUNCTION", "FLUSH")).isEqualTo("+OK\r\n");
        assertThat(client.call("FUNCTION", "LOAD", library)).startsWith("-OOM");
        assertThat(client.call("FUNCTION", "RESTORE", dump.substring(dump.indexOf('\n') + 1, dump.length() - 2)))
                .startsWith("-OOM");
    }

    @Test
    void multiWithXaddGetsExecabortWhenStreamsExceedTheirShareOfMaxmemory() throws IOException {
        client.call("XADD", "room", "*", "f", "x".repeat(100_000));
        budget.change(MIB, EvictionPolicy.NOEVICTION);
        budget.setMessagingPercentMax(5);

        assertThat(exec(client, "INCR sent", "XADD room * f v"))
                .startsWith("-EXECABORT")
                .contains("memory.messages_percent_max");
        assertThat(client.call("EXISTS", "sent")).isEqualTo(":0\r\n");
    }

    @Test
    void scriptThatWritesIsRejectedAboveMaxmemoryUnlessItHasTheAllowOomFlag() throws IOException {
        String enqueue = "redis.call('SET', 'last', ARGV[1]) return redis.call('SETRANGE', ARGV[1], 1999, 'x')";
        client.call("SET", "last", "a");
        leaveFree(1000);

        assertThat(eval(enqueue, "b")).isEqualTo(":2000\r\n");
        assertThat(eval(enqueue, "c")).startsWith("-OOM");
        assertThat(client.call("GET", "last")).isEqualTo("$1\r\nb\r\n");
        assertThat(eval("#!lua flags=allow-oom\n" + enqueue, "d")).isEqualTo(":2000\r\n");
    }

    @Test
    void repeatedScriptsCannotPushMemoryUsageMoreThan64MbAboveMaxmemory() throws IOException {
        client.call("RPUSH", "list", "1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11", "12");
        leaveFree(0);

        for (int i = 0; i < 12; i++) {
            eval("redis.call('SETRANGE', redis.call('LPOP', 'list'), ARGV[1], 'x')", 8 * MIB);
        }
        assertThat(-budget.freeBytes()).isBetween(OVERCOMMIT / 2, OVERCOMMIT);
    }

    @Test
    void scriptLosesNoPoppedElementFarAboveMaxmemoryAndCanStillDelete() throws IOException {
        eval("for i = 1, 20 do redis.call('RPUSH', 'list', i) end", "");
        leaveFree(0);

        for (int i = 0; i < 20; i++) {
            eval("redis.call('SETRANGE', redis.call('LPOP', 'list'), ARGV[1], 'x')", 4 * MIB);
        }
        assertThat(eval("return redis.call('LLEN', 'list') + #redis.call('KEYS', '[0-9]*')", ""))
                .isEqualTo(":20\r\n");
        assertThat(client.call("LLEN", "list")).isNotEqualTo(":0\r\n");
        assertThat(eval("return redis.call('DEL', '1')", "")).isEqualTo(":1\r\n");
    }

    @Test
    void scriptCanStillMoveAListElementAfterMaxmemoryIsLoweredBelowCurrentUsage() throws IOException {
        eval("for i = 1, 10 do redis.call('SETRANGE', i, ARGV[1], 'x') end", 8 * MIB);
        client.call("RPUSH", "pending", "job");
        budget.change(MIB, EvictionPolicy.NOEVICTION);

        assertThat(eval("return redis.call('RPUSH', 'active', redis.call('LPOP', 'pending'))", ""))
                .isEqualTo(":1\r\n");
    }

    @Test
    void transactionDoesNotDeleteAKeyAfterRunningOutOfMemoryWhileCopyingIt() throws IOException {
        eval("local item = ('x'):rep(ARGV[1]) for i = 1, 70 do redis.call('RPUSH', 'large', item) end", MIB);
        leaveFree(MIB);

        assertThat(exec(client, "COPY large copy", "DEL large")).contains("EXECABORT", "OOM");
        assertThat(client.call("DEL", "large")).isEqualTo(":1\r\n");
    }

    @Test
    void hsetexThatRunsOutOfMemoryStoresNoFields() throws IOException {
        List<String> command = new ArrayList<>(List.of("HSETEX", "hash", "EX", "100", "FIELDS", "30"));
        for (int i = 0; i < 30; i++) {
            command.addAll(List.of(i + "f".repeat(MIB), "value"));
        }
        leaveFree(48 * MIB);

        assertThat(client.call(command.toArray(String[]::new))).startsWith("-OOM");
        assertThat(client.call("EXISTS", "hash")).isEqualTo(":0\r\n");
        assertThat(exec(
                        client,
                        "SELECT 1",
                        "HSETEX hash EX 100 FIELDS 2 a 1 b 2",
                        "HSETEX hash PXAT 1 FIELDS 1 b 3",
                        "HTTL hash FIELDS 2 a b"))
                .isEqualTo("*4\r\n+OK\r\n:1\r\n:1\r\n*2\r\n:100\r\n:-2\r\n");
    }

    @Test
    void scriptCanCatchOomOnlyBeforeItsFirstWrite() throws IOException {
        client.call("SET", "first", "1");
        leaveFree(0);

        assertThat(eval("return redis.pcall('SET', 'key', 1).err:sub(1, 3)", ""))
                .isEqualTo("$3\r\nOOM\r\n");
        assertThat(eval(
                        "redis.call('DEL', 'first') for i = 1, 9 do redis.pcall('SETRANGE', i, ARGV[1], 'x') end",
                        8 * MIB))
                .startsWith("-OOM");
        assertThat(client.call("KEYS", "*")).isEqualTo("*1\r\n$5\r\nfirst\r\n");
    }

    @Test
    void scriptWritingFarBeyondMaxmemoryGetsOomEvenWithAllkeysLru() throws IOException {
        server.node().setTransactionLimit(new TransactionSizeLimit(MIB));
        budget.change(16 * MIB, EvictionPolicy.ALLKEYS_LRU);

        assertThat(eval("for i = 1, 16 do redis.call('SETRANGE', i, ARGV[1], 'x') end", 8 * MIB))
                .startsWith("-OOM");
    }

    @Test
    void bitfieldCommandExceedingTheTransactionSizeLimitFailsWithoutWriting() throws IOException {
        server.node().setTransactionLimit(new TransactionSizeLimit(MIB));
        String key = "k".repeat(10_000);

        client.send("BITFIELD " + key + " INCRBY u8 0 1".repeat(200) + "\r\n");

        assertThat(client.reply()).contains("limits.transaction_bytes_max");
        assertThat(client.call("EXISTS", key)).isEqualTo(":0\r\n");
    }

    @Test
    void scriptRunsFullyOrNotAtAllWhenStreamsReachTheirMemoryLimit() throws IOException {
        budget.change(1000L * MIB, EvictionPolicy.NOEVICTION);
        budget.setMessagingPercentMax(1);
        String send = "redis.call('INCR', 'sent') local text = ('x'):rep(ARGV[1])"
                + " for i = 1, 8 do redis.call('XADD', 'room', '*', 'f', text) end";

        for (int i = 0; i < 20; i++) {
            eval(send, MIB / 2);
        }

        assertThat(eval("return redis.call('XLEN', 'room') - 8 * redis.call('GET', 'sent')", ""))
                .isEqualTo(":0\r\n");
        assertThat(client.call("INCR", "sent")).startsWith(":");
    }

    @Test
    void transactionDoesNotPopAListElementIfItsLaterScriptWouldFailWithOom() throws IOException {
        eval("for i = 1, 20 do redis.call('RPUSH', 'list', i) end", "");
        leaveFree(0);

        for (int i = 0; i < 20; i++) {
            exec(client, "LPOP list", "EVAL redis.call(ARGV[1],ARGV[2],2^22,0) 0 SETRANGE " + i);
        }

        assertThat(eval("return redis.call('LLEN', 'list') + #redis.call('KEYS', '[0-9]*')", ""))
                .isEqualTo(":20\r\n");
        assertThat(client.call("LLEN", "list")).isNotEqualTo(":20\r\n");
    }

    @Test
    void scriptThatRunsOutOfMemoryHalfwayReturnsAllItsMemory() throws IOException {
        leaveFree(MIB);
        long usedBefore = budget.usedBytes();

        assertThat(eval(
                        "redis.call('INCR', 'runs') for i = 1, 9 do redis.call('SETRANGE', i, ARGV[1], 'x') end",
                        8 * MIB))
                .startsWith("-OOM")
                .contains("overcommit limit");

        assertThat(budget.usedBytes()).isEqualTo(usedBefore);
        assertThat(client.call("INCR", "runs")).isEqualTo(":1\r\n");
    }

    @Test
    void rolledBackTransactionEvictsNoKey() throws IOException {
        client.call("QCREATE", "full", "MAXLEN", "1");
        client.call("QPUBLISH", "full", "first");
        eval("for i = 1, 20 do redis.call('SETRANGE', i, ARGV[1], 'x') end", 100_000);
        budget.change(budget.usedBytes() + 10_000, EvictionPolicy.ALLKEYS_LRU);

        assertThat(exec(client, "SETRANGE large 500000 x", "QPUBLISH full job")).contains("QUEUEFULL");

        assertThat(client.call("DBSIZE")).isEqualTo(":20\r\n");
    }

    @Test
    void transactionMovingAListElementToAStreamAbortsIfStreamsAreAtTheirMemoryLimit() throws IOException {
        client.call("RPUSH", "pending", "job");
        client.call("XADD", "room", "*", "f", "x".repeat(100_000));
        budget.change(MIB, EvictionPolicy.NOEVICTION);
        budget.setMessagingPercentMax(5);

        assertThat(exec(client, "SPUBLISH room event job", "LPOP pending")).startsWith("-EXECABORT");
        assertThat(exec(client, "LPOP pending", "SPUBLISH room event job")).startsWith("-EXECABORT");
        assertThat(client.call("LLEN", "pending")).isEqualTo(":1\r\n");
    }
}
