package io.synap.server.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.server.control.account.AccountFixture;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.transport.http.openapi.OpenApiExampleClient.Response;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Every command is allowed or refused as the permissions of its client say, whatever the transport. */
class PermissionMatrixTest {
    private static final AccountFixture lab = AccountFixture.withAdministrator();
    private static String right = "";
    private static String other = "";
    private static String expired = "";
    private static HttpServerFixture server;
    private static RawHttpConnection connection;

    @BeforeAll
    static void start() throws IOException {
        right = lab.key(AccountFixture.granted("*"), 0);
        other = lab.key(AccountFixture.granted("other*"), 0);
        expired = lab.key(AccountFixture.granted("*"), 1);
        lab.clock.advance(Duration.ofSeconds(1));
        server = new HttpServerFixture(new AccessControl(lab.accounts, List.of()));
        connection = new RawHttpConnection("127.0.0.1:" + server.port());
    }

    @AfterAll
    static void stop() throws IOException {
        connection.close();
        server.close();
        lab.close();
    }

    private static String code(String key, CommandSamples.Call call) {
        return answer(key, call).path("code").asText("");
    }

    private static JsonNode result(String key, String line) {
        return answer(key, CommandSamples.Call.of(line)).path("payload");
    }

    private static JsonNode answer(String key, CommandSamples.Call call) {
        String body = "{\"command\":\"" + call.command() + "\",\"payload\":" + call.payload() + "}";
        return BoundedJsonParser.read(
                send(key, "POST /api/v1/command", body).body().text().getBytes(UTF_8));
    }

    /** Sends a request on a raw connection, which costs less CPU time than the JDK's client. An empty key is omitted. */
    private static Response send(String key, String line, String json) {
        String address = "127.0.0.1:" + server.port();
        try {
            if (!connection.leadsTo(address)) {
                connection.close();
                connection = new RawHttpConnection(address);
            }
            return connection.send(
                    line + " HTTP/1.1\r\nHost: " + address + (key.isEmpty() ? "" : "\r\nAuthorization: Bearer " + key)
                            + (json.isEmpty() ? "" : "\r\nContent-Type: application/json") + "\r\nContent-Length: "
                            + json.getBytes(UTF_8).length + "\r\n\r\n" + json);
        } catch (IOException e) {
            throw new UncheckedIOException(line, e);
        }
    }

    private static boolean isRefusal(String code) {
        return List.of("NO_PERMISSION", "UNAUTHENTICATED", "WRONG_CREDENTIALS").contains(code);
    }

    /** Returns whether the command acts on the caller's own user account, so that an API key cannot execute it. */
    private static boolean isOfUsers(CommandSpec spec) {
        return spec.name().startsWith("auth.") || spec.name().startsWith("apikey.");
    }

    @Test
    void everyCommandEnforcesAuthenticationAndGrants() {
        List<String> wrong = new ArrayList<>();
        for (String line : CommandSamples.lines()) {
            CommandSamples.Call call = CommandSamples.Call.of(line);
            CommandSpec spec = CommandCatalogue.find(call.command());
            if (spec == null || spec.has(RedisCommandFlag.NO_AUTH)) {
                continue;
            }
            String without = code("", call);
            String unknown = code("unknown", call);
            String late = code(expired, call);
            String foreign = code(other, call);
            String allowed = code(right, call);
            // Some need a connection that stays open, and some lines have invalid arguments on purpose.
            boolean named = !spec.resourceArguments().isEmpty()
                    && !List.of("INVALID_ARGUMENT", "NOT_SUPPORTED").contains(foreign);
            if (!without.equals("UNAUTHENTICATED")
                    || !unknown.equals("WRONG_CREDENTIALS")
                    || !late.equals("WRONG_CREDENTIALS")
                    || (named && !foreign.equals("NO_PERMISSION"))
                    || (isRefusal(allowed) && !spec.permission().text().equals("admin") && !isOfUsers(spec))) {
                wrong.add(line + ": " + List.of(without, unknown, late, foreign, allowed));
            }
        }
        assertThat(wrong).isEmpty();
    }

    @Test
    void permissionOnAStreamAloneDoesNotAllowManagingItsKafkaStyleConsumerGroups() throws IOException {
        result(right, "stream.create {'room':'other8'}");
        result(right, "group.create {'group_id':'secret8','room':'other8'}");

        for (String request : List.of("GET ", "DELETE ", "PUT ")) {
            String answer = HttpServerFixture.text(server.send(
                    request + "/api/v1/streams/other8/groups/secret8",
                    request.equals("PUT ") ? "{\"type\":\"exclusive\"}" : "",
                    "content-type",
                    "application/json",
                    "authorization",
                    "Bearer " + other));
            assertThat(answer).as(request).contains("NO_PERMISSION", "stream:secret8");
        }
    }

