package io.synap.server.extension.monitoring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.SynapClient;
import io.synap.client.room.From;
import io.synap.extension.storage.RoomHandle;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.monitoring.ApiMonitoringService;
import io.synap.monitoring.replay.HttpCaptureStore;
import io.synap.monitoring.replay.HttpReplayCounters;
import io.synap.monitoring.replay.HttpReplaySettings;
import io.synap.server.Eventually;
import io.synap.server.cli.CommandLineDriver;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests HTTP request snapshots, from batch ingestion to replay. */
class ReplayTest {
    private static final String LOGIN = """
        {'method':'POST','path':'/login','status':200,'duration_ms':12.5,'id':'r1','correlation_id':'c1','user':'ann',
         'version':'1.2','stage':'prod','geo':{'country':'DE'},'capture':{'query':'a=1&token=Zq81xWv7&a=2&b=%20',
         'headers':{'Authorization':'Bearer Zq81xWv8','Host':'prod.example','Content-Length':'999','Accept':'*/*',
          'Connection':'x-hop','X-Hop':'1','Transfer-Encoding':'chunked','Content-Encoding':'gzip','X-Old':'1',
          'X-Original-URL':'/admin'},
         'body':'{\\'user\\':\\'ann\\',\\'password\\':\\'Zq81xWv9\\'}',
         'response_headers':{'Content-Type':'application/json'},'response_body':'{\\'ok\\':true,\\'at\\':1}'}}\
        """;

