package io.synap.server.data.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalTailer;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that multi-key commands are atomic across event loops and in the write-ahead log. In a command, ... stands for
 * 998 absent keys, and .... for 99,990.
 */
@Timeout(120)
final class MultiKeyAtomicityTest {
    private static final int EVENT_LOOPS = 4;
    private static final int READS = 25;
    private static final int LONG_READS = 4;

    private static final String FILL =
            "MSET a 1 b 2;SADD s 1;SADD t 1 2;ZADD y 1 m;ZADD z 2 m;PFADD p 1;PFADD q 2;RPUSH l a b;"
                    + "XADD u 1 f v;XADD v 1 f v;XGROUP CREATE u g 0;XGROUP CREATE v g 0";

    private static LogServerFixture server;
    private static RespClient redis;

    @BeforeAll
    static void start(@TempDir Path data) throws IOException {
        server = LogServerFixture.start(
                "persistence.enabled=true",
                "persistence.dir=" + data,
                "resp.enabled=true",
                "resp.port=0",
                "logs.enabled=false",
                "limits.command_batch_max=100000",
                TestServer.NO_AUDIT_EVENTS,
                "server.event_loops=" + EVENT_LOOPS);
        redis = connect();
    }

    @AfterAll
    static void stop() throws IOException {
        redis.close();
        server.close();
    }

    private static RespClient connect() throws IOException {
        return new RespClient(server.server().respPort());
    }

    /** Sends a Redis command, or over HTTP a named command with its keys. */
    private static String call(RespClient client, String command) throws IOException {
        List<String> words = List.of(command.replace(" ....", " absent".repeat(99_990))
                .replace(" ...", " absent".repeat(998))
                .split(" ", -1));
        String name = words.getFirst();
        if (!name.contains(".")) {
            return String.valueOf(client.call(words.toArray(String[]::new)));
        }
        String field = name.equals("redis.call") ? "args" : "keys";
        String payload = words.size() == 1
                ? ""
                : "'" + field + "':['" + String.join("','", words.subList(1, words.size())) + "']";
        String request = "{'command':'" + name + "','payload':{" + payload + "}}";
        return server.post("/api/v1/command", request.replace('\'', '"'))
                .ok()
                .required("payload")
                .toString();
    }

    /** Sends commands that are separated by semicolons as one pipeline. */
    private static void send(String commands) throws IOException {
        String[] all = commands.split(";", -1);
        for (String command : all) {
            redis.send(command.split(" ", -1));
        }
        redis.flush();
        for (String command : all) {
            assertThat(String.valueOf(redis.receive())).as(command).doesNotContain("ErrorReply");
        }
    }