    @Test
    void permissionsAreCheckedForEachCommandInsideATransactionOrWrapperCommand() {
        String own = "{'command':'kv.set','payload':{'key':'other12','value':'x'}}";
        for (String line : List.of(
                "redis.call {'args':['LPUSH','secret12','x']}",
                "redis.call {'args':['FLUSHALL']}",
                "redis.call_ro {'args':['SUNION','other12','secret12']}",
                "transaction.run {'commands':[" + own + "],'watch':{'secret12':0}}",
                "transaction.run {'commands':[" + own + ",{'command':'hash.len','payload':{'key':'secret12'}}]}",
                "transaction.run {'commands':[" + own + ",{'command':'kv.mset','payload':{'pairs':[['secret12',1]]}}]}",
                "transaction.run {'commands':[" + own
                        + ",{'command':'redis.call','payload':{'args':['GET','secret12']}}]}")) {
            assertThat(code(other, CommandSamples.Call.of(line))).as(line).isEqualTo("NO_PERMISSION");
        }
        assertThat(result(other, "kv.exists {'key':'other12'}").path("exists").asBoolean())
                .isFalse();
        assertThat(code(other, CommandSamples.Call.of("transaction.multi {'client_id':'c12'}")))
                .isEmpty();
        assertThat(code(right, CommandSamples.Call.of("transaction.discard {'client_id':'c12'}")))
                .isEqualTo("INVALID_ARGUMENT");
        assertThat(code(other, CommandSamples.Call.of("transaction.discard {'client_id':'c12'}")))
                .isEmpty();
    }

    @Test
    void setWithGetOptionRequiresReadPermission() {
        String writer = lab.key(List.of(PermissionGrant.of("kv", List.of("write"))), 0);
        result(right, "kv.set {'key':'secret13','value':'hidden'}");

        assertThat(List.of(
                        sendAs(writer, "PUT /api/v1/kv/secret13?raw=true&get=true", "x"),
                        sendAs(writer, "PUT /api/v1/kv/secret13", "{'value':'x','get':true}"),
                        sendAs(writer, "POST /kv/set", "{'key':'secret13','value':'x','get':true}")))
                .allSatisfy(answer -> assertThat(answer).contains("read on kv:secret13"));
        assertThat(sendAs(right, "PUT /api/v1/kv/secret13?raw=true&get=true", "x"))
                .contains("hidden");
        assertThat(sendAs(writer, "PUT /api/v1/kv/secret13", "{'value':'y'}"))
                .contains("version")
                .doesNotContain("old_value");
    }

    private static String sendAs(String key, String line, String body) {
        return HttpServerFixture.text(server.send(
                line, body.replace('\'', '"'), "content-type", "application/json", "authorization", "Bearer " + key));
    }

    @Test
    void adminPermissionCannotBeScopedToANamePattern() {
        String create = "auth.token {'username':'visitor','permissions':[{'resource':'admin:mine*','actions':['*']}]}";

        assertThat(answer(right, CommandSamples.Call.of(create)).path("error").asText())
                .contains("takes no pattern");
        // An application can still sign a token with such a grant.
        String signed = lab.key(List.of(PermissionGrant.of("admin:mine*", List.of("*"))), 0);
        assertThat(code(signed, CommandSamples.Call.of("user.list {}"))).isEqualTo("NO_PERMISSION");
        assertThat(CommandCatalogue.ALL)
                .filteredOn(spec -> AccessControl.isPermitted(spec, lab.bearer(signed, "127.0.0.1")))
                .allMatch(spec -> spec.isForEveryone() || spec.has(RedisCommandFlag.NO_AUTH));
    }