    private static RequestReplayFixture lab;
    private String project = "";

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        lab = new RequestReplayFixture(
                folder, "replay.blocked_paths=[/admin]", "replay.snapshots_per_second=1", "replay.body_bytes_max=1kb");
    }

    @AfterAll
    static void stop() {
        lab.close();
    }

    @BeforeEach
    void createAProject() {
        project = lab.newProject();
        lab.calls.clear();
        lab.script = (_, exchange) -> RequestReplayFixture.answer(exchange, 200, "{}");
    }

    private static String record(String method, String path, int status, int millis, String capture) {
        return "{'method':'%s','path':'%s','status':%d,'duration_ms':%d,'capture':{%s}}"
                .formatted(method, path, status, millis, capture);
    }

    private void push(String... records) {
        JsonNode answer = lab.send("POST", "/projects/" + project + "/requests", "[" + String.join(",", records) + "]")
                .ok();
        assertThat(answer.get("accepted").asInt()).as(answer.toString()).isEqualTo(records.length);
    }

    /** Ingests a request record and returns the id of its snapshot. */
    private String store(String record) {
        lab.clock.advance(Duration.ofMinutes(1));
        push(record);
        return list("", "id").getFirst();
    }

    private List<String> list(String query, String field) {
        return lab.get("/replay?project=" + project + query).get("data").findValuesAsText(field);
    }

    private static LogServerFixture.Answer replay(String id, String changes) {
        return lab.send("POST", "/replay/" + id + "/replay", "{" + changes + "}");
    }

    private static String stored(String room) {
        return new RoomHandle(lab.server.store().client(), room)
                .events(From.first())
                .map(event -> event.type().orElse("") + " " + new String(event.value(), UTF_8))
                .collect(Collectors.joining("\n"));
    }

    private static void awaitAudit(String type, String id, String detail) {
        Eventually.until(() -> stored("synap-audit")
                .lines()
                .anyMatch(line -> line.startsWith(type) && line.contains(id) && line.contains(detail)));
    }

    private static String[] login(String... grants) {
        String permissions = Stream.of(grants)
                .map(grant -> grant.split("=", 2))
                .map(parts -> "{'resource':'" + parts[0] + "','actions':['" + parts[1].replace(",", "','") + "']}")
                .collect(Collectors.joining(","));
        JsonNode token = lab.send("POST", "/auth/tokens", "{'username':'ann','permissions':[" + permissions + "]}")
                .ok();
        return new String[] {"Authorization", "Bearer " + token.get("token").asText()};
    }

    @Test
    void capturedHttpRequestIsStoredWithSecretsRedactedAndRetrievableById() {
        String id = store(LOGIN);

        assertThat(lab.get("/replay/" + id).toString().replace('"', '\''))
                .contains("'user':'ann'", "'version':'1.2'", "'stage':'prod'", "'country':'DE'", "'request_id':'r1'")
                .contains("'duration_ms':12.5", "'accept':'*/*'", "'/body/password'", "'/query/token'");
        assertThat(stored("{logs}:snapshots:" + project)).contains("/login").doesNotContain("Zq81");
        HttpCaptureStore captureStore = lab.server
                .extensions()
                .getOrStartRuntime()
                .get(ApiMonitoringService.class)
                .captureStore();
        assertThat(captureStore.findRelatedSummaries(project, "c1", Set.of(), 9))
                .isEqualTo(captureStore.findRelatedSummaries(project, "", Set.of("r1"), 9))
                .extracting(found -> found.get("id").asText())
                .containsExactly(id);
        assertThat(captureStore.findRelatedSummaries(project, "", Set.of("", "c1"), 9))
                .isEmpty();

        String next = store(LOGIN);
        lab.send("DELETE", "/replay/" + id, "").ok();
        for (String absent : List.of(id, "x", project + "-999999999999999999-0")) {
            assertThat(lab.send("GET", "/replay/" + absent, "").code()).isEqualTo("REQUEST_NOT_FOUND");
        }
        assertThat(list("", "id")).containsExactly(next);
    }

    @Test
    void capturingHttpRequestsThrowsNoExceptionWhenProjectMetadataIsUnreadable() {
        SynapClient closed = SynapClient.connect("http://127.0.0.1:" + lab.server.port());
        closed.close();
        LogProjectStore store = lab.server.store();
        HttpCaptureStore captureStore = new HttpCaptureStore(
                new LogProjectStore(
                        closed,
                        new ProjectMetadataStore(closed),
                        store.settings(),
                        store.storageBudget(),
                        store.history(),
                        store.counters(),
                        store.clock()),
                lab.server.component(HttpReplaySettings.class),
                new HttpReplayCounters());

        assertThatCode(() -> captureStore.accept(project, List.of())).doesNotThrowAnyException();
    }

    @Test
    void capturedRequestListSupportsFiltersSearchSortingAndPagination() {
        push(
                record("GET", "/a", 200, 9, "'response_body':'out of Stock'"),
                record("PUT", "/b", 500, 100, "'body':'stock'"),
                record("GET", "/c", 503, 20, ""));

        assertThat(list("&order_by=duration_ms", "path")).containsExactly("/a", "/c", "/b");
        assertThat(list("&status__gte=500&method=GET&duration_ms=20", "path")).containsExactly("/c");
        assertThat(list("&search=stock", "path")).containsExactlyInAnyOrder("/a", "/b");
        String cursor = lab.get("/replay?limit=2&project=" + project)
                .at("/metadata/cursor")
                .asText();
        assertThat(list("&cursor=" + cursor, "path")).containsExactly("/b");
    }

    @Test
    void firstMatchingCaptureRuleDecidesWhetherAnHttpRequestIsStored() {
        String settings = "/projects/" + project + "/replay";
        String rules = "[{'path':'/health/**','sample':0},{'status':'404,5xx'},{'method':'put','path':'/u/*'},"
                + "{'duration_ms_min':500}]";
        JsonNode shown = lab.send("PUT", settings, "{'rules':" + rules + "}").ok();
        lab.send("PUT", settings, "{'rules':" + shown.get("rules") + "}").ok();

        push(
                record("GET", "/health", 500, 1, ""),
                record("GET", "/a", 502, 1, ""),
                record("GET", "/b", 400, 499, ""),
                record("GET", "/c", 200, 500, ""),
                record("PUT", "/u/1", 200, 1, ""),
                record("PUT", "/u/1/x", 200, 1, ""),
                record("GET", "/u/2", 200, 1, ""),
                record("GET", "/d", 404, 1, "'headers':{'X-Synap-Replay':'a'}"));

        assertThat(list("&order_by=path", "path")).containsExactly("/a", "/c", "/u/1");
        assertThat(lab.get(settings).at("/statistics/skipped").asInt()).isEqualTo(5);
        lab.send("PUT", settings, "{'rules':[{'sample':0.5}]}").ok();
        push(Collections.nCopies(400, record("GET", "/", 200, 1, "")).toArray(String[]::new));
        assertThat(lab.get(settings).at("/statistics/skipped").asInt()).isBetween(120, 290);
        for (String rule : List.of("1", "{'sample':2}", "{'status':'6xx'}", "{'path':'a'}", "{'paths':'/'}")) {
            assertThat(lab.send("PUT", settings, "{'rules':[" + rule + "]}").code())
                    .isEqualTo("INVALID_ARGUMENT");
        }
    }

    @Test
    void capturedRequestsAreRateLimitedExpireAndAreDeletedWithTheirProject() {
        String[] twelve =
                Collections.nCopies(12, record("GET", "/", 200, 1, "")).toArray(String[]::new);
        lab.send("PUT", "/projects/" + project, "{'retention_ms':3600000}").ok();
        push(twelve);
        lab.clock.advance(Duration.ofSeconds(3));
        push(twelve);

        assertThat(lab.get("/projects/" + project + "/replay").get("statistics").toString())
                .contains("\"snapshots\":13", "\"stored\":13", "\"dropped\":11");
        String room = "/streams/%7Blogs%7D:snapshots:" + project;
        assertThat(lab.get(room).get("retention").toString()).contains("\"age_ms\":3600000", "\"bytes\":33554432");

        lab.send("DELETE", "/projects/" + project + "?hard=true", "").ok();
        assertThat(lab.send("GET", room, "").status()).isEqualTo(404);
        lab.send("POST", "/projects", "{'id':'" + project + "'}").ok();
        assertThat(lab.get("/projects/" + project + "/replay").toString()).contains("\"target\":\"\"", "\"stored\":0");
    }

    @Test
    void replayResendsAnEditedHttpRequestAndReportsHowTheResponseDiffersFromTheOriginal() {
        String id = store(LOGIN);
        lab.script = (call, exchange) -> RequestReplayFixture.answer(
                exchange,
                200,
                "{\"ok\":\"yes\",\"at\":2,\"seen\":\"%s Yk55pLm2\"}"
                        .formatted(
                                call.headers().getOrDefault("authorization", "").substring(7)));

        JsonNode result = replay(
                        id,
                        "'headers':{'Authorization':'Bearer Yk55pLm1','X-Old':null},'query':{'token':'Yk55 &3','c':4},"
                                + "'body':'password=Yk55pLm2&é','ignore':['/at'],'target':'" + lab.target + "/v2/'")
                .ok();

        Map<String, String> headers = Map.of(
                "authorization", "Bearer Yk55pLm1",
                "accept", "*/*",
                "host", lab.target.substring("http://".length()),
                "content-length", "20",
                "connection", "close",
                "x-synap-replay", id);
        assertThat(lab.calls)
                .containsExactly(new RequestReplayFixture.Call(
                        "POST", "/v2/login?a=1&token=Yk55%20%263&a=2&b=%20&c=4", headers, "password=Yk55pLm2&é"));
        assertThat(result.toString().replace('"', '\''))
                .doesNotContain("Yk55")
                .contains("'added':[{'path':'/seen','replayed':'string'}]", "'changed':[]", "'same_structure':false")
                .contains("'type_changed':[{'path':'/ok','recorded':'boolean','replayed':'string'}]");
        awaitAudit("replay.started", id, "/login");
        awaitAudit("replay.sent", id, "\"status\":\"200\"");
        assertThat(stored("synap-audit")).doesNotContain("Yk55");
    }

    @Test
    void requestWithRedactedSecretsIsReplayedOnlyIfTheCallerChoosesToSendOrOmitThePlaceholders() {
        String id = store(LOGIN);

        assertThat(replay(id, "").toString()).contains("409", "/query/token, /headers/authorization, /body");
        for (String body :
                List.of("", ",'body':{'a':'[secret-1]'}", ",'body':'W3NlY3JldF0=','body_encoding':'base64'")) {
            assertThat(replay(id, "'redacted':'omit'" + body).text()).contains("values in /body;");
        }
        assertThat(lab.calls).isEmpty();
        assertThat(replay(id, "'redacted':'omit','body':''").ok().get("omitted").toString())
                .isEqualTo("[\"/query/token\",\"/headers/authorization\"]");
        assertThat(lab.calls.remove().toString()).contains("content-length=0").doesNotContain("secret");
        replay(id, "'redacted':'send'").ok();
        assertThat(lab.calls.remove().body()).contains("[secret-");
    }

    @Test
    void capturedRequestIsStillSearchableIfAHeaderNameIsInvalidUtf16() {
        String id = store(record("GET", "/", 200, 1, "'headers':{'a\\ud800b':'c'},'body':'stock'"));

        assertThat(list("&search=stock", "id")).containsExactly(id);
    }

    @Test
    void replayOfACapturedRequestWithATruncatedHeaderIsRefused() {
        String id = store(record("GET", "/", 200, 1, "'headers':{'x-state':'" + "a".repeat(9000) + "'}"));

        assertThat(replay(id, "").text()).contains("REPLAY_REFUSED", "/headers/x-state");
    }

    @Test
    void largeCapturedRequestConsumesSeveralRateLimitTokens() {
        String headers = Stream.of("a", "b", "c", "d", "e")
                .map(name -> "'" + name + "':'" + "x".repeat(8000) + "'")
                .collect(Collectors.joining(",", "'headers':{", "}"));

        push(Collections.nCopies(6, record("GET", "/", 200, 1, headers)).toArray(String[]::new));

        assertThat(list("", "id")).hasSize(5);
    }

    @Test
    void requestWithATruncatedOrBinaryBodyIsReplayedOnlyIfTheCallerSuppliesANewBody() {
        String cut = store(record("PUT", "/", 200, 1, "'body':'" + "a ".repeat(513) + "'"));
        assertThat(list("&truncated=true", "id")).containsExactly(cut);
        for (String id : List.of(
                cut,
                store("{'method':'PUT','path':'/','status':200,'duration_ms':1,'request_bytes':5,'capture':{}}"),
                store(record("PUT", "/", 200, 1, "'body':'a','body_truncated':true")),
                store(record("PUT", "/", 200, 1, "'body':'AAEC','body_encoding':'base64'")))) {
            assertThat(replay(id, "'redacted':'send'").code()).isEqualTo("REPLAY_REFUSED");
            replay(id, "'body':'b'").ok();
        }
        assertThat(lab.calls).extracting(RequestReplayFixture.Call::body).containsExactly("b", "b", "b", "b");
    }

    @Test
    void refusedReplaySendsNoRequestAndIsAudited() {
        String id = store(record("GET", "/a", 200, 1, ""));

        assertThat(replay(id, "'path':'/%41dmin/x'").code()).isEqualTo("REPLAY_REFUSED");
        for (String change : List.of(
                "'headers':{'Host':'a'}",
                "'headers':{'Content-Length':'1'}",
                "'headers':{'a':'b\\r\\nc: d'}",
                "'headers':{'a b':'c'}",
                "'query':[]",
                "'redacted':'yes'",
                "'ignore':['a']",
                "'body':'?','body_encoding':'base64'")) {
            assertThat(replay(id, change).code()).as(change).isEqualTo("INVALID_ARGUMENT");
        }

        assertThat(lab.calls).isEmpty();
        awaitAudit("replay.refused", id, "replay.blocked_paths has /admin");
    }

    @Test
    void replayDoesNotFollowRedirectsAndFailsOnIncompleteResponse() {
        String id = store(record("GET", "/a", 200, 1, ""));
        lab.script = (_, exchange) -> {
            exchange.getResponseHeaders().add("Location", lab.target + "/admin");
            exchange.sendResponseHeaders(302, -1);
        };

        assertThat(replay(id, "").ok().at("/comparison/status/replayed").asInt())
                .isEqualTo(302);
        assertThat(lab.calls.remove().headers()).containsOnlyKeys("host", "connection", "x-synap-replay");
        assertThat(lab.calls).isEmpty();

        lab.script = (_, exchange) -> exchange.sendResponseHeaders(200, 100);
        assertThat(replay(id, "").code()).isEqualTo("REPLAY_FAILED");
        awaitAudit("replay.failed", id, "no complete response");
    }

    @Test
    void replayRequiresTheReplayWriteGrant() {
        String id = store(record("GET", "/a", 200, 1, ""));
        String one = "/api/v1/replay/" + id;
        String read = "logs:" + project + "=read";
        String send = "replay:" + project + "=write";
        String[] operator = login("*=read,write,configure");
        String[] stranger = login("logs:other=all", "replay:other=all");

        for (String[] refused :
                List.of(operator, stranger, login("logs=all"), login(send), login(read, "replay:other=write"))) {
            assertThat(lab.server.post(one + "/replay", "{}", refused).status()).isEqualTo(403);
        }
        assertThat(lab.calls).isEmpty();
        awaitAudit("replay.refused", id, "write on replay:" + project);
        awaitAudit("permission.refused", "replay.send", "write on replay");
        assertThat(lab.server
                        .send("PUT", "/api/v1/projects/" + project + "/replay", "{\"target\":\"\"}", operator)
                        .status())
                .isEqualTo(403);
        lab.server.post(one + "/replay", "{}", login(read, send)).ok();

        lab.server.get(one, login(read)).ok();
        assertThat(lab.server.get(one, stranger).status()).isEqualTo(403);
        assertThat(lab.server.get("/api/v1/replay", stranger).ok().get("data")).isEmpty();
        assertThat(lab.server.delete(one, login(read, "logs:other=all")).status())
                .isEqualTo(403);
    }

    @Test
    void cliListsAndReplaysCapturedHttpRequests() {
        String id = store(LOGIN);
        CommandLineDriver typed = new CommandLineDriver(lab.server.port());
        String key = " --key-file " + lab.keyFile;

        assertThat(typed.printed("replay list " + project + " --filter status__lt=300" + key, ""))
                .contains(id, "/login");
        assertThat(typed.printed("replay list " + project + " --filter status__gte=500" + key, ""))
                .doesNotContain(id, "error");
        assertThat(typed.printed(
                        "replay send " + id + " --body - --query token=t --header a=b --remove-header authorization"
                                + key,
                        "text"))
                .contains("/ok", "exit 1");
        assertThat(lab.calls.remove().toString())
                .contains("token=t", "a=b", "body=text")
                .doesNotContain("authorization");
    }
}
