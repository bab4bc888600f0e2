package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.live.Live;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The canonical forms of requests and responses, beside the declared ones. */
final class CanonicalApiTest {
    private final LogServerFixture server = LogServerFixture.shared();
    private final String name = LogServerFixture.newId();
    private final String queue = "/api/v1/queues/" + name;
    private final String room = "/api/v1/streams/" + name;

    private String published(String message) {
        server.send("PUT", queue, "{}").ok();
        server.post(queue + "/messages", message).ok();
        return server.post(queue + "/receive", "{\"no_ack\":true}")
                .ok()
                .at("/messages/0/payload")
                .asText();
    }

    /** Returns the given JSON field of each item, across all pages. */
    private List<String> all(String target, String member) {
        List<String> values = new ArrayList<>();
        JsonNode page = server.get(target).ok();
        for (int pages = 0; pages < 100; pages++) {
            page.get("data").forEach(item -> values.add(item.get(member).asText()));
            if (page.at("/metadata/cursor").isNull()) {
                return values;
            }
            page = server.get(target + "&cursor=" + page.at("/metadata/cursor").asText())
                    .ok();
        }
        throw new AssertionError("the pages do not end: " + values);
    }

    @Test
    void queuePublishUsesThePayloadFieldWhenTheMessagesArrayIsEmpty() {
        assertThat(published("{\"payload\":\"one\",\"messages\":[]}")).isEqualTo("one");
    }