    @Test
    void listingsOmitResourcesWithoutReadPermission() throws IOException {
        for (String line : List.of(
                "kv.set {'key':'other1','value':'x'}",
                "kv.set {'key':'secret1','value':'x'}",
                "queue.create {'queue':'other2'}",
                "queue.create {'queue':'secret2'}",
                "stream.create {'room':'other3'}",
                "stream.create {'room':'secret3'}",
                "topic.create {'topic':'other4'}",
                "topic.create {'topic':'secret4'}",
                "group.create {'group_id':'other5','topic':'other4'}",
                "group.create {'group_id':'secret5','topic':'secret4'}")) {
            assertThat(code(right, CommandSamples.Call.of(line))).as(line).isEmpty();
        }
        for (String line : List.of(
                "kv.scan {}",
                "kv.keys {}",
                "queue.list {}",
                "stream.list {}",
                "stream.rooms {}",
                "topic.list {}",
                "group.list {}")) {
            CommandSamples.Call call = CommandSamples.Call.of(line);
            String body = "{\"command\":\"" + call.command() + "\",\"payload\":" + call.payload() + "}";
            String answer = HttpServerFixture.text(server.send(
                    "POST /api/v1/command",
                    body,
                    "content-type",
                    "application/json",
                    "authorization",
                    "Bearer " + other));
            assertThat(answer).as(line).contains("\"success\":true").doesNotContain("secret");
        }
        for (String path : List.of("kv", "queues", "streams", "topics", "consumer-groups")) {
            String answer =
                    HttpServerFixture.text(server.send("GET /api/v1/" + path, "", "authorization", "Bearer " + other));
            assertThat(answer).as(path).contains("\"metadata\"").doesNotContain("secret");
        }
        for (String path : List.of("queues", "topics", "consumer-groups")) {
            // The cursor of a page must not be the next name, which is hidden.
            String after = Base64.getUrlEncoder().encodeToString("secret".getBytes(StandardCharsets.UTF_8));
            String answer = HttpServerFixture.text(server.send(
                    "GET /api/v1/" + path + "?limit=1&cursor=" + after, "", "authorization", "Bearer " + other));
            assertThat(answer).as(path).contains("\"cursor\":null");
        }
    }

    @Test
    void onlyItsCreatorOrAnAdminCanChangeAPubSubSubscription() {
        CommandSamples.Call register =
                CommandSamples.Call.of("pubsub.subscribe {'topics':['other10'],'subscriber_id':'s10'}");
        CommandSamples.Call remove = CommandSamples.Call.of("pubsub.unsubscribe {'subscriber_id':'s10'}");
        assertThat(code(other, register)).isEmpty();
        assertThat(code(right, register)).isEqualTo("NO_PERMISSION");
        assertThat(code(right, remove)).isEqualTo("NO_PERMISSION");
        String administrator = lab.key(List.of(PermissionGrant.of("*", List.of("*"))), 0);
        for (String allowed : List.of(other, administrator)) {
            assertThat(answer(allowed, remove)
                            .path("payload")
                            .path("unsubscribed")
                            .asInt())
                    .isEqualTo(1);
            assertThat(code(other, register)).isEmpty();
        }
    }

    @Test
    void joiningOrListingAConsumerGroupRequiresReadPermissionOnItsStream() {
        for (String line : List.of(
                "stream.create {'room':'other9'}",
                "stream.create {'room':'secret9'}",
                "group.create {'group_id':'other9a','room':'other9'}",
                "group.create {'group_id':'other9b','room':'secret9'}")) {
            assertThat(code(right, CommandSamples.Call.of(line))).as(line).isEmpty();
        }
        assertThat(code(other, CommandSamples.Call.of("group.join {'group_id':'other9a'}")))
                .isEmpty();
        assertThat(answer(other, CommandSamples.Call.of("group.join {'group_id':'other9b'}"))
                        .path("error")
                        .asText())
                .isEqualTo("missing permission: read on stream:secret9");
        assertThat(result(other, "group.list {}").toString())
                .contains("other9a")
                .doesNotContain("other9b");
    }

    @Test
    void searchForRelatedEventsOmitsStreamsTheCallerMayNotRead() {
        String first = "{'room':'other6','event':'order','data':1,'correlation_id':'c6'}";
        assertThat(code(right, CommandSamples.Call.of("stream.create {'room':'other6'}")))
                .isEmpty();
        assertThat(code(right, CommandSamples.Call.of("stream.create {'room':'secret6'}")))
                .isEmpty();
        JsonNode event = result(right, "stream.publish " + first);
        String cause = event.path("id").asText();
        for (String room : List.of("other6", "secret6")) {
            JsonNode effect = result(
                    right,
                    "stream.publish {'room':'" + room
                            + "','event':'mail','data':2,'correlation_id':'c6','causation_id':'" + cause + "'}");
            assertThat(effect.path("id").asText()).startsWith(room);
        }
        String correlated = "stream.correlated {'correlation_id':'c6'}";
        String descendants = "stream.descendants {'id':'" + cause + "'}";
        assertThat(result(right, correlated).path("data")).hasSize(3);
        assertThat(result(right, descendants).path("data")).hasSize(2);
        assertThat(result(other, correlated).path("data")).hasSize(2);
        assertThat(result(other, descendants).path("data")).hasSize(1);
        assertThat(result(other, correlated).toString() + result(other, descendants))
                .doesNotContain("secret");
        assertThat(code(other, CommandSamples.Call.of("stream.descendants {'id':'secret6:1:0'}")))
                .isEqualTo("NO_PERMISSION");
    }