    @ParameterizedTest
    @Tag("ci")
    @CsvSource(delimiter = '|', textBlock = """
        EXISTS a ... b             | MSET a 1 b 1               | DEL a b
        TOUCH a ... b              | MSET a 1 b 1               | DEL a b
        MGET a ... b               | MSET a 1 b 1               | DEL a b
        kv.mget a ... b            | MSET a 1 b 1               | DEL a b
        kv.touch a ... b           | MSET a 1 b 1               | DEL a b
        redis.call EXISTS a ... b  | MSET a 1 b 1               | DEL a b
        EXISTS a .... b            | MSET a 1 b 1               | DEL a b
        MGET a .... b              | MSET a 1 b 1               | DEL a b
        kv.mget a .... b           | MSET a 1 b 1               | DEL a b
        DBSIZE                     | MSET a 1 b 1               | DEL a b
        kv.dbsize                  | MSET a 1 b 1               | DEL a b
        KEYS *                     | MSET a 1 b 1               | DEL a b
        kv.keys                    | MSET a 1 b 1               | DEL a b
        RANDOMKEY                  | SET a 1;DEL b              | RENAME a b
        SUNION a ... b             | SADD a 1;SADD b 2          | DEL a b
        ZUNION 1000 a ... b        | ZADD a 1 m;ZADD b 2 n      | DEL a b
        PFCOUNT a ... b            | PFADD a 1;PFADD b 2        | DEL a b
        SORT l BY nosort GET *     | ZADD l 1 a 2 b;DEL a b     | MSET a 1 b 1
        XREAD STREAMS a b 0 0      | XADD a 1 f v;XADD b 1 f v  | DEL a b
        """)
    void multiKeyReadNeverSeesAPartiallyAppliedConcurrentTransaction(String read, String one, String other)
            throws Exception {
        send("FLUSHALL;" + one);
        String first = call(redis, read);
        send(other);
        String second = call(redis, read);
        assertThat(first).isNotEqualTo(second);

        int reads = read.contains("....") ? LONG_READS : READS;
        Callable<Boolean> reader = () -> {
            try (RespClient client = connect()) {
                for (int i = 0; i < reads; i++) {
                    assertThat(call(client, read)).isIn(first, second);
                }
            }
            return true;
        };
        try (var threads = Executors.newFixedThreadPool(EVENT_LOOPS - 1)) {
            List<Future<Boolean>> readers = Stream.generate(() -> threads.submit(reader))
                    .limit(EVENT_LOOPS - 1)
                    .toList();
            while (!readers.stream().allMatch(Future::isDone)) {
                send(("MULTI;" + one + ";EXEC;MULTI;" + other + ";EXEC;").repeat(20) + "PING");
            }
            for (Future<Boolean> each : readers) {
                assertThat(each.get()).isTrue();
            }
        }
    }

    /** A record is appended while all its shards are locked, so no client sees a part of it either. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "DEL a ... b",
                "DEL a .... b",
                "kv.mdel a .... b",
                "redis.call UNLINK a .... b",
                "UNLINK a u s v",
                "kv.mdel a ... b",
                "redis.call DEL a b",
                "MSET a 3 u 4",
                "MSETNX c 1 d 2",
                "RENAME a b",
                "RENAME u v",
                "COPY s u REPLACE",
                "MOVE s 1",
                "SMOVE t s 2",
                "LMOVE l m LEFT LEFT",
                "LMPOP 2 m l LEFT COUNT 2",
                "BLPOP m l 0",
                "SUNIONSTORE u s t",
                "ZINTERSTORE u 2 y z",
                "PFMERGE r p q",
                "BITOP OR u a b",
                "SORT l BY * STORE u",
                "XREADGROUP GROUP g c STREAMS u v > >",
                "SWAPDB 0 1",
                "FLUSHDB",
                "FLUSHALL"
            })
    void multiKeyWriteIsASingleWalRecord(String write) throws Exception {
        send("FLUSHALL;" + FILL);
        OperationLog log = server.server().log();
        try (WalTailer tail = log.openTailer(log.oldestSequences())) {
            var _ = readRecords(log, tail);
            assertThat(call(redis, write)).doesNotContain("ErrorReply");
            assertThat(readRecords(log, tail)).isEqualTo(1);
        }
    }

    /** Reads to the end of the log, and counts the records on keys and rooms. */
    private static int readRecords(OperationLog log, WalTailer tail) throws IOException {
        long end = log.appended();
        log.requestSync();
        log.awaitSynced(end);
        int records = 0;
        while (tail.next(log.pollReadableEnd())) {
            byte type = EncodedOperation.type(tail.operationAddress());
            records += tail.partIndex() == 0 && !OperationType.isSystemRecordType(type) && type != OperationType.ADVANCE
                    ? 1
                    : 0;
        }
        return records;
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "a ... ..."})
    void oversizedKeyFailsTheWholeDelete(String keys) throws IOException {
        send("SET a 1");
        String names = (keys.replace(" ...", " absent".repeat(998)) + " " + "k".repeat(70_000)).replace(" ", "\",\"");
        assertThat(server.post("/api/v1/kv/mdel", "{\"keys\":[\"" + names + "\"]}")
                        .code())
                .isEqualTo("KEY_TOO_LARGE");
        assertThat(redis.call("GET", "a")).isEqualTo("1");
    }
}
