package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.Eventually;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the named log analysis commands on each transport. */
@Timeout(120)
class LogAnalysisHandlersTest {
    private final LogServerFixture server = LogServerFixture.shared();

    private interface Speaker {
        JsonNode ask(String command, JsonNode payload) throws IOException;
    }

    @Test
    void everyLogAnalysisCommandHasASampleRequestInThisTest() {
        assertThat(LogCommandSamples.SCRIPT.stream().map(line -> line.substring(0, line.indexOf(' '))))
                .containsAll(TestRoutes.commands().names().stream()
                        .filter(name -> CommandSamples.isApart(name) && !name.contains("subscri"))
                        .toList());
    }

    @Test
    void logCommandsWorkThroughTheHttpCommandEndpoint() throws IOException {
        run((command, payload) -> payloadOf(
                server.post("/api/v1/command", envelope(command, payload)).json()));
    }

    @Test
    void logAnalysisCommandsSucceedOverTheProtobufWebSocketProtocol() throws IOException {
        try (SynapClient client = SynapClient.connect("127.0.0.1:" + server.port())) {
            run((command, payload) -> ask(client, command, payload));
        }
    }

    @Test
    void logCommandsWorkThroughTheEmbeddedClient() throws IOException {
        run((command, payload) -> ask(server.client(), command, payload));
    }

    private void run(Speaker speaker) throws IOException {
        List<String> wrong = new ArrayList<>();
        for (String line : LogCommandSamples.prepare(server)) {
            CommandSamples.Call call = CommandSamples.Call.of(line);
            CommandSpec spec = CommandCatalogue.get(call.command());
            JsonNode result = speaker.ask(call.command(), call.payload());
            assertThat(result.isObject()).as(line).isTrue();
            wrong.addAll(CommandContractChecker.differences(spec, call.payload(), result));
        }
        assertThat(wrong).isEmpty();
    }

    private static String envelope(String command, JsonNode payload) {
        return "{\"command\":\"" + command + "\",\"payload\":" + payload + "}";
    }

    private static JsonNode payloadOf(JsonNode envelope) {
        assertThat(envelope.path("success").asBoolean()).as(envelope.toString()).isTrue();
        return envelope.path("payload");
    }

    private static JsonNode ask(SynapClient client, String command, JsonNode payload) {
        Arguments arguments = new Arguments();
        payload.properties()
                .forEach(each -> arguments.json(each.getKey(), each.getValue().toString()));
        return tree(client.command(command, arguments).toCompletableFuture().join());
    }

    private static JsonNode tree(Value value) {
        JsonNodeFactory nodes = JsonNodeFactory.instance;
        return switch (value) {
            case Value.Structure(Map<String, Value> members) -> {
                Map<String, JsonNode> all = new TreeMap<>();
                members.forEach((name, each) -> all.put(name, tree(each)));
                yield nodes.objectNode().setAll(all);
            }
            case Value.Sequence(List<Value> elements) ->
                nodes.arrayNode()
                        .addAll(elements.stream()
                                .map(LogAnalysisHandlersTest::tree)
                                .toList());
            case Value.Flag(boolean flag) -> nodes.booleanNode(flag);
            case Value.Whole(long number) -> nodes.numberNode(number);
            case Value.Fraction(double number) -> nodes.numberNode(number);
            case Value.Null() -> nodes.nullNode();
            default -> nodes.textNode(value.text());
        };
    }

    @Test
    void logIngestCommandsPipelinedOnOneWebSocketExecuteInSendOrder() throws IOException {
        String project = LogServerFixture.newId();
        List<String> lines = IntStream.range(0, 200).mapToObj(i -> "line " + i).toList();
        try (RawWebSocketClient socket = RawWebSocketClient.open(server.port(), "/ws")) {
            socket.command("logs.create_project", "{'id':'" + project + "'}");
            for (String line : lines) {
                socket.command("logs.ingest", "{'project':'" + project + "','lines':['" + line + "']}");
            }
            for (int i = 0; i <= lines.size(); i++) {
                var _ = payloadOf(BoundedJsonParser.read(socket.read().payload()));
            }
        }
        String path = "/api/v1/projects/" + project + "/logs?limit=1000";
        Eventually.until(() -> server.get(path).ok().path("data").size() == lines.size());

        assertThat(server.get(path).ok().findValuesAsText("body")).isEqualTo(lines.reversed());
    }

    @Test
    void unknownQueryParametersAndBodyFieldsAreRejectedExceptInTheProtocolsOfShippers() {
        String path = "/api/v1/projects/" + server.newProject();

        assertThat(server.get(path + "/patterns?colour=red").text()).contains("unknown query parameter 'colour'");
        assertThat(server.get(path + "?id__eq=1").text()).contains("unknown query parameter 'id__eq'");
        assertThat(server.send("PUT", path, "{\"project\":\"other\"}").text()).contains("unknown field 'project'");
        assertThat(server.post(path + "/logs?sorce=app", "a line").text()).contains("'sorce'; nearest is 'source'");
        assertThat(server.post(path + "/_bulk?colour=red&project=other", "{\"index\":{}}\n{\"message\":\"a line\"}\n")
                        .status())
                .as("shippers add parameters of their own")
                .isEqualTo(200);
    }

    @Test
    void finishedUploadPublishesACompletionEventToAStreamNamedAfterItsRequestId() {
        String project = server.newProject();
        String request = "upload-to-" + project;
        var _ = server.post("/api/v1/projects/" + project + "/files", "a line\n", "x-request-id", request)
                .ok();

        String events = "/api/v1/streams/request_" + request + "/events";
        Eventually.until(() -> server.get(events).text().contains("upload.completed"));
        assertThat(server.get(events).text()).contains("\"project\":\"" + project + "\"");
    }
}
