package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.TestServer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Receipts of a shared group that was deleted, and created again with the same name. */
final class RecreatedGroupReceiptTest {
    private static final String ROOM = "/api/v1/streams/orders";
    private static final String GROUP = ROOM + "/groups/billing";

    /** Creates the room, an event and the group; returns the delivery of that event. */
    private static String createAndReceive(HttpTranscript transcript) {
        assertThat(transcript.ask("PUT " + ROOM, "{}")).startsWith("201");
        assertThat(transcript.ask("POST " + ROOM + "/events", "{'event':'placed'}"))
                .startsWith("201");
        assertThat(transcript.ask("PUT " + GROUP, "{}")).startsWith("201");
        return transcript.ask("POST " + GROUP + "/receive", "{'consumer':'c'}");
    }

    @Test
    void receiptFromDeletedStreamCannotAckEventOfRecreatedStream() {
        try (HttpServerFixture server = new HttpServerFixture()) {
            HttpTranscript transcript = new HttpTranscript(server);
            assertThat(createAndReceive(transcript)).contains("'receipt':'0-1'");
            assertThat(transcript.ask("DELETE " + ROOM, "")).startsWith("204");
            String delivery = createAndReceive(transcript);

            assertThat(transcript.ask("POST " + GROUP + "/ack", "{'receipts':['0-1']}"))
                    .contains("LEASE_LOST");
            assertThat(delivery).contains("'receipt':'0-2'");
            assertThat(transcript.ask("POST " + GROUP + "/ack", "{'receipts':['0-2']}"))
                    .contains("'done':1");
        }
    }

    @Test
    void receiptFromBeforeARestartCannotAckEventOfRecreatedStream(@TempDir Path folder) {
        String receipt;
        try (TestServer server = TestServer.persistent(folder)) {
            receipt = receiptOfNewGroup(server);
            server.ask("DELETE " + ROOM + " ");
            // The restart then replays no operation of the deleted group.
            assertThat(server.redis("SAVE")).isEqualTo("OK");
        }
        try (TestServer server = TestServer.persistent(folder)) {
            String current = receiptOfNewGroup(server);

            assertThat(ack(server, receipt)).contains("LEASE_LOST");
            assertThat(ack(server, current)).contains("\"done\":1");
        }
    }

    /** Creates the room, an event and the group; returns the receipt of that event. */
    private static String receiptOfNewGroup(TestServer server) {
        server.ask("PUT " + ROOM + " {}");
        server.ask("POST " + ROOM + "/events {\"event\":\"placed\"}");
        server.ask("PUT " + GROUP + " {}");
        return server.ask("POST " + GROUP + "/receive {\"consumer\":\"c\"}")
                .findValuesAsText("receipt")
                .getFirst();
    }

    private static String ack(TestServer server, String receipt) {
        return server.ask("POST " + GROUP + "/ack {\"receipts\":[\"" + receipt + "\"]}")
                .toString();
    }
}
