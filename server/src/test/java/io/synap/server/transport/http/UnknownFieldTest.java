package io.synap.server.transport.http;

import static io.synap.server.transport.http.UnknownFieldVariants.UNKNOWN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.FieldSchema;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.dispatch.CommandEnvelope;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.transport.mcp.McpClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Sends an unknown field to every command, route and MCP tool, at every level of nesting. Each request must be refused
 * with the name of that field, and must not change the data. The requests are the samples of the commands, so most
 * would succeed without that field.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class UnknownFieldTest {
    private static final Pattern NAMES_THE_FIELD =
            Pattern.compile("unknown (field|query parameter) '[^']*" + UNKNOWN + "'");

    /** The paths of other products' protocols, and of links that a mail program may extend. */
    private static final String TOLERANT_PATHS =
            ".*/(loki/.*|v1/logs|v1/traces|gelf|_bulk|_cat/health|_cluster/health|elasticsearch.*)|/shared/.*";

    private static final String USER_DATA =
            "args body data element elements field fields from_member headers info lines"
                    + " member member1 member2 pairs payload pivot result value values version";

    /** Numbers or strings, alone or in a list. */
    private static final String SCALARS =
            "by_box by_radius center_lat center_lon from from_lonlat hashes increment lat lon"
                    + " max min radius request_id score scores to weights";

    private static final String CHECKED_BY_HANDLERS = "members query rules";

    /** A background task can write during a request, but not during each of these attempts. */
    private static final int ATTEMPTS_MAX = 20;

    private final List<String> wrong = new ArrayList<>();
    private final TestHttpClient http = new TestHttpClient();
    private LogServerFixture server;
    private RawHttpConnection connection;
    private List<CommandSamples.Call> samples;
    private String project;

    @BeforeAll
    void start() throws IOException {
        server = LogServerFixture.start();
        connection = new RawHttpConnection(address());
        samples = Stream.concat(CommandSamples.lines().stream(), LogCommandSamples.prepare(server).stream())
                .map(CommandSamples.Call::of)
                .toList();
        project = sampleOf("logs.get_project").path("project").asText();
        for (String name : List.of(
                "kv.set",
                "queue.create",
                "queue.publish",
                "stream.create",
                "topic.create",
                "logs.create_channel",
                "logs.knowledge.create")) {
            assertThat(envelope(name, sampleOf(name))).startsWith("{\"success\":true");
        }
    }

    @AfterEach
    void nothingWasWrong() {
        String all = String.join("\n", wrong);
        wrong.clear();
        assertThat(all).isEmpty();
    }

    @AfterAll
    void stop() throws IOException {
        connection.close();
        http.close();
        server.close();
    }

    @Test
    void everyCommandRefusesAnUnknownFieldOnEveryTransport() throws Exception {
        try (JsonWebSocketClient socket = new JsonWebSocketClient(http, server.port(), "/ws", null);
                SynapClient protobuf = server.server().client()) {
            for (CommandSpec command : namedCommands()) {
                String name = command.name();
                for (JsonNode payload : variants(command)) {
                    String line = name + " " + payload;
                    expectRefusal("envelope " + line, () -> envelope(name, payload));
                    expectRefusal(
                            "WebSocket " + line,
                            () -> socket.ask(name, payload.toString()).toString());
                    expectRefusal("protobuf " + line, () -> call(protobuf, name, payload));
                    expectRefusal("embedded " + line, () -> call(server.client(), name, payload));
                }
            }
        }
    }

    @Test
    void unknownFieldInOneCommandRefusesTheWholeTransaction() throws Exception {
        for (CommandSpec command : namedCommands()) {
            for (JsonNode payload : variants(command)) {
                ObjectNode run = JsonNodeFactory.instance.objectNode();
                run.putArray("commands")
                        .add(request("kv.set", sampleOf("kv.set")))
                        .add(request(command.name(), payload));
                expectRefusal(
                        run.toString(),
                        Pattern.compile(NAMES_THE_FIELD + "|NOT_SUPPORTED"),
                        () -> envelope("transaction.run", run));
            }
        }
    }

    @Test
    void everyRouteRefusesAnUnknownQueryParameterAndBodyField() throws Exception {
        for (HttpRoute route : TestRoutes.all()) {
            if (route.query().accepts(UNKNOWN)) {
                assertThat(route.template()).matches(TOLERANT_PATHS);
                continue;
            }
            JsonNode sample = sampleOf(route.command());
            String target = route.method() + " " + path(route.template(), sample);
            ObjectNode body =
                    sample.<ObjectNode>deepCopy().retain(route.request().names());
            expectRefusal(
                    target + "?", () -> send(target + "?" + UNKNOWN + "=1", body.isEmpty() ? "" : body.toString()));
            boolean readsFields = route.body() == CommandRoute.Body.NONE
                    ? route.declared().method().equals("DELETE")
                    : !route.body().isOpaque();
            if (readsFields) {
                for (JsonNode variant :
                        UnknownFieldVariants.of(body, route.request()).toList()) {
                    expectRefusal(target + " " + variant, () -> send(target, variant.toString()));
                }
            }
        }
    }

    /** A schema with filters accepts every name of the form {@code field__operator}, so the handler must check it. */
    @Test
    void everyListRefusesAFilterOnAnUnknownField() throws Exception {
        for (CommandSpec command : namedCommands()) {
            if (command.argumentSchema().acceptsFilters() && !command.name().endsWith(".subscribe")) {
                ObjectNode payload =
                        sampleOf(command.name()).<ObjectNode>deepCopy().put(UNKNOWN + "__eq", 1);
                expectRefusal(
                        command.name() + " " + payload,
                        Pattern.compile(UNKNOWN + ".*INVALID_ARGUMENT"),
                        () -> envelope(command.name(), payload));
            }
        }
    }

    @Test
    void everySubscriptionPathRefusesAnUnknownQueryParameter() throws Exception {
        for (SubscriptionRoute route : TestRoutes.livePaths()) {
            if (route.query().accepts(UNKNOWN)) {
                assertThat(route.template()).matches(TOLERANT_PATHS);
                continue;
            }
            String target = path(route.template(), sampleOf("logs.get_project")) + "?" + UNKNOWN + "=1";
            if (route.transport() == SubscriptionRoute.Transport.SERVER_SENT_EVENTS) {
                expectRefusal(
                        target,
                        () -> server.get(target, "Accept", "text/event-stream").text());
            } else {
                expectRefusal(target, () -> {
                    try (JsonWebSocketClient socket = new JsonWebSocketClient(http, server.port(), target, null)) {
                        return socket.next() + socket.closeReason();
                    }
                });
            }
        }
    }

    @Test
    void webSocketHandshakeRefusesAnUnknownQueryParameter() throws IOException {
        String handshake = "GET /ws?leader_los=reply HTTP/1.1\r\nHost: " + address()
                + "\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13"
                + "\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
        try (RawHttpConnection upgrade = new RawHttpConnection(address())) {
            assertThat(upgrade.send(handshake).body().text()).contains("'leader_los'; nearest is 'leader_lost'");
        }
    }

    @Test
    void everyMcpToolRefusesAnUnknownArgument() throws Exception {
        McpClient client = McpClient.at(server.port());
        assertThat(client.toolNames()).isNotEmpty();
        for (String tool : client.toolNames()) {
            expectRefusal(tool, () -> client.error(tool, UNKNOWN, 1));
        }
    }

    /** The generated requests do not reach into these fields, so a further one needs a decision. */
    @Test
    void untypedFieldsHoldUserDataOrScalarsOrAreCheckedByTheirHandlers() {
        Stream<FieldSchema> schemas = Stream.concat(
                namedCommands().stream().map(CommandEnvelope::payloadSchema),
                TestRoutes.all().stream().map(HttpRoute::request));

        assertThat(schemas.flatMap(UnknownFieldVariants::untypedFields)
                        .distinct()
                        .sorted())
                .containsExactlyElementsOf(Stream.of(USER_DATA, SCALARS, CHECKED_BY_HANDLERS)
                        .flatMap(names -> Stream.of(names.split(" ", -1)))
                        .sorted()
                        .toList());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        sortedset.zadd      | {'key':'z','members':[{'member':'a','score':1},{'member':'b','score':2,'surplus':1}]}
        logs.create_search  | {'project':'$P','id':'u','query':{'q':'one','surplus':1}}
        logs.set_rules      | {'project':'$P','rules':[{'id':'disk','category':'external','any':'disk','surplus':1}]}
        """)
    void handlerRefusesAnUnknownFieldInAnUntypedArgument(String command, String payload) throws Exception {
        JsonNode parsed = CommandSamples.Call.of(command + " " + payload.replace("$P", project))
                .payload();

        expectRefusal(command, Pattern.compile(UNKNOWN + ".*INVALID_ARGUMENT"), () -> envelope(command, parsed));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        [{$,'surplus':1}]
        [{$,'geo':{'country':'DE','surplus':1}}]
        [{$,'capture':{'surplus':1}}]
        {'requests':[{$}],'surplus':1}
        """)
    void requestRecordWithAnUnknownFieldIsRejected(String batch) throws Exception {
        String body = batch.replace("$", "'method':'GET','path':'/','status':200,'duration_ms':1")
                .replace('\'', '"');

        expectRefusal(body, () -> send("POST /api/v1/projects/" + project + "/requests", body));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        kv.set         | {'key':'k','value':'v','tll':5}                                 | unknown field 'tll'; nearest is 'ttl'; known are [
        queue.mpublish | {'queue':'q','messages':[{'payload':1},{'payload':2,'delay':5}]} | unknown field 'messages[1].delay'; nearest is 'delay_ms'
        topic.publish  | {'topic':'t','key':'k','events':[{'data':1}]}                   | field 'key' belongs in each item of 'events'
        kv.incr        | {'key':'n','amount':1,'delta':2}                                | 'amount' and 'delta' exclude each other
        kv.msetnx      | {'pairs':{'b':1},'key':'c','value':2}                           | 'pairs' and 'key' exclude each other
        queue.create   | {'queue':'r','config':{'max_depth':1},'max_deliveries':2}       | 'config' and 'max_deliveries' exclude each other
        queue.ack      | {'queue':'q','receipt':'1-1','receipts':['2-1']}                | 'receipt' and 'receipts' exclude each other
        queue.publish  | {'queue':'q','payload':1,'type':'jsn'}                          | 'type' must be auto or json
        pubsub.publish | {'topic':'c','payload':1,'data':2}                              | 'payload' and 'data' exclude each other
        pubsub.publish | {'topic':'c','payload':1,'client_id':'c'}                       | unknown field 'client_id'
        kv.set         | {'key':'k','value':'v','client_id':'forgotten'}                 | this client_id has no transaction
        topic.create   | {'topic':'u','retention_policy':{'type':'Time','max_bytes':1}}  | has no field 'max_bytes'
        role.set       | {'name':'r','permissions':[{'resource':'kv:*','action':'read','actions':['all']}]} | 'action' and 'actions' exclude each other
        """)
    void commandIsRefusedIfOneOfItsFieldsWouldHaveNoEffect(String command, String payload, String error)
            throws Exception {
        JsonNode parsed = CommandSamples.Call.of(command + " " + payload).payload();

        expectRefusal(command + " " + payload, Pattern.compile(Pattern.quote(error)), () -> envelope(command, parsed));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        POST /api/v1/queues/q/messages            | {'delay_ms':5,'messages':[{'payload':1}]}      | field 'delay_ms' belongs in each item of 'messages'
        POST /api/v1/queues/q/messages?delay_ms=5 | {'messages':[{'payload':1}]}                   | field 'delay_ms' belongs in each item of 'messages'
        POST /api/v1/streams/s/events             | {'key':'k','events':[{'data':1}]}              | field 'key' belongs in each item of 'events'
        POST /kv/set                              | {'key':'k','value':'v','client_id':'c'}        | unknown field 'client_id'
        DELETE /api/v1/kv/a                       | {'if_version':99}                              | unknown field 'if_version'
        POST /api/v1/command                      | {'command':'kv.flushall','durabilty':'fsync'}  | 'durabilty'; nearest is 'durability'
        """)
    void requestIsRefusedIfOneOfItsFieldsWouldHaveNoEffect(String target, String body, String error) throws Exception {
        expectRefusal(target, Pattern.compile(Pattern.quote(error)), () -> send(target, body.replace('\'', '"')));
    }

    /** The SDKs send these fields, which change nothing here. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        sortedset.zrange     | {'key':'z','start':0,'stop':-1,'withscores':true}
        geospatial.georadius | {'key':'g','center_lat':0,'center_lon':0,'radius':1,'unit':'km','with_dist':true,'with_coord':false}
        script.eval          | {'script':'return 1','timeout_ms':100}
        stream.get_or_create | {'room':'s','max_events':10}
        stream.consume       | {'room':'s','subscriber_id':'me'}
        pubsub.publish       | {'topic':'c','payload':1,'priority':5,'headers':{'a':'b'}}
        pubsub.stats         | {'topic':'c'}
        kv.get               | {'key':'a','client_id':'c'}
        """)
    void fieldsOfTheCompatibleApiAreAccepted(String command, String payload) throws IOException {
        assertThat(envelope(
                        command, CommandSamples.Call.of(command + " " + payload).payload()))
                .startsWith("{\"success\":true");
    }

    private static List<CommandSpec> namedCommands() {
        CommandRegistry registry = TestRoutes.commands();
        return CommandCatalogue.ALL.stream()
                .filter(command -> registry.find(command.name()) != null && command.isCallableByName())
                .toList();
    }

    /** The payload of the command's first sample; empty if it has none. */
    private JsonNode sampleOf(String command) {
        return samples.stream()
                .filter(call -> call.command().equals(command))
                .map(CommandSamples.Call::payload)
                .findFirst()
                .orElseGet(JsonNodeFactory.instance::objectNode);
    }

    private List<JsonNode> variants(CommandSpec command) {
        return UnknownFieldVariants.of(sampleOf(command.name()), CommandEnvelope.payloadSchema(command))
                .toList();
    }

    private static String path(String template, JsonNode sample) {
        return Pattern.compile("\\{(\\w+)}").matcher(template).replaceAll(variable -> {
            String value = sample.path(variable.group(1)).asText();
            return value.matches("[\\w-]+") ? value : "1";
        });
    }

    private void expectRefusal(String what, Callable<String> request) throws Exception {
        expectRefusal(what, NAMES_THE_FIELD, request);
    }

    private void expectRefusal(String what, Pattern error, Callable<String> request) throws Exception {
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            long before = operationCount();
            String response = request.call();
            if (!error.matcher(response).find()) {
                wrong.add(what + " -> " + response.substring(0, Math.min(300, response.length())));
                return;
            }
            if (operationCount() == before) {
                return;
            }
        }
        wrong.add(what + " has changed the data");
    }

    private long operationCount() {
        return IntStream.range(0, HashSlots.SHARDS)
                .mapToObj(server.node().engine()::shard)
                .mapToLong(shard -> {
                    shard.lock();
                    try {
                        return shard.sequence();
                    } finally {
                        shard.unlock();
                    }
                })
                .sum();
    }

    private static ObjectNode request(String command, JsonNode payload) {
        return JsonNodeFactory.instance.objectNode().put("command", command).set("payload", payload);
    }

    private String envelope(String command, JsonNode payload) throws IOException {
        return send("POST /api/v1/command", request(command, payload).toString());
    }

    /** Sends a request on a raw connection, which costs less CPU time than the JDK's client. */
    private String send(String target, String json) throws IOException {
        if (!connection.leadsTo(address())) {
            connection.close();
            connection = new RawHttpConnection(address());
        }
        return connection
                .send(target + " HTTP/1.1\r\nHost: " + address()
                        + "\r\nContent-Type: application/json\r\nContent-Length: " + json.getBytes(UTF_8).length
                        + "\r\n\r\n" + json)
                .body()
                .text();
    }

    private static String call(SynapClient client, String command, JsonNode payload) {
        Arguments arguments = Arguments.none();
        payload.forEachEntry((name, value) -> arguments.json(name, value.toString()));
        return client.command(command, arguments)
                .handle((result, failure) -> String.valueOf(failure == null ? result : failure))
                .toCompletableFuture()
                .join();
    }

    private String address() {
        return "127.0.0.1:" + server.port();
    }
}
