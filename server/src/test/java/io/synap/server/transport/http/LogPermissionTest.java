package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.server.Eventually;
import io.synap.server.control.account.AccountFixture;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.security.PermissionGrant;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A grant on one project gives no access to other projects. */
class LogPermissionTest {
    private static final AccountFixture lab = AccountFixture.withAdministrator();
    private static final List<HttpRoute> ROUTES = TestRoutes.all().stream()
            .filter(route -> CommandCatalogue.get(route.command()).family() == CommandFamily.LOGS)
            .toList();

    private static String everything = "";
    private static String mine = "";
    private static HttpServerFixture server;

    @BeforeAll
    static void start() {
        everything = key("logs", "*");
        mine = key("logs:mine", "*");
        server = new HttpServerFixture(new AccessControl(lab.accounts, List.of()));
        for (String project : List.of("mine", "secret")) {
            assertThat(ask(everything, "POST /api/v1/projects", "{\"id\":\"" + project + "\"}"))
                    .startsWith("201");
            assertThat(ask(everything, "POST /api/v1/projects/" + project + "/logs", "a line of " + project))
                    .startsWith("200");
        }
    }

    @AfterAll
    static void stop() {
        server.close();
        lab.close();
    }

    private static String key(String resource, String... actions) {
        return lab.key(List.of(PermissionGrant.of(resource, List.of(actions))), 0);
    }

    private static String ask(String key, String line, String body, String... headers) {
        HttpResponse<byte[]> answer = server.send(
                line,
                body,
                Stream.concat(Stream.of("authorization", "Bearer " + key), Stream.of(headers))
                        .toArray(String[]::new));
        return answer.statusCode() + " " + HttpServerFixture.text(answer);
    }

    private static String ask(String key, HttpRoute route, String project) {
        String path = route.template().replace("{project}", project).replaceAll("\\{\\w+}", "x");
        return ask(key, route.method() + " " + path, route.body() == CommandRoute.Body.NONE ? "" : "{}");
    }

    private static List<HttpRoute> routesOfProjects() {
        List<HttpRoute> routes = ROUTES.stream()
                .filter(route -> route.template().contains("{project}"))
                .toList();
        assertThat(routes).hasSizeGreaterThan(20);
        return routes;
    }

    @Test
    void unauthorizedProjectReturns403WhetherOrNotItExists() {
        for (HttpRoute route : routesOfProjects()) {
            for (String project : List.of("secret", "absent")) {
                assertThat(ask(mine, route, project))
                        .as(route.method() + " " + route.template())
                        .startsWith("403")
                        .contains("on logs:" + project);
            }
        }
    }

    @Test
    void eachRouteRequiresItsDeclaredPermission() {
        for (Permission missing : List.of(Permission.READ, Permission.WRITE, Permission.CONFIGURE)) {
            String[] others = Stream.of("read", "write", "configure")
                    .filter(action -> !action.equals(missing.text()))
                    .toArray(String[]::new);
            // With the action on some project, the check of the name decides.
            String key = lab.key(
                    List.of(
                            PermissionGrant.of("logs:mine", List.of(others)),
                            PermissionGrant.of("logs:third", List.of("*"))),
                    0);
            for (HttpRoute route : routesOfProjects()) {
                CommandSpec spec = CommandCatalogue.get(route.command());
                if (spec.permission() == missing) {
                    assertThat(ask(key, route, "mine")).as(spec.name()).contains(missing.text() + " on logs:mine");
                }
            }
        }
    }

    @Test
    void logIngestionGets403IfItsHeaderOrQueryNamesAProjectTheCallerMayNotWrite() {
        List<HttpRoute> shippers = ROUTES.stream()
                .filter(route -> route.body() == CommandRoute.Body.BYTES
                        && !route.template().contains("{"))
                .toList();
        assertThat(shippers).hasSizeGreaterThan(3);
        for (HttpRoute route : shippers) {
            String line = "POST " + route.template();
            assertThat(ask(mine, line, "{}")).as(line).startsWith("403");
            assertThat(ask(mine, line, "{}", "x-scope-orgid", "secret"))
                    .as(line)
                    .startsWith("403");
            assertThat(ask(mine, line + "?project=secret", "{}")).as(line).startsWith("403");
        }
    }

