package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each data type over the Redis protocol, without a Redis to compare with. In the replies, a bar stands for CR LF. */
final class DataTypesTest {
    private static final RespTestServer SERVER = RespTestServer.start();

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
        SET k hello;               GETRANGE k 1 2;          $2|el|
        SETBIT k 9 1;              BITPOS k 1;              :9|
        BITFIELD k SET u8 4 255;   BITCOUNT k;              :8|
        PFADD k a b a;             PFCOUNT k;               :2|
        HSET k a 1 b 2;            HMGET k b c;             *2|$1|2|$-1|
        LPUSH k a b;               LRANGE k 0 -1;           *2|$1|b|$1|a|
        SADD k 3 1 3;              SORT k DESC;             *2|$1|3|$1|1|
        ZADD k 2 a 1.5 b;          ZRANGE k 0 0 WITHSCORES; *2|$1|b|$3|1.5|
        GEOADD k 13 38 a 15 37 b;  GEOSEARCH k FROMLONLAT 15 37 BYRADIUS 9 km; *1|$1|b|
        XADD k 1-1 f v;            XRANGE k - +;            *1|*2|$3|1-1|*2|$1|f|$1|v|
        """)
    void aValueReadsTheSameAfterDumpRestoreAndRename(String write, String read, String reply) throws IOException {
        String expected = reply.replace("|", "\r\n");
        try (RawRespConnection client = new RawRespConnection(SERVER.port())) {
            client.call("FLUSHALL");
            client.call(write.split(" ", -1));
            assertThat(client.call(read.split(" ", -1))).isEqualTo(expected);

            String dump = client.call("DUMP", "k");
            String payload = dump.substring(dump.indexOf('\n') + 1, dump.length() - 2);
            assertThat(client.call("RESTORE", "k", "0", payload)).startsWith("-BUSYKEY");
            assertThat(client.call("RESTORE", "copy", "0", payload)).isEqualTo("+OK\r\n");
            assertThat(client.call("RENAME", "copy", "k")).isEqualTo("+OK\r\n");
            assertThat(client.call(read.split(" ", -1))).isEqualTo(expected);
        }
    }
}