    @Test
    void notifyingAUserOfADeadLetterRedriveRequiresWritePermissionOnTheUsersStream() {
        assertThat(code(right, CommandSamples.Call.of("queue.create {'queue':'other7'}")))
                .isEmpty();
        assertThat(code(other, CommandSamples.Call.of("queue.redrive {'queue':'other7'}")))
                .isEmpty();
        CommandSamples.Call toAnother = CommandSamples.Call.of("queue.redrive {'queue':'other7','user_id':'root'}");
        assertThat(answer(other, toAnother).path("error").asText())
                .isEqualTo("missing permission: write on stream:user_root");
        assertThat(code(right, toAnother)).isEmpty();
    }

    private static String tokenOfVisitor(String issuer, String names) {
        String address = "127.0.0.1";
        return lab.accounts.issueScopedToken(
                lab.bearer(issuer, address), address, "visitor", AccountFixture.granted(names), 60);
    }

    @Test
    void tokenIssuedForAnotherUsernameHasNoMorePermissionsThanItsIssuer() throws IOException {
        String reader = lab.key(List.of(PermissionGrant.of("stream", List.of("read"))), 0);
        String join = "{\"command\":\"presence.join\",\"payload\":{\"room\":\"hall\",\"member\":\"visitor\"}}";
        for (String issuer : List.of(reader, right)) {
            String login = "Authorization: Bearer " + tokenOfVisitor(issuer, "hall");
            try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws", login)) {
                client.text(join);
                assertThat(new String(client.read().payload(), StandardCharsets.UTF_8))
                        .contains(issuer.equals(reader) ? "write on stream:hall" : "\"success\":true");
            }
        }

        result(right, "queue.create {'queue':'other11'}");
        CommandSamples.Call redrive = CommandSamples.Call.of("queue.redrive {'queue':'other11','user_id':'visitor'}");
        assertThat(answer(tokenOfVisitor(other, "other11"), redrive)
                        .path("error")
                        .asText())
                .isEqualTo("missing permission: write on stream:user_visitor");
        assertThat(code(tokenOfVisitor(right, "other11"), redrive)).isEmpty();
    }

    @Test
    void subscriptionThatAutoCreatesItsStreamRequiresConfigurePermission() throws IOException {
        String reader = lab.key(List.of(PermissionGrant.of("stream", List.of("read"))), 0);
        try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws", "Authorization: Bearer " + reader)) {
            client.text("{\"command\":\"stream.subscribe\",\"payload\":{\"room\":\"made\",\"create\":true}}");
            assertThat(new String(client.read().payload(), StandardCharsets.UTF_8))
                    .contains("NO_PERMISSION", "configure on stream:made");
        }
        assertThat(code(right, CommandSamples.Call.of("stream.info {'room':'made'}")))
                .isEqualTo("ROOM_NOT_FOUND");
    }

    @Test
    void everyRouteEnforcesAuthenticationAndGrants() {
        List<String> wrong = new ArrayList<>();
        for (HttpRoute route : TestRoutes.all()) {
            CommandSpec spec = CommandCatalogue.get(route.command());
            if (spec.has(RedisCommandFlag.NO_AUTH)) {
                continue;
            }
            String line = route.method() + " " + route.template().replaceAll("\\{\\w+}", "mine");
            int without = status(line, route, "");
            int unknown = status(line, route, "unknown");
            int late = status(line, route, expired);
            int foreign = status(line, route, other);
            boolean named =
                    route.template().contains("{") && !spec.resourceArguments().isEmpty();
            // Invalid arguments are refused too, some before and some after the name is read.
            boolean refused = foreign == 403 || foreign == 400;
            if (without != 401 || unknown != 401 || late != 401 || (named && !refused)) {
                wrong.add(line + " " + spec + ": " + List.of(without, unknown, late, foreign));
            }
        }
        assertThat(wrong).isEmpty();
    }

    private static int status(String line, HttpRoute route, String key) {
        return send(key, line, route.body() == CommandRoute.Body.NONE ? "" : "{}")
                .status();
    }

    /** The samples must cover every named command, so that none goes untested. */
    @Test
    void everyCommandHasASampleRequestForThePermissionTests() {
        TreeSet<String> missing = new TreeSet<>(TestRoutes.commands().names());
        CommandSamples.lines().forEach(line -> missing.remove(line.substring(0, line.indexOf(' '))));
        missing.removeIf(
                name -> name.matches(".*(subscri|watch|connection|subscription).*") || CommandSamples.isApart(name));
        assertThat(missing).isEmpty();
    }
}