    @Test
    void crossProjectAnalysisRequiresPermissionOnEveryProject() {
        for (String project : List.of("secret", "absent")) {
            for (String route : List.of("correlations", "multi-log")) {
                assertThat(ask(mine, "POST /api/v1/projects/mine/" + route, "{\"projects\":[\"" + project + "\"]}"))
                        .startsWith("403")
                        .contains("on logs:" + project);
            }
            assertThat(ask(mine, "GET /api/v1/projects/mine/error-correlations?projects=" + project, ""))
                    .startsWith("403");
        }
    }

    @Test
    void logAndProjectListsOmitProjectsTheCallerMayNotRead() {
        Eventually.until(() -> {
            String all = ask(everything, "GET /api/v1/logs", "");
            return all.contains("of secret") && all.contains("of mine");
        });

        assertThat(ask(mine, "GET /api/v1/logs", "")).contains("of mine").doesNotContain("secret");
        assertThat(ask(mine, "GET /api/v1/projects", ""))
                .contains("mine", "\"total\":1")
                .doesNotContain("secret");
    }

    @Test
    void monitoredRequestListOmitsProjectsTheCallerMayNotRead() {
        for (String project : List.of("mine", "secret")) {
            String record = "{\"method\":\"GET\",\"path\":\"/%s\",\"status\":200,\"duration_ms\":1}".formatted(project);
            assertThat(ask(everything, "POST /api/v1/projects/" + project + "/requests", record))
                    .startsWith("200");
        }
        assertThat(ask(mine, "GET /api/v1/monitor/requests", ""))
                .contains("/mine")
                .doesNotContain("secret");
        assertThat(ask(mine, "GET /api/v1/monitor/requests?project=secret", "")).startsWith("403");
    }

    @Test
    void traceOmitsRecordsTheCallerMayNotRead() {
        String all = key("*", "*");
        for (String name : List.of("secret", "mine")) {
            String trace = (name.equals("mine") ? "1" : "2").repeat(32);
            String requests = """
                POST /api/v1/projects/NAME/requests {"method":"GET","path":"/NAME","status":200,"duration_ms":1,"correlation_id":"tx","trace_id":"TRACE"}
                POST /api/v1/projects/NAME/logs {"msg":"of NAME","correlation_id":"tx"}
                PUT /api/v1/streams/NAME {}
                POST /api/v1/streams/NAME/events {"event":"NAME","metadata":{"correlation_id":"tx"}}
                PUT /api/v1/queues/NAME {}
                POST /api/v1/queues/NAME/messages {"payload":"","headers":{"correlation_id":"tx"}}
                POST /api/v1/jobs {"type":"NAME","handler":"worker"}
                POST /api/v1/jobs/NAME/run {"correlation_id":"tx"}
                """;
            requests.replace("NAME", name).replace("TRACE", trace).lines().forEach(line -> {
                int body = line.indexOf('{');
                assertThat(ask(all, line.substring(0, body - 1), line.substring(body)))
                        .startsWith("20");
            });
        }
        String trace = "GET /api/v1/trace/tx?timeout_ms=30000";
        Eventually.until(() -> ask(all, trace, "").contains("\"count\":12"));

        String reader = lab.key(
                Stream.of("logs:mine", "stream:mine", "queue:mine")
                        .map(resource -> PermissionGrant.of(resource, List.of("read")))
                        .toList(),
                0);
        assertThat(ask(reader, trace + "&limit=1", ""))
                .contains("\"count\":4", "\"incomplete\":[]")
                .doesNotContain("secret", "2".repeat(32));
        assertThat(ask(reader, trace + "&project=secret", "")).startsWith("403");
    }

