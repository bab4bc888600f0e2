package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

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
}
