package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The commands that SDKs of the hivellm/synap-compatible API send over RESP. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
class CompatRespCommandsTest {
    @Test
    void clientCanCreateAStreamThenPublishEventsAndReadThemBack() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            assertThat(client.call("SCREATE", "r", "0")).isEqualTo("+OK\r\n");
            assertThat(client.call("SCREATE", "r")).startsWith("-ROOMEXISTS");
            assertThat(client.call("SGETORCREATE", "r")).isEqualTo("+EXISTS\r\n");
            assertThat(client.call("SGETORCREATE", "s")).isEqualTo("+CREATED\r\n");
            assertThat(client.call("SPUBLISH", "r", "placed", "{\"a\":1}")).isEqualTo(":0\r\n");
            assertThat(client.call("SPUBLISH", "r", "placed", "\"x\"")).isEqualTo(":1\r\n");
            assertThat(client.call("SPUBLISH", "no", "placed", "1")).startsWith("-ROOMNOTFOUND");
            assertThat(client.call("SREAD", "r", "me", "0")
                            // Both may come within a millisecond.
                            .replaceAll("[0-9]{13}-[01]", "#-0")
                            .replaceAll("[0-9]{13}", "#"))
                    .isEqualTo("*2\r\n" + event(0, "$7\r\n{\"a\":1}") + event(1, "$3\r\n\"x\""));
            assertThat(client.call("SREAD", "r", "me", "1", "1")).contains("\r\n\"x\"\r\n");
            assertThat(client.call("SREAD", "r", "me", "9")).isEqualTo("*0\r\n");
            assertThat(client.call("SPUBLISH", "channel", "message")).isEqualTo(":0\r\n");
            assertThat(client.call("SPUBLISH", "channel")).contains("wrong number of arguments");
            assertThat(client.call("SPUBLISH", "a", "b", "c", "d")).contains("wrong number of arguments");
        }
    }

    private static String event(int offset, String data) {
        return "*10\r\n$2\r\nid\r\n$15\r\n#-0\r\n$6\r\noffset\r\n:" + offset
                + "\r\n$5\r\nevent\r\n$6\r\nplaced\r\n$4\r\ndata\r\n" + data + "\r\n$9\r\ntimestamp\r\n:#\r\n";
    }

    /** QCREATE name depth seconds: 0 means the default. */
    @Test
    void queueCreateCommandSetsMaxDepthAndAckTimeoutAndRejectsInvalidValues() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            assertThat(client.call("QCREATE", "q", "0", "30")).isEqualTo("+OK\r\n");
            assertThat(client.call("QCREATE", "p", "5", "0")).isEqualTo("+OK\r\n");
            assertThat(client.call("QSTATS", "q")).contains("\r\nlease_ms\r\n:30000\r\n");
            assertThat(client.call("QSTATS", "p")).contains("\r\nmax_depth\r\n:5\r\n");
            assertThat(client.call("QCREATE", "p", "5", "-1")).startsWith("-ERR");
            assertThat(client.call("QCREATE", "p", "5", "x")).startsWith("-ERR");
        }
    }

    @Test
    void nackCanEitherRequeueAConsumedMessageOrMoveItToTheDeadLetterQueue() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            assertThat(client.call("QCREATE", "q", "0", "30")).isEqualTo("+OK\r\n");
            assertThat(client.call("QPUBLISH", "q", "later", "3", "1")).isEqualTo("$1\r\n1\r\n");
            assertThat(client.call("QPUBLISH", "q", "first", "9")).isEqualTo("$1\r\n2\r\n");
            assertThat(client.call("QPUBLISH", "q", "x", "10")).startsWith("-ERR");
            assertThat(client.call("QPUBLISH", "q", "x", "1", "-1")).startsWith("-ERR");
            assertThat(client.call("QCONSUME", "q", "w")).isEqualTo("*4\r\n$3\r\n2-1\r\n$5\r\nfirst\r\n:9\r\n:0\r\n");
            assertThat(client.call("QNACK", "q", "2-1", "True")).isEqualTo(":1\r\n");
            assertThat(client.call("QCONSUME", "q", "w")).isEqualTo("*4\r\n$3\r\n2-2\r\n$5\r\nfirst\r\n:9\r\n:1\r\n");
            assertThat(client.call("QACK", "q", "2-2")).isEqualTo(":1\r\n");
            String later = client.call("QCONSUME", "q", "w");
            assertThat(later).endsWith("$5\r\nlater\r\n:3\r\n:0\r\n");
            assertThat(client.call("QNACK", "q", later.lines().toList().get(2), "False"))
                    .isEqualTo(":1\r\n");
            assertThat(client.call("QDEAD", "q")).contains("deaths");
            assertThat(client.call("QCONSUME", "q", "w")).isEqualTo("*-1\r\n");
            assertThat(client.call("QCONSUME", "absent", "w")).isEqualTo("*-1\r\n");
        }
    }

    @Test
    void nackedMessageIsRequeuedBehindMessagesOfEqualPriority() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            client.call("QCREATE", "q", "0", "30");
            client.call("QPUBLISH", "q", "a");
            client.call("QPUBLISH", "q", "b");
            client.call("QCONSUME", "q", "w");
            assertThat(client.call("QNACK", "q", "1-1", "True")).isEqualTo(":1\r\n");
            assertThat(client.call("QCONSUME", "q", "w")).contains("2-1");
            assertThat(client.call("QCONSUME", "q", "w")).contains("1-2");
        }
    }
}
