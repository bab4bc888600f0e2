package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.protobuf.ByteString;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.v1.Answer;
import io.synap.protocol.v1.ClientFrame;
import io.synap.protocol.v1.Event;
import io.synap.protocol.v1.Request;
import io.synap.protocol.v1.ServerFrame;
import io.synap.protocol.v1.ServerMessage;
import io.synap.protocol.v1.Value;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.core.value.RandomValues;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Protobuf frames on a real connection: the commands, their results and events are those of JSON. */
final class WebSocketProtoTest {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    private static final String SUBPROTOCOL = "Sec-WebSocket-Protocol: synap.v1.proto";

    /** Fields that depend on the time or the connection, or that vary between runs. */
    private static final Set<String> VARYING = Set.of(
            "ttl_ms",
            "ttl",
            "oldest_ready_age_ms",
            "id",
            "epoch",
            "generation",
            "message_id",
            "cursor",
            "created_at",
            "expires_at",
            "token");

    /** A JSON or protobuf client. Each uses its own server. */
    private interface Speaker {
        JsonNode ask(String command, JsonNode payload) throws IOException;
    }

    private static final class JsonSpeaker implements Speaker {
        private final RawWebSocketClient client;

        JsonSpeaker(RawWebSocketClient client) {
            this.client = client;
        }

        @Override
        public JsonNode ask(String command, JsonNode payload) throws IOException {
            client.text("{\"command\":\"" + command + "\",\"request_id\":\"r\",\"payload\":" + payload + "}");
            JsonNode read = BoundedJsonParser.read(client.read().payload());
            while (!read.has("success")) {
                read = BoundedJsonParser.read(client.read().payload());
            }
            return read.get("success").booleanValue() ? read.get("payload") : read.get("code");
        }
    }

    /** A connection that speaks protobuf, by the generated classes. */
    private static final class ProtoSpeaker implements Speaker {
        private final RawWebSocketClient client;
        private final Deque<ServerMessage> read = new ArrayDeque<>();
        private final List<Event> events = new ArrayList<>();
        private long id = 1L << 40;

        ProtoSpeaker(RawWebSocketClient client) {
            this.client = client;
            assertThat(client.header("Sec-WebSocket-Protocol")).isEqualTo("synap.v1.proto");
        }

        void send(ClientFrame frame) throws IOException {
            client.send(RawWebSocketClient.FIN | RawWebSocketClient.BINARY, frame.toByteArray());
        }

        ServerMessage next() throws IOException {
            while (read.isEmpty()) {
                RawWebSocketClient.Frame frame = client.read();
                assertThat(frame.opcode()).isEqualTo(RawWebSocketClient.BINARY);
                read.addAll(ServerFrame.parseFrom(frame.payload()).getMessagesList());
            }
            return read.remove();
        }

        Answer answer() throws IOException {
            ServerMessage message = next();
            while (message.hasEvent()) {
                events.add(message.getEvent());
                message = next();
            }
            return message.getAnswer();
        }

        /** The results of so many requests, all of which succeed, by their ids. */
        Map<Long, Value> results(int count) throws IOException {
            Map<Long, Value> results = new HashMap<>();
            while (results.size() < count) {
                Answer answer = answer();
                assertThat(answer.getError()).isEmpty();
                results.put(answer.getId(), answer.getPayload());
            }
            return results;
        }

        Event event() throws IOException {
            return events.isEmpty() ? next().getEvent() : events.removeFirst();
        }

        @Override
        public JsonNode ask(String command, JsonNode payload) throws IOException {
            Request.Builder request = Request.newBuilder().setId(++id).setCommand(command);
            payload.properties()
                    .forEach(each -> request.putPayload(each.getKey(), RandomValues.message(each.getValue())));
            send(ClientFrame.newBuilder().addRequests(request).build());
            Answer answer = answer();
            assertThat(answer.getId()).isEqualTo(id);
            assertThat(answer.getSuccess()).isEqualTo(answer.getCode().isEmpty());
            return answer.getSuccess() ? RandomValues.tree(answer.getPayload()) : NODES.textNode(answer.getCode());
        }
    }