    @Test
    void metricQueriesAndLiveUpdatesOmitProjectsTheCallerMayNotRead() throws IOException {
        for (String project : List.of("secret", "mine")) {
            String record = "[{\"method\":\"GET\",\"path\":\"/of-" + project + "\",\"status\":200,\"duration_ms\":1}]";
            ask(everything, "POST /api/v1/projects/" + project + "/requests", record);
            Eventually.until(() -> ask(everything, "GET /api/v1/monitor/metrics?endpoint=/of-" + project, "")
                    .contains("/of-"));
        }
        for (String route :
                List.of("metrics", "metrics/aggregate", "metrics/status", "metrics/stream", "endpoints", "countries")) {
            String line = "GET /api/v1/monitor/" + route;
            assertThat(ask(mine, line + "?project=secret", "")).contains("read on logs:secret");
            if (!route.endsWith("stream")) {
                assertThat(ask(mine, line + "?project__in=secret", ""))
                        .startsWith("200")
                        .doesNotContain("secret", "\"trafficCount\":1");
            }
        }
        assertThat(ask(mine, "GET /api/v1/logs/stream?project=secret", "")).contains("read on logs:secret");
        try (RawWebSocketClient socket = RawWebSocketClient.open(server, "/ws", "Authorization: Bearer " + mine)) {
            assertThat(socket.ask("monitor.subscribe", "{'endpoint__startswith':'/of-'}"))
                    .contains("'success':true");
            for (int count = 1; count < 4; count++) {
                for (String project : List.of("secret", "mine")) {
                    String record = "[{\"method\":\"GET\",\"path\":\"/of-all\",\"status\":200,\"duration_ms\":1}]";
                    ask(everything, "POST /api/v1/projects/" + project + "/requests", record);
                }
                assertThat(socket.readText()).contains("mine").doesNotContain("secret");
            }
        }
    }