    @Test
    void arrayOfNumbersIsPublishedAsRawBytesUnlessTheRequestDeclaresItAsJson() {
        assertThat(published("{\"payload\":[104,105]}")).isEqualTo("hi");
        assertThat(published("{\"payload\":[104,105],\"type\":\"json\"}")).isEqualTo("[104,105]");
        assertThat(published("{\"payload\":[],\"type\":\"json\"}")).isEqualTo("[]");
        assertThat(published("{\"messages\":[{\"payload\":[1,2,3]}],\"type\":\"json\"}"))
                .isEqualTo("[1,2,3]");
        assertThat(published("{\"messages\":[{\"payload\":[104],\"type\":\"auto\"}],\"type\":\"json\"}"))
                .isEqualTo("h");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"[1,2,3]", "[]", "\"123\"", "\"\"", "null", "12345678901234567890123", "1.10", "{\"a\":[0]}"})
    void queuePayloadDeclaredAsJsonIsReceivedUnchanged(String json) {
        server.send("PUT", queue, "{}").ok();
        server.post(queue + "/messages", "{\"type\":\"json\",\"payload\":" + json + "}")
                .ok();

        assertThat(server.post(queue + "/receive?type=json", "").text()).contains("\"payload\":" + json + ",");
    }

    @Test
    void batchPublishCommandStoresAnArrayOfNumbersAsJsonTextIfDeclaredAsJson() {
        server.send("PUT", queue, "{}").ok();
        server.post("/api/v1/command", """
            {"command":"queue.mpublish","payload":{"queue":"%s","type":"json","messages":[{"payload":[1,2,3]}]}}\
            """.formatted(name)).ok();

        assertThat(server.get(queue + "/messages/1").ok().get("payload").asText())
                .isEqualTo("[1,2,3]");
    }

    @Test
    void addingAJsonArrayToAHyperLogLogAndThenTheSameTextAsAStringCountsOnlyOnce() {
        String path = "/api/v1/hyperloglogs/" + name;
        server.post(path, "{\"elements\":[[1,2,3],[1000]],\"type\":\"json\",\"ttl_ms\":500000}")
                .ok();
        server.post(path, "{\"elements\":[\"[1,2,3]\"]}").ok();
        assertThat(server.get(path).ok().get("count").asInt()).isEqualTo(2);

        server.post(path, "{\"elements\":[[1,2,3]]}").ok();
        assertThat(server.get(path).ok().get("count").asInt()).isEqualTo(3);
        assertThat(server.get("/api/v1/kv/" + name + "/ttl").ok().get("ttl_ms").asLong())
                .isBetween(1L, 500_000L);
    }

    @Test
    void arrayOfNumbersWrittenToAKeyOrListOrStreamIsReadBackAsJsonByDefault() {
        server.send("PUT", "/api/v1/kv/" + name, "{\"value\":[1,2,3]}", "Content-Type", "application/json")
                .ok();
        server.post("/api/v1/lists/l" + name + "/rpush", "{\"values\":[[1,2,3]]}")
                .ok();
        server.send("PUT", room, "{}").ok();
        server.post(room + "/events", "{\"data\":[1,2,3]}").ok();

        for (String path : List.of("/api/v1/kv/" + name, "/api/v1/lists/l" + name, room + "/events")) {
            assertThat(server.get(path).text()).contains("[1,2,3]");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 700_000})
    void serverAddsAliasFieldsToEventMetadataButLeavesTheEventPayloadUnchanged(int paddingChars) {
        String data = "{\"timestamp\":1.10,\"data\":[{\"timestamp\":2}],\"text\":\"\\\\\\\"}],\\\\"
                + "x".repeat(paddingChars) + "\"}";
        server.send("PUT", room, "{}").ok();
        server.post(room + "/events", "{\"data\":" + data + "}").ok();

        LogServerFixture.Answer page = server.get(room + "/events?time_ms__gte=1");
        assertThat(page.text()).contains("\"data\":" + data + ",").containsOnlyOnce("time_ms");
        assertThat(page.ok().at("/data/0/time_ms")).isEqualTo(page.ok().at("/data/0/timestamp"));
    }

    @Test
    void eventsOfAStreamOrTopicPartitionArePaginatedWithACursor() {
        String events = "{\"events\":[{\"data\":1},{\"data\":2},{\"data\":3}]}";
        server.send("PUT", room, "{}").ok();
        server.post(room + "/events", events).ok();
        String topic = "/api/v1/topics/t" + name;
        server.post(topic, "{\"num_partitions\":1}").ok();
        server.post(topic + "/events", events).ok();

        assertThat(all(room + "/events?from=first&limit=2", "data")).containsExactly("1", "2", "3");
        assertThat(all(room + "/events?reverse=true&limit=1", "data")).containsExactly("3", "2", "1");
        assertThat(all(room + "/events?from_ms=1&limit=1", "data")).containsExactly("1", "2", "3");
        assertThat(all(room + "/events?from_ms=4102444800000", "data")).isEmpty();
        assertThat(all(topic + "/partitions/0/records?limit=2", "data")).containsExactly("1", "2", "3");
        assertThat(server.get(topic + "/partitions/1/records").status())
                .isEqualTo(server.get(topic + "/partitions/1/events").status());
    }

    @Test
    void sortedSetMembersInAScoreRangeArePaginatedWithACursor() {
        String members = "/api/v1/sorted-sets/" + name + "/members";
        server.post(members, "{\"members\":[\"a\",\"b\",\"c\",\"d\",\"e\"],\"scores\":[0,1,1,1,1]}")
                .ok();

        assertThat(all(members + "?min=1&limit=2", "member")).containsExactly("b", "c", "d", "e");
        assertThat(server.get(members + "?offset=1&count=2").ok().get("members").findValuesAsText("member"))
                .containsExactly("b", "c");
        assertThat(server.get(members + "?offset=1&limit=2").code()).isEqualTo("INVALID_ARGUMENT");
    }

    @Test
    void cursorPaginationListsEveryMatchingPubSubChannelOnce() {
        List<String> channels = List.of(name + ".a", name + ".b", name + ".c");
        try (var _ = Live.forEach(server.client().pubsub().subscribe(channels.toArray(String[]::new)), _ -> {})) {
            Eventually.until(() ->
                    all("/api/v1/channels?match=" + name + ".*", "channel").size() == channels.size());
            assertThat(all("/api/v1/channels?limit=2&match=" + name + ".*", "channel"))
                    .isEqualTo(channels);
        }
    }

    @Test
    void metricQueriesAcceptSnakeCaseAliasesOfParameterAndFieldNames() {
        String project = server.newProject();
        String range = "?project=" + project + "&from_ms=1767225600000&to_ms=1767229200000";

        JsonNode read = server.get("/api/v1/monitor/metrics/aggregate" + range + "&window_ms=3600000")
                .ok()
                .get("metadata");
        assertThat(read.get("window_ms").asLong()).isEqualTo(3_600_000);
        assertThat(read.get("windowSize").asLong()).isEqualTo(3600);
        assertThat(read.get("from_ms").asLong())
                .isEqualTo(Instant.parse(read.get("startDate").asText()).toEpochMilli());
        assertThat(server.get("/api/v1/monitor/metrics" + range + "&error_rate__gt=0.5&order_by=p99_ms")
                        .status())
                .isEqualTo(200);
        assertThat(server.get("/api/v1/monitor/metrics" + range + "&startDate=1")
                        .text())
                .contains("'from_ms' excludes 'startDate'");
        assertThat(server.get("/api/v1/monitor/metrics" + range + "&window_ms=60001")
                        .text())
                .contains("multiple of 1000");
    }

    @Test
    void startTimeIsAcceptedUnderItsAliasButRejectedIfGivenUnderBothNames() {
        String anomalies = "/api/v1/projects/" + server.newProject() + "/anomalies";

        assertThat(server.post(anomalies, "{\"from_ms\":1767225600000,\"to_ms\":1767229200000}")
                        .status())
                .isEqualTo(200);
        assertThat(server.post(anomalies, "{\"from_ms\":2,\"to_ms\":1}").status())
                .isEqualTo(400);
        assertThat(server.post(anomalies, "{\"from_ms\":1,\"from\":1}").text()).contains("'from_ms' excludes 'from'");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/api/v1/queues?created_at__gte=1",
                "/api/v1/streams?created_at__like=1",
                "/api/v1/streams?created_at__gte=yesterday",
                "/api/v1/auth/users?created_at__gte=1",
                "/queue/list?created_at__gte=1"
            })
    void unsupportedListFilterIsRejected(String target) {
        assertThat(server.get(target).code()).isEqualTo("INVALID_ARGUMENT");
    }

    @Test
    void sseSubscriptionWithAFieldFilterInItsQueryStringGets400() {
        server.send("PUT", room, "{}").ok();

        assertThat(server.send("HEAD", room + "/events?time_ms__gte=1", "", "Accept", "text/event-stream")
                        .status())
                .isEqualTo(400);
    }

    @Test
    void responsesOfPerformanceCriticalRoutesAreNotRewrittenToAddAliasFields() {
        assertThat(
                        TestRoutes.all().stream()
                                .filter(
                                        route -> route.command()
                                                .matches(
                                                        "kv.(get|set|del|incrby)|server.call|(queue|stream|topic|pubsub).publish|queue.(receive|ack)")))
                .hasSizeGreaterThan(10)
                .noneMatch(route -> route.canonical().changesResponse(null));
    }
}
