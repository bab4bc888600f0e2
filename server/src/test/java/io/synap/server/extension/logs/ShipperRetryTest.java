package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.ShipperFixture.bodies;
import static io.synap.server.extension.logs.ShipperFixture.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A repeated request stores nothing twice, and lines that are distinct for their sender are all stored. */
class ShipperRetryTest {
    private static final String LOKI = "/loki/api/v1/push";

    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = server.newProject();

    private void post(String route, String body) {
        assertThat(server.post(path(project) + route, body.replace('\'', '"'), "Content-Type", "application/json")
                        .status())
                .isBetween(200, 204);
    }

    /** Waits for a last line, which the worker processes after all earlier ones. */
    private List<String> stored(int count) {
        post("/logs", "['the end']");
        Eventually.until(() -> server.get(path(project) + "/logs").text().contains("the end"));
        return bodies(project, count + 1).subList(0, count);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        /loki/api/v1/push | {'streams':[{'values':[['TIME','paid'],['TIME','paid']]}]}
        /v1/logs | {'resourceLogs':[{'scopeLogs':[{'logRecords':[{'timeUnixNano':'TIME','body':{'stringValue':'paid'}},{'timeUnixNano':'TIME','body':{'stringValue':'paid'}}]}]}]}
        """)
    void repeatedRequestWithTimestampsIsStoredOnce(String route, String body) {
        long nanos = System.currentTimeMillis() * 1_000_000;

        post(route, body.replace("TIME", Long.toString(nanos)));
        post(route, body.replace("TIME", Long.toString(nanos)));
        post(route + "?source=other", body.replace("TIME", Long.toString(nanos)));
        post(route, body.replace("TIME", Long.toString(nanos + 1)));

        assertThat(stored(6)).containsOnly("paid");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        /gelf | {'short_message':'paid','timestamp':1772359200.FRACTION}
        /_bulk | {'index':{}}^{'@timestamp':'2026-03-01T10:00:00.FRACTIONZ','message':'paid'}
        """)
    void requestWithoutIdsIsStoredOnceIfItSpansTwoPreciseTimes(String route, String entry) {
        String first = entry.replace('^', '\n').replace("FRACTION", "125") + "\n";
        String second = entry.replace('^', '\n').replace("FRACTION", "250") + "\n";

        post(route, first + second);
        post(route, first + second);
        // A program can log these twice within a millisecond.
        post(route, second + second);
        post(route, second + second);

        assertThat(stored(6)).allMatch(body -> body.contains("paid"));
    }

    @Test
    void pushIsStoredOnceForItsBatchId() {
        post("/logs?batch_id=a", "['paid']");
        post("/logs?batch_id=a", "['paid']");
        post("/logs?batch_id=a", "['sent']");
        post("/logs?batch_id=b", "['paid']");

        assertThat(stored(3)).containsExactly("paid", "sent", "paid");
    }

    @Test
    void equalRequestsWithoutTimestampsAreAllStored() {
        post(LOKI, "{'streams':[{'values':[['0','paid']]}]}");
        post(LOKI, "{'streams':[{'values':[['0','paid']]}]}");

        assertThat(stored(2)).containsOnly("paid");
    }

    @Test
    void elasticsearchDocumentIsStoredOnceForItsIdAndContent() {
        post("/_bulk", """
            {'create':{'_index':'shop','_id':'a'}}
            {'n':1}
            {'index':{'_index':'shop','_id':'b'}}
            {'n':2}
            {'index':{'_index':'shop'}}
            {'n':3}
            """);
        post("/_bulk", """
            {'index':{'_index':'shop'}}
            {'n':3}
            {'index':{'_index':'shop','_id':'b'}}
            {'n':2}
            {'create':{'_index':'shop','_id':'a'}}
            {'n':1}
            {'create':{'_index':'shop','_id':'a'}}
            {'n':4}
            {'index':{'_index':'shop','_id':'b'}}
            {'n':5}
            {'create':{'_index':'bank','_id':'a'}}
            {'n':1}
            """);

        assertThat(stored(7))
                .map(body -> body.replaceAll("\\D", ""))
                .containsExactly("1", "2", "3", "3", "4", "5", "1");
    }

    @Test
    void allPartsOfARepeatedLongDocumentAreStoredOnce() {
        String document = "{\"message\":\"" + "x ".repeat(100_000) + "\"}";

        post("/_bulk", "{'create':{'_id':'a'}}\n" + document);
        post("/_bulk", "{'create':{'_id':'a'}}\n" + document);

        assertThat(String.join("", stored(4))).isEqualTo(document);
    }
}