    @Test
    void crossProjectLogTailOmitsUnauthorizedProjects() throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            socket.setSoTimeout(60_000);
            String head =
                    "GET /api/v1/logs/stream?from=first HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + mine;
            socket.getOutputStream().write((head + "\r\n\r\n").getBytes(StandardCharsets.UTF_8));
            BufferedReader lines =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            for (String line = ""; !line.contains("the last line"); line = lines.readLine()) {
                assertThat(line).doesNotContain("secret");
                if (line.contains("a line of mine")) {
                    ask(mine, "POST /api/v1/projects/mine/logs", "the last line");
                }
            }
        }
    }

    @Test
    void creatingAProjectWithoutPermissionReturns403WhetherOrNotItExists() {
        for (String body : List.of("{\"id\":\"secret\"}", "{\"id\":\"absent\"}", "{\"name\":\"secret\"}")) {
            assertThat(ask(mine, "POST /api/v1/projects", body)).as(body).startsWith("403");
        }
        assertThat(ask(key("logs:team-*", "configure"), "POST /api/v1/projects", "{\"name\":\"Team A\"}"))
                .startsWith("201");
    }

    @Test
    void sendingAlertsToAStreamRequiresWriteAndConfigurePermissionOnThatStream() {
        String create = "POST /api/v1/projects/mine/alerts/channels";
        String channel = "{\"id\":\"ops\",\"type\":\"room\",\"room\":\"told\"}";
        Function<String, String> withRoom = actions -> lab.key(
                List.of(
                        PermissionGrant.of("logs:mine", List.of("*")),
                        PermissionGrant.of("stream:told", List.of(actions.split(" ", -1)))),
                0);

        assertThat(ask(withRoom.apply("read"), create, channel)).contains("write on stream:told");
        assertThat(ask(withRoom.apply("write"), create, channel)).contains("configure on stream:told");
        assertThat(ask(withRoom.apply("write configure"), create, channel)).startsWith("201");
        assertThat(ask(mine, "PUT /api/v1/projects/mine/alerts/channels/ops", "{\"room\":\"other\"}"))
                .startsWith("403");
    }

    @Test
    void changingWhereAlertsAreSentRequiresPermissionToReadTheProjectsLogs() {
        Function<String, String> withRooms = action -> lab.key(
                List.of(
                        PermissionGrant.of("logs:routed", List.of(action, "configure")),
                        PermissionGrant.of("stream:routed-*", List.of("*"))),
                0);
        String blind = withRooms.apply("write");
        String reader = withRooms.apply("read");
        ask(everything, "POST /api/v1/projects", "{\"id\":\"routed\"}");
        BiFunction<String, String, String> alerts = (key, line) -> {
            String[] parts = line.replace('\'', '"').split(" ", 3);
            return ask(key, parts[0] + " /api/v1/projects/routed/alerts" + parts[1], parts[2]);
        };
        assertThat(alerts.apply(reader, "POST /channels {'id':'c','type':'room','room':'routed-1'}"))
                .startsWith("201");
        assertThat(alerts.apply(blind, "POST /rules {'id':'quiet','type':'pattern'}"))
                .startsWith("201");
        assertThat(alerts.apply(everything, "POST /rules {'id':'r','type':'pattern','level':'fatal','channels':['c']}"))
                .startsWith("201");

        assertThat(List.of(
                        "POST /channels {'id':'own','type':'room','room':'routed-2'}",
                        "POST /rules {'id':'own','type':'pattern','channels':['c']}",
                        "PUT /rules/quiet {'channels':['c'],'enabled':false}",
                        "PUT /rules/r {'level':'info'}",
                        "PUT /channels/c {'room':'routed-2'}"))
                .allSatisfy(line -> assertThat(alerts.apply(blind, line)).contains("read on logs:routed"));
        assertThat(List.of(
                        "PUT /channels/c {'room':'routed-1','attempts_max':1}",
                        "PUT /rules/r {'level':'fatal','enabled':false}",
                        "PUT /rules/r {'channels':[]}"))
                .allSatisfy(line -> assertThat(alerts.apply(blind, line)).startsWith("200"));
    }

    @Test
    void userWithoutReadPermissionCanEditAnAlertRuleButCannotSeeWhetherItIsFiring() {
        String project = " /api/v1/projects/probed";
        String blind = key("logs:probed", "configure");
        ask(everything, "POST /api/v1/projects", "{\"id\":\"probed\"}");
        String rule = "{'id':'r','type':'rate','threshold':0,'interval_ms':1000,'filters':{'search':'vault'}}";
        assertThat(ask(blind, "POST" + project + "/alerts/rules", rule.replace('\'', '"')))
                .startsWith("201");
        ask(everything, "POST" + project + "/files?wait=true", "ERROR connection refused by vault");
        Eventually.until(
                () -> ask(everything, "GET" + project + "/alerts/rules/r", "").contains("\"firing\":1"));

        assertThat(ask(blind, "PUT" + project + "/alerts/rules/r", "{}")).contains("\"state\":\"ok\"", "\"firing\":0");
        assertThat(ask(everything, "PUT" + project + "/alerts/rules/r", "{}")).contains("\"firing\":1");
    }

    @Test
    void userWithoutReadPermissionCanEditALogPatternButCannotSeeItsText() {
        String project = " /api/v1/projects/edited";
        ask(everything, "POST /api/v1/projects", "{\"id\":\"edited\"}");
        ask(everything, "POST" + project + "/files?wait=true", "ERROR connection refused by vault");
        String pattern = project + "/patterns/"
                + ask(everything, "GET" + project + "/patterns", "").replaceFirst(".*?\"id\":\"([^\"]+).*", "$1");

        assertThat(Map.of(
                        "PATCH" + pattern,
                        "{\"name\":\"a\"}",
                        "PUT" + pattern + "/correction",
                        "{\"severity\":\"low\"}"))
                .allSatisfy((line, body) -> {
                    assertThat(ask(key("logs:edited", "configure"), line, body))
                            .startsWith("20")
                            .doesNotContain("refused");
                    Eventually.until(() -> ask(everything, line, body).contains("refused"));
                });
        // Its own rules would tell a key which words the pattern has.
        assertThat(ask(key("logs:edited", "configure"), "PUT" + pattern + "/correction", "{\"severity\":\"low\"}"))
                .contains("\"category\":\"none\"", "\"severity\":\"low\"", "\"confidence\":0.0,");
    }

    @Test
    void creatingAShareLinkNeedsReadAndConfigurePermission() {
        ask(everything, "POST /api/v1/projects", "{\"id\":\"shown\"}");
        String analysis = ask(everything, "POST /api/v1/projects/shown/analyses", "{\"wait\":true}")
                .replaceFirst(".*?\"id\":\"([^\"]+).*", "$1");
        Eventually.until(() -> ask(everything, "GET /api/v1/projects/shown/analyses/" + analysis, "")
                .contains("\"result\""));
        String create = "POST /api/v1/projects/shown/share";
        String body = "{\"analysis_id\":\"" + analysis + "\"}";

        assertThat(ask(key("logs:shown", "read", "write"), create, body)).startsWith("403");
        assertThat(ask(key("logs:shown", "configure"), create, body)).contains("read on logs:shown");
        assertThat(ask(key("logs:shown", "read", "configure"), create, body)).startsWith("201");
    }

    @Test
    void jsonCommandEndpointRejectsReadingLogsOfAnUnauthorizedProject() {
        for (String project : List.of("\"secret\"", "[\"secret\"]", "null")) {
            String request = "{\"command\":\"logs.list_records\",\"payload\":{\"project\":" + project + "}}";
            assertThat(ask(mine, "POST /api/v1/command", request))
                    .contains(project.startsWith("\"") ? "NO_PERMISSION" : "INVALID_ARGUMENT");
        }
    }

    @Test
    void logSubscriptionRequiresReadOnTheProject() throws IOException {
        try (RawWebSocketClient socket = RawWebSocketClient.open(server, "/ws", "Authorization: Bearer " + mine)) {
            assertThat(socket.ask("logs.subscribe", "{'project':'secret'}")).contains("read on logs:secret");
            assertThat(socket.ask("logs.subscribe", "{'project':'mine'}")).contains("'success':true");
        }
    }

    @Test
    void analyzingAStreamRequiresReadOnThatStream() {
        String rooms = lab.key(
                List.of(PermissionGrant.of("logs:mine", List.of("*")), PermissionGrant.of("stream", List.of("*"))), 0);
        String start = "POST /api/v1/projects/mine/analyses";
        ask(rooms, "PUT /api/v1/streams/orders", "");

        assertThat(ask(rooms, start, "{\"room\":\"orders\",\"wait\":true}")).startsWith("20");
        assertThat(ask(mine, start, "{\"room\":\"orders\"}")).contains("read on stream:orders");
        assertThat(ask(rooms, start, "{\"room\":\"{logs}:records:secret\"}")).startsWith("400");
    }

    @Test
    void clientRestrictedToOneProjectCannotReadLogAnalysesOfAnotherProject() throws IOException {
        String hidden = ask(everything, "POST /api/v1/projects/secret/analyses", "{}")
                .replaceFirst(".*?\"id\":\"([^\"]+).*", "$1");
        assertThat(ask(mine, "POST /api/v1/projects/mine/analyses", "{}")).startsWith("202");

        assertThat(ask(mine, "GET /api/v1/analyses/" + hidden + "/metrics", "")).contains("read on logs:secret");
        assertThat(ask(mine, "GET /api/v1/analyses/stream?analysis_id=" + hidden, ""))
                .startsWith("403");
        try (RawWebSocketClient socket =
                RawWebSocketClient.open(server, "/ws/analysis", "Authorization: Bearer " + mine)) {
            String later = ask(mine, "POST /api/v1/projects/mine/analyses", "{\"refresh\":true}")
                    .replaceFirst(".*?\"id\":\"([^\"]+).*", "$1");
            for (String next = socket.readText(); !next.contains(later); next = socket.readText()) {
                assertThat(next).doesNotContain("secret");
            }
        }
    }

    @Test
    void lokiTailRequiresReadPermissionOnTheProjectNamedInTheTenantHeader() throws IOException {
        String path = "/loki/api/v1/tail?query=%7Bsource%3D%22http%22%7D";
        try (RawWebSocketClient socket =
                RawWebSocketClient.open(server, path, "Authorization: Bearer " + mine, "X-Scope-OrgID: secret")) {
            assertThat(new String(socket.read().payload(), StandardCharsets.UTF_8))
                    .contains("read on logs:secret");
        }
    }

    @Test
    void logGrantsAndStreamGrantsDoNotImplyEachOther() {
        assertThat(ask(everything, "GET /api/v1/streams/%7Blogs%7D:records:mine/events", ""))
                .startsWith("403");
        assertThat(ask(key("stream", "*"), "GET /api/v1/projects/mine", "")).startsWith("403");
    }
}
