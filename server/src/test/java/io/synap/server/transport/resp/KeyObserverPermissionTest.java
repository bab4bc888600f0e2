package io.synap.server.transport.resp;

import static io.synap.server.transport.resp.MultiExecTransactionTest.exec;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** WATCH and CLIENT TRACKING reveal changes only for keys and rooms that the client may read. */
@Timeout(60)
final class KeyObserverPermissionTest {
    private static final String ADMIN = "the-key-of-the-administrator";

    private static LogServerFixture server;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        server = LogServerFixture.start(
                "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), ADMIN),
                "resp.enabled=true",
                "resp.port=0");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static RawRespConnection connect(String key) throws IOException {
        RawRespConnection client = new RawRespConnection(server.server().respPort());
        assertThat(client.call("AUTH", key)).isEqualTo("+OK\r\n");
        return client;
    }

    private static RawRespConnection readerOf(String resource) throws IOException {
        String request = "{'name':'reader','permissions':[{'resource':'%s','actions':['read']}]}".formatted(resource);
        return connect(
                server.send("POST", "/api/v1/auth/keys", request.replace('\'', '"'), "Authorization", "Bearer " + ADMIN)
                        .ok()
                        .at("/key/key")
                        .asText());
    }

    @ParameterizedTest
    @CsvSource({"kv, XADD a * f v, false", "*, XADD b * f v, true", "kv, SET c v, true"})
    void watchAbortsExecOnlyForKeysTheClientMayRead(String resource, String write, boolean breaks) throws IOException {
        String[] command = write.split(" ", -1);
        try (RawRespConnection admin = connect(ADMIN);
                RawRespConnection reader = readerOf(resource)) {
            assertThat(reader.call("WATCH", command[1])).isEqualTo("+OK\r\n");
            admin.call(command);

            assertThat(exec(reader, "PING")).isEqualTo(breaks ? "*-1\r\n" : "*1\r\n+PONG\r\n");
        }
    }

    /** The last write is one that the client may read, so its message ends the test. */
    @ParameterizedTest
    @CsvSource({
        "kv, ON BCAST PREFIX hidden PREFIX last, XADD hidden1 * f v, SET last1 v",
        "stream, ON BCAST PREFIX hidden PREFIX last, SET hidden2 v, XADD last2 * f v",
        "kv, ON, XADD hidden3 * f v, SET last3 v"
    })
    void trackingInvalidatesOnlyKeysTheClientMayRead(String resource, String options, String hidden, String last)
            throws IOException {
        try (RawRespConnection admin = connect(ADMIN);
                RawRespConnection reader = readerOf(resource)) {
            reader.call("HELLO", "3");
            assertThat(reader.call(("CLIENT TRACKING " + options).split(" ", -1)))
                    .isEqualTo("+OK\r\n");
            reader.call("EXISTS", hidden.split(" ", -1)[1], last.split(" ", -1)[1]);
            admin.call(hidden.split(" ", -1));
            admin.call(last.split(" ", -1));

            assertThat(reader.reply()).contains("last").doesNotContain("hidden");
        }
    }

    @Test
    void cachedKeyIsNotInvalidatedByAWriteToASameNamedStreamTheClientMayNotRead() throws IOException {
        try (RawRespConnection admin = connect(ADMIN);
                RawRespConnection reader = readerOf("kv")) {
            reader.call("HELLO", "3");
            reader.call("CLIENT", "TRACKING", "ON");
            reader.call("EXISTS", "both", "between");
            admin.call("XADD", "both", "*", "f", "v");
            admin.call("SET", "between", "v");
            assertThat(reader.reply()).contains("between").doesNotContain("both");

            admin.call("SET", "both", "v");
            assertThat(reader.reply()).contains("both");
        }
    }
}
