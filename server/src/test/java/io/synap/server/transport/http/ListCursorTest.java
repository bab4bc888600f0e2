package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Pagination of lists that change between two requests. */
@Timeout(120)
final class ListCursorTest {
    private static LogServerFixture server;

    @BeforeAll
    static void start() {
        server = LogServerFixture.start("resp.enabled=true", "resp.port=0", "resp.slowlog_slower_than_micros=0");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static RespClient connect() throws IOException {
        return new RespClient(server.server().respPort());
    }

    private static JsonNode page(String target) {
        return server.get("/api/v1" + target).ok();
    }

    private static String loggedText(String query) {
        return page("/slowlog?limit=1&" + query).at("/data/0/arguments/1").asText();
    }

    @Test
    void slowlogPaginationRepeatsNoEntryWhenEntriesAreAdded() throws IOException {
        try (RespClient client = connect()) {
            for (String text : List.of("a", "b", "c")) {
                assertThat(client.call("ECHO", text)).isEqualTo(text);
            }
            JsonNode first = page("/slowlog?limit=2");
            assertThat(first.at("/data/1/arguments/1").asText()).isEqualTo("b");

            assertThat(client.call("ECHO", "d")).isEqualTo("d");

            assertThat(loggedText("cursor=" + first.at("/metadata/cursor").asText()))
                    .isEqualTo("a");
            assertThat(loggedText("cursor=1")).as("an index").isEqualTo("c");
            assertThat(server.get("/api/v1/slowlog?cursor=id-x").code()).isEqualTo("INVALID_CURSOR");
        }
    }

    @Test
    void clientListPaginationSkipsNoClientWhenOthersDisconnect() throws IOException {
        try (RespClient first = connect();
                RespClient second = connect();
                RespClient third = connect()) {
            List<String> ids = new ArrayList<>();
            for (RespClient each : List.of(first, second, third)) {
                ids.add(String.valueOf(each.call("CLIENT", "ID")));
            }

            List<String> listed = new ArrayList<>();
            for (String query = ""; query != null; ) {
                JsonNode page = page("/clients?limit=1" + query);
                String id = page.at("/data/0/id").asText();
                listed.add(id);
                if (ids.contains(id)) {
                    server.delete("/api/v1/clients/" + id).ok();
                    Eventually.until(() -> !page("/clients")
                            .get("clients")
                            .findValuesAsText("id")
                            .contains(id));
                }
                JsonNode cursor = page.at("/metadata/cursor");
                query = cursor.isNull() ? null : "&cursor=" + cursor.asText();
            }

            assertThat(listed).containsAll(ids).doesNotHaveDuplicates();
        }
    }
}
