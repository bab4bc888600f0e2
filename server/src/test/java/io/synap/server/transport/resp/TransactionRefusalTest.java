package io.synap.server.transport.resp;

import static io.synap.server.transport.resp.MultiExecTransactionTest.exec;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** After a capacity error, the remaining commands of a transaction write nothing. */
@Timeout(60)
final class TransactionRefusalTest {
    private static final RespTestServer SERVER = RespTestServer.onOneLoop();

    private final RawRespConnection client = new RawRespConnection(SERVER.port());

    TransactionRefusalTest() throws IOException {
        client.call("FLUSHALL");
        client.call("QCREATE", "full", "MAXLEN", "1");
        client.call("QPUBLISH", "full", "first");
        client.call("RPUSH", "pending", "job");
        client.call("XGROUP", "CREATE", "room", "group", "0", "MKSTREAM");
    }

    @AfterEach
    void disconnect() throws IOException {
        client.close();
    }

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        QPUBLISH full job                                   | -QUEUEFULL
        QPUBLISH full LARGE                                 | -ERR message exceeds
        PUBLISH news LARGE                                  | -ERR message exceeds
        SETRANGE result 20000000 job                        | -ERR string exceeds
        EVAL redis.call(unpack(ARGV)) 0 QPUBLISH full job   | -QUEUEFULL
        """)
    void afterOneCommandHitsACapacityLimitTheTransactionRejectsLaterWritesButRunsReads(String refused, String error)
            throws IOException {
        client.call("MULTI");
        client.call(refused.replace("LARGE", "x".repeat(2 << 20)).split(" ", -1));
        client.call("LPOP", "pending");
        client.call("XGROUP", "DESTROY", "room", "group");
        client.call("LLEN", "pending");

        assertThat(client.call("EXEC").lines().skip(1))
                .satisfiesExactly(
                        reply -> assertThat(reply).startsWith(error),
                        reply -> assertThat(reply).startsWith(error),
                        reply -> assertThat(reply).startsWith(error),
                        reply -> assertThat(reply).isEqualTo(":1"));
        assertThat(exec(client, "DEL pending")).isEqualTo("*1\r\n:1\r\n");
    }

    @Test
    void wrongTypeErrorDoesNotStopLaterWrites() throws IOException {
        assertThat(exec(client, "INCR pending", "DEL pending"))
                .contains("-WRONGTYPE")
                .endsWith(":1\r\n");
    }

    @Test
    void scriptCanRestorePoppedElementAfterARejectedWrite() throws IOException {
        client.call("MULTI");
        client.call("EVAL", """
            local job = redis.call('LPOP', 'pending')
            redis.pcall('SET', string.rep('k', 70000), job)
            return redis.call('LPUSH', 'pending', job)\
            """, "0");
        client.call("EVAL", "return redis.call('DEL', 'pending')", "0");

        assertThat(client.call("EXEC")).startsWith("*2\r\n:1\r\n-ERR");
    }

    @Test
    void readOnlyScriptCannotDestroyAConsumerGroup() throws IOException {
        assertThat(client.call("EVAL_RO", "return redis.call('XGROUP', 'DESTROY', 'room', 'group')", "0"))
                .contains("not allowed from read-only scripts");
    }
}