    /** Normalizes a result for comparison: bytes become numbers, and variable fields are masked. */
    private static String shown(String name, JsonNode value) {
        StringBuilder escaped = new StringBuilder();
        if (VARYING.contains(name) && !value.isContainerNode()) {
            return "#";
        }
        switch (value.getNodeType()) {
            case OBJECT ->
                value.properties()
                        .forEach(each -> escaped.append(each.getKey())
                                .append(':')
                                .append(shown(each.getKey(), each.getValue()))
                                .append(' '));
            case ARRAY -> value.forEach(each -> escaped.append(shown("", each)).append(' '));
            case BINARY -> octets(value).forEach(each -> escaped.append(each).append(' '));
            case NUMBER -> escaped.append(value.asText());
            default -> escaped.append(value);
        }
        String text = escaped.toString()
                // An event's id: whether a millisecond has more than one depends on the speed of the day.
                .replaceAll("[0-9]{9,}-[0-9]+", "#")
                .replaceAll("[0-9]{9,}", "#")
                .replaceAll("synap_[\\w-]+", "#")
                .replaceAll("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "#");
        return value.isObject() ? "{" + text + "}" : value.isArray() || value.isBinary() ? "[" + text + "]" : text;
    }

    private static ArrayNode octets(JsonNode bytes) {
        ArrayNode numbers = NODES.arrayNode();
        for (byte each : RandomValues.message(bytes).getBytes()) {
            numbers.add(each & 0xff);
        }
        return numbers;
    }

    @Test
    void everyCommandReturnsTheSameResultOverProtobufAndJson() throws IOException {
        Set<String> asked = new TreeSet<>();
        List<String> wrong = new ArrayList<>();
        int succeeded = 0;
        try (HttpServerFixture left = new HttpServerFixture();
                HttpServerFixture right = new HttpServerFixture();
                RawWebSocketClient text = RawWebSocketClient.open(left, "/ws");
                RawWebSocketClient binary = RawWebSocketClient.open(right, "/ws", SUBPROTOCOL)) {
            Speaker json = new JsonSpeaker(text);
            Speaker proto = new ProtoSpeaker(binary);
            for (String line : CommandSamples.lines()) {
                String[] request = line.split(" ", 2);
                JsonNode payload =
                        BoundedJsonParser.read(request[1].replace('\'', '"').getBytes(StandardCharsets.UTF_8));
                JsonNode expected = json.ask(request[0], payload);
                JsonNode got = proto.ask(request[0], payload);
                asked.add(request[0]);
                CommandSpec spec = CommandCatalogue.find(request[0]);
                // A command in a transaction has its result later.
                if (spec != null && !expected.asText().equals("INVALID_ARGUMENT") && !expected.has("queued")) {
                    wrong.addAll(CommandContractChecker.differences(spec, payload, expected));
                }
                succeeded += expected.isTextual() && expected.textValue().matches("[A-Z_]{6,}") ? 0 : 1;
                if (!shown("", got).equals(shown("", expected)) && !request[0].equals("client.list")) {
                    wrong.add(line + "\n   JSON     " + shown("", expected) + "\n   protobuf " + shown("", got));
                }
            }
        }
        assertThat(wrong).isEmpty();
        assertThat(succeeded).isGreaterThan(95);
        CommandRegistry registry = TestRoutes.commands();
        assertThat(registry.names().stream()
                        .filter(name -> !name.contains("subscri") && !name.endsWith("watch") && !name.equals("info"))
                        .filter(name -> !asked.contains(name) && !CommandSamples.isApart(name)))
                .isEmpty();
    }

    private static Value text(String text) {
        return Value.newBuilder().setText(text).build();
    }

    private static Value bytes(byte... bytes) {
        return Value.newBuilder().setBytes(ByteString.copyFrom(bytes)).build();
    }

    @Test
    void keysValuesPayloadsAndNamesAreBinarySafe() throws IOException {
        byte[] odd = {(byte) 0xff, 0, (byte) 0xc3};
        try (HttpServerFixture server = new HttpServerFixture();
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws", SUBPROTOCOL)) {
            ProtoSpeaker proto = new ProtoSpeaker(client);
            proto.send(ClientFrame.newBuilder()
                    .addRequests(
                            request(1, "kv.set").putPayload("key", bytes(odd)).putPayload("value", bytes(odd)))
                    .addRequests(request(2, "kv.get").putPayload("key", bytes(odd)))
                    .addRequests(request(3, "kv.keys"))
                    .addRequests(request(4, "queue.create").putPayload("queue", bytes(odd)))
                    .addRequests(request(5, "queue.publish")
                            .putPayload("queue", bytes(odd))
                            .putPayload("payload", bytes(odd))
                            .putPayload("ordering_key", bytes(odd)))
                    .addRequests(request(6, "queue.receive")
                            .putPayload("queue", bytes(odd))
                            .putPayload("consumer", text("c")))
                    .build());
            Map<Long, Value> results = proto.results(6);
            assertThat(member(results, 1, "key")).isEqualTo(bytes(odd));
            assertThat(results.get(2L)).isEqualTo(bytes(odd));
            assertThat(member(results, 3, "keys").getList().getValues(0)).isEqualTo(bytes(odd));
            assertThat(member(results, 4, "queue")).isEqualTo(bytes(odd));
            Value message = member(results, 6, "messages").getList().getValues(0);
            assertThat(message.getObject().getMembersOrThrow("payload")).isEqualTo(bytes(odd));
            assertThat(message.getObject().getMembersOrThrow("ordering_key")).isEqualTo(bytes(odd));
        }
    }

    @Test
    void cancelAcceptsRequestIdAsIntegerOrString() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture();
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws", SUBPROTOCOL)) {
            ProtoSpeaker proto = new ProtoSpeaker(client);
            for (Value id : List.of(Value.newBuilder().setInteger(1).build(), text("1"))) {
                proto.send(ClientFrame.newBuilder()
                        .addRequests(request(1, "list.bmove")
                                .putPayload("source", text("a"))
                                .putPayload("destination", text("b"))
                                .putPayload(
                                        "wait_ms",
                                        Value.newBuilder().setInteger(60_000).build()))
                        .addRequests(request(2, "connection.cancel").putPayload("request_id", id))
                        .build());
                assertThat(proto.answer())
                        .extracting(Answer::getId, Answer::getCode)
                        .containsExactly(1L, "CANCELLED");
                assertThat(member(proto.results(1), 2, "cancelled").getFlag()).isTrue();
            }
        }
    }

    private static Value member(Map<Long, Value> results, long id, String name) {
        Value result = results.getOrDefault(id, Value.getDefaultInstance());
        return result.getObject().getMembersOrDefault(name, Value.getDefaultInstance());
    }

    private static Request.Builder request(long id, String command) {
        return Request.newBuilder().setId(id).setCommand(command);
    }

    @Test
    void largeValuesRoundTrip() throws IOException {
        byte[] large = new byte[700_000];
        for (int i = 0; i < large.length; i++) {
            large[i] = (byte) ((i * 31) >> 3);
        }
        try (HttpServerFixture server = new HttpServerFixture();
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws", SUBPROTOCOL)) {
            ProtoSpeaker proto = new ProtoSpeaker(client);
            proto.send(ClientFrame.newBuilder()
                    .addRequests(
                            request(1, "kv.set").putPayload("key", text("b")).putPayload("value", bytes(large)))
                    .addRequests(request(2, "kv.set")
                            .putPayload("key", text("t"))
                            .putPayload("value", text("é".repeat(50_000))))
                    .addRequests(request(3, "kv.get").putPayload("key", text("b")))
                    .addRequests(request(4, "kv.get").putPayload("key", text("t")))
                    .addRequests(request(5, "kv.strlen").putPayload("key", text("t")))
                    .build());
            assertThat(proto.answer().getSuccess()).isTrue();
            assertThat(proto.answer().getSuccess()).isTrue();
            Answer bytes = proto.answer();
            assertThat(bytes.getId()).isEqualTo(3);
            assertThat(bytes.getPayload().getBytes().toByteArray()).isEqualTo(large);
            assertThat(proto.answer().getPayload().getText()).isEqualTo("é".repeat(50_000));
            assertThat(proto.answer().getId()).isEqualTo(5);
        }
    }

    @Test
    void eventsArriveAfterTheSubscribeReply() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture();
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws", SUBPROTOCOL)) {
            ProtoSpeaker proto = new ProtoSpeaker(client);
            proto.send(ClientFrame.newBuilder()
                    .addRequests(request(1, "stream.create").putPayload("room", text("s")))
                    .addRequests(request(2, "stream.subscribe")
                            .putPayload("room", text("s"))
                            .putPayload("subscription", text("mine")))
                    .addRequests(request(3, "stream.publish")
                            .putPayload("room", text("s"))
                            .putPayload("event", text("e"))
                            .putPayload("data", bytes((byte) 0xff, (byte) 1)))
                    .build());
            assertThat(proto.answer().getSuccess()).isTrue();
            Answer subscribed = proto.answer();
            assertThat(subscribed.getPayload().getObject().getMembersOrThrow("subscription"))
                    .isEqualTo(text("mine"));
            assertThat(proto.answer().getSuccess()).isTrue();
            Event event = proto.event();
            assertThat(event.getSubscription()).isEqualTo("mine");
            assertThat(event.getType()).isEqualTo("event");
            assertThat(event.getCursor()).isNotEmpty();
            assertThat(event.getMembersOrThrow("data")).isEqualTo(bytes((byte) 0xff, (byte) 1));
            assertThat(event.getMembersOrThrow("offset").getInteger()).isZero();
        }
    }

    @Test
    void invalidProtobufGetsMalformedErrorAndConnectionStaysOpen() throws IOException {
        try (HttpServerFixture server = new HttpServerFixture();
                RawWebSocketClient client = RawWebSocketClient.open(server, "/ws", SUBPROTOCOL)) {
            ProtoSpeaker proto = new ProtoSpeaker(client);
            client.send(RawWebSocketClient.FIN | RawWebSocketClient.BINARY, new byte[] {(byte) 0xff, 1, 2});
            Answer refused = proto.answer();
            assertThat(refused.getId()).isZero();
            assertThat(refused.getCode()).isEqualTo("MALFORMED");
            proto.send(ClientFrame.newBuilder()
                    .addRequests(request(9, "kv.dbsize"))
                    .build());
            assertThat(proto.answer().getId()).isEqualTo(9);
            client.text("{}");
            assertThat(client.readClose()).isEqualTo(1003);
        }
    }
}
