package io.synap.server.lifecycle.durability;

import static io.synap.server.lifecycle.durability.PowerCutServer.KEY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.transport.Durability;
import io.synap.client.wire.Arguments;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.Eventually;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.transport.http.CommandSamples;
import io.synap.server.transport.http.RawHttpConnection;
import io.synap.server.transport.http.openapi.OpenApiExample;
import io.synap.server.transport.http.openapi.RestExamples;
import io.synap.server.transport.mcp.McpClient;
import io.synap.server.transport.resp.RawRespConnection;
import io.synap.server.transport.resp.RespCommandSamples;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/** Sends the samples of all commands to a {@link PowerCutServer}, with one method for each transport. Confined to one thread. */
final class SampleSender {
    /** Requests that store something, for the commands whose samples do not, and for the intake of the extensions. */
    private static final String NAMED = """
        apikey.remove {'id':'KEY_ID'}
        stream.create {'room':'dead'}
        stream.mpublish {'room':'dead','events':[{'event':'a'},{'event':'b'},{'event':'c'},{'event':'d'}]}
        stream.group_create {'room':'dead','group':'g','from':'first'}
        stream.receive {'room':'dead','group':'g','consumer':'c','limit':4}
        stream.reject {'room':'dead','group':'g','receipts':['0','1','2','3']}
        stream.redrive {'room':'dead','group':'g','rate_per_second':1}
        stream.redrive_stop {'room':'dead','group':'g'}
        stream.purge {'room':'dead','group':'g'}
        script.eval {'script':'for i = 1, 1000000 do end return redis.call([[INCR]], KEYS[1])','keys':['slow']}
        redis.call {'args':['FUNCTION','LOAD','#!lua name=l\\nredis.register_function([[f]],function() return 1 end)']}
        logs.create_project {'id':'till'}
        logs.ingest {'project':'till','lines':['paid']}
        jobs.create_type {'type':'mail','handler':'worker'}
        jobs.run {'type':'mail','payload':{'to':'ada'}}
        queue.receive {'queue':'{logs}:jobs:mail'}
        jobs.report {'type':'mail','receipt':'1-1','progress':50}
        jobs.report {'type':'mail','receipt':'1-1','complete':true,'result':7}
        jobs.run {'type':'mail','key':'unwanted'}
        jobs.cancel {'id':'mail:unwanted'}
        jobs.create_schedule {'id':'digest','type':'mail','cron':'@yearly'}
        jobs.run_schedule {'id':'digest'}
        """;

    private static final String REST = """
        POST /list/long/rpush {"values":["a","b"]}
        POST /list/long/trim {"start":0,"stop":0}
        POST /api/v1/command {"command":"sortedset.zadd","payload":{"key":"z","member":"a","score":1}}
        POST /sortedset/zinterstore {"destination":"copy","keys":["z","z"]}
        POST /bitmap/bits/bitfield {"operations":[{"operation":"set","offset":0,"width":4,"value":3}]}
        POST /script/load {"script":"return redis.call('INCR','n')"}
        POST /script/evalsha {"sha1":"2d452bbd35305f600c4e55e73454366909f17829","keys":["n"]}
        POST /transaction/multi {"client_id":"c9"}
        POST /api/v1/command {"command":"kv.del","payload":{"key":"n","client_id":"c9"}}
        POST /transaction/exec {"client_id":"c9"}
        DELETE /api/v1/kv?confirm=all
        PUT /api/v1/queues/dead {}
        POST /api/v1/queues/dead/messages {"messages":[{"payload":"a"},{"payload":"b"},{"payload":"c"},{"payload":"d"}]}
        POST /api/v1/queues/dead/receive {"max":4}
        POST /api/v1/queues/dead/reject {"receipts":["1-1","2-1","3-1","4-1"]}
        POST /api/v1/queues/dead/dead-letters/redrive {"rate_per_second":1}
        DELETE /api/v1/queues/dead/dead-letters/redrive
        PUT /api/v1/streams/dead {}
        POST /api/v1/streams/dead/events {"events":[{"event":"a"},{"event":"b"},{"event":"c"},{"event":"d"}]}
        PUT /api/v1/streams/dead/groups/g {"from":"first"}
        POST /api/v1/streams/dead/groups/g/receive {"consumer":"c","limit":4}
        POST /api/v1/streams/dead/groups/g/reject {"receipts":["0","1","2","3"]}
        POST /api/v1/streams/dead/groups/g/dead-letters/redrive {"rate_per_second":1}
        DELETE /api/v1/streams/dead/groups/g/dead-letters/redrive
        POST /api/v1/projects {"id":"spans"}
        POST /v1/traces?project=spans {"resourceSpans":[{"scopeSpans":[{"spans":[{"kind":2,"startTimeUnixNano":"NOW000000",\
        "endTimeUnixNano":"NOW000000","attributes":[{"key":"http.method","value":{"stringValue":"GET"}},\
        {"key":"http.target","value":{"stringValue":"/"}}]}]}]}]}
        """;

    /** Arguments are separated by two spaces. The reply to the last command of a line is checked. */
    private static final String RESP = """
        MULTI; INCR  a; INCR  b; EXEC
        EVAL  return redis.call('INCR', 'a')  1  a
        EVAL  for i = 1, 1000000 do end return redis.call('INCR', 'a')  1  a
        SCRIPT  LOAD  return redis.call('INCR','n'); EVALSHA  2d452bbd35305f600c4e55e73454366909f17829  1  n
        FUNCTION  LOAD  #!lua name=l\\nredis.register_function('f', function() return redis.call('INCR', 'a') end)
        FCALL  f  1  a
        FUNCTION  DELETE  l
        ACL  SETUSER  ann  on  >correct-horse  ~*  +@read
        ACL  DELUSER  ann
        """;

    /** The tool, its command, and its arguments, in which RECEIPT is that of the last delivery. */
    private static final String MCP = """
        key_set kv.set {'key':'k','value':'v'}
        key_delete kv.del {'key':'k'}
        queue_create queue.create {'queue':'q'}
        queue_publish queue.publish {'queue':'q','payload':'m'}
        queue_receive queue.receive {'queue':'q'}
        queue_release queue.nack {'queue':'q','receipt':'RECEIPT'}
        queue_receive queue.receive {'queue':'q'}
        queue_ack queue.ack {'queue':'q','receipt':'RECEIPT'}
        room_create stream.create {'room':'r'}
        room_publish stream.publish {'room':'r','event':'e','data':{}}
        """;

    private final PowerCutServer cutter;
    private final TestServer server;
    private final Promise promise;

    private interface NamedTransport {
        /** Prepares a request. The result sends it, and waits for the reply, which may be an error. */
        Callable<?> prepare(String command, JsonNode payload);
    }

    SampleSender(PowerCutServer cutter, Promise promise) {
        this.cutter = cutter;
        this.server = cutter.server();
        this.promise = promise;
    }

    /** Omits the commands that need other servers or a backup folder, or that measure for seconds. */
    private boolean isSent(CommandSpec command) {
        return promise.appliesTo(command)
                && !command.name().matches("(replication|cluster|benchmark)\\..*|server\\.(profile|backup)");
    }

    void overRest(String replayTarget) throws Exception {
        Map<String, String> query = promise == Promise.REQUEST ? Map.of("durability", "fsync") : Map.of();
        List<String> further =
                REST.replace("NOW", "" + System.currentTimeMillis()).lines().toList();
        try (RestExamples examples = new RestExamples(server.httpAddress(), KEY, replayTarget)) {
            int number = 0;
            for (OpenApiExample example : RestExamples.allAnd(further)) {
                CommandSpec command = RestExamples.commandOf(example);
                String description = "%d: %s %s"
                        .formatted(
                                number++,
                                example.route().method(),
                                example.route().template());
                if (isSent(command)) {
                    examples.learnIds(
                            example,
                            example.route().isMutating()
                                    ? cutter.send(command, description, () -> examples.send(example, query))
                                    : examples.send(example, Map.of()));
                }
            }
        }
    }

    void overCommandEndpoint() throws Exception {
        try (RawHttpConnection connection = new RawHttpConnection(server.httpAddress())) {
            sendNamed((command, payload) -> {
                String body = envelope(command, payload);
                return () -> connection.send(
                        "POST /api/v1/command HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n%s"
                                .formatted(server.httpAddress(), KEY, body.getBytes(UTF_8).length, body));
            });
        }
    }

    void overJsonWebSocket() throws Exception {
        try (TestHttpClient http = new TestHttpClient();
                JsonWebSocketClient socket = new JsonWebSocketClient(http, server.httpPort(), "/ws", KEY)) {
            sendNamed((command, payload) -> () -> {
                socket.sendMessage(envelope(command, payload));
                return socket.next();
            });
        }
    }

    private String envelope(String command, JsonNode payload) {
        return "{\"command\":\"%s\",\"payload\":%s%s}"
                .formatted(command, payload, promise == Promise.REQUEST ? ",\"durability\":\"fsync\"" : "");
    }

    void overProtobufWebSocket() throws Exception {
        overClient(SynapClient.connect(
                new ClientOptions().endpoint(server.httpAddress()).key(KEY)));
    }

    void inProcess() throws Exception {
        overClient(SynapClient.over(server.transport(), new ClientOptions()));
    }

    private void overClient(SynapClient connected) throws Exception {
        try (connected) {
            SynapClient client = promise == Promise.REQUEST ? connected.durable(Durability.DISK) : connected;
            sendNamed((command, payload) -> {
                Arguments arguments = new Arguments();
                payload.forEachEntry((name, value) -> arguments.json(name, value.toString()));
                return () -> client.command(command, arguments)
                        .handle((value, error) -> error == null ? value : error)
                        .toCompletableFuture()
                        .join();
            });
        }
    }

    private void sendNamed(NamedTransport transport) throws Exception {
        String keyId = createApiKey();
        for (String line :
                Stream.concat(CommandSamples.lines().stream(), NAMED.lines()).toList()) {
            String[] parts = line.replace("KEY_ID", keyId).split(" ", 2);
            CommandSpec command = CommandCatalogue.find(parts[0]);
            if (command != null && isSent(command)) {
                var _ = cutter.send(command, line, transport.prepare(parts[0], json(parts[1])));
            }
        }
    }

    private String createApiKey() throws IOException, InterruptedException {
        try (TestHttpClient http = new TestHttpClient()) {
            var _ = http.ask(server, KEY, "POST /api/v1/auth/users {\"username\":\"kim\"}");
            return http.ask(server, KEY, "POST /api/v1/auth/keys {\"name\":\"k\",\"username\":\"kim\"}")
                    .at("/key/id")
                    .asText();
        }
    }

    private static JsonNode json(String withSingleQuotes) {
        return BoundedJsonParser.read(withSingleQuotes.replace('\'', '"').getBytes(UTF_8));
    }

    void overResp() throws Exception {
        try (RawRespConnection other = connectResp();
                RawRespConnection client = connectResp()) {
            for (List<String> sample : RespCommandSamples.all()) {
                if (redisCommand(sample.getFirst()).mayWrite()
                        || sample.getFirst().equals("SPUBLISH")) {
                    Map<String, String> placeholders = RespCommandSamples.restoreData(other);
                    String[] request = sample.stream()
                            .map(each -> placeholders.getOrDefault(each, each))
                            .toArray(String[]::new);
                    checkResp(client, sample.getFirst(), sample.toString(), () -> client.call(request));
                }
            }
            for (String line : RESP.lines().toList()) {
                List<String[]> requests = new ArrayList<>();
                for (String request : line.replace("\\n", "\n").split("; ", -1)) {
                    requests.add(request.split(" {2}", -1));
                }
                String[] last = requests.removeLast();
                for (String[] request : requests) {
                    client.call(request);
                }
                checkResp(client, last[0], line, () -> client.call(last));
            }
            client.send(RawRespConnection.encode(List.of("BLPOP", "empty", "0")));
            Eventually.holds(() -> other.call("INFO", "clients").contains("blocked_clients:1"));
            checkResp(client, "BLPOP", "a BLPOP that another client wakes", () -> {
                other.send(RawRespConnection.encode(List.of("RPUSH", "empty", "v")));
                return client.reply();
            });
        }
    }

    private void checkResp(RawRespConnection client, String name, String description, Callable<String> exchange)
            throws Exception {
        String replies = cutter.send(
                redisCommand(name),
                description,
                () -> exchange.call() + (promise == Promise.REQUEST ? client.call("WAITAOF", "1", "0", "0") : ""));
        assertThat(replies).as(description).doesNotStartWith("-");
    }

    private static CommandSpec redisCommand(String name) {
        return Objects.requireNonNull(CommandCatalogue.ofRedis(name), name);
    }

    private RawRespConnection connectResp() throws IOException {
        RawRespConnection connection = new RawRespConnection(server.respPort());
        assertThat(connection.call("AUTH", KEY)).isEqualTo("+OK\r\n");
        return connection;
    }

    void overMcp() throws Exception {
        McpClient mcp =
                new McpClient("http://" + server.httpAddress() + "/mcp?tools=data", "Authorization", "Bearer " + KEY);
        List<String> writingTools = mcp.ask("tools/list", Map.of())
                .at("/result/tools")
                .valueStream()
                .filter(tool -> !tool.at("/annotations/readOnlyHint").asBoolean())
                .map(tool -> tool.path("name").asText())
                .toList();
        assertThat(MCP.lines().map(line -> line.split(" ", 2)[0])).containsAll(writingTools);
        String receipt = "";
        for (String line : MCP.lines().toList()) {
            String[] parts = line.replace("RECEIPT", receipt).split(" ", 3);
            Object[] arguments = json(parts[2])
                    .propertyStream()
                    .flatMap(each -> Stream.of(each.getKey(), each.getValue()))
                    .toArray();
            JsonNode result = cutter.send(CommandCatalogue.get(parts[1]), line, () -> mcp.call(parts[0], arguments));
            receipt = result.findPath("receipt").asText(receipt);
        }
    }

    /** Exports a log record and a span, twice, because the first export also creates the project. */
    void overGrpc(int port) throws Exception {
        long nowNanos = System.currentTimeMillis() * 1_000_000;
        ByteString span = UnknownFieldSet.newBuilder()
                .addField(6, UnknownFieldSet.Field.newBuilder().addVarint(2).build())
                .addField(
                        7,
                        UnknownFieldSet.Field.newBuilder().addFixed64(nowNanos).build())
                .addField(
                        8,
                        UnknownFieldSet.Field.newBuilder().addFixed64(nowNanos).build())
                .build()
                .toByteString()
                .concat(spanAttribute("http.method", "GET"))
                .concat(spanAttribute("http.target", "/"));
        Map<String, ByteString> exports = Map.of(
                "logs.v1.LogsService", nested(ByteString.copyFromUtf8("paid"), 1, 2, 2, 5, 1),
                "trace.v1.TraceService", nested(span, 1, 2, 2));
        Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
        try {
            HttpClient client = vertx.createHttpClient(new HttpClientOptions()
                    .setProtocolVersion(HttpVersion.HTTP_2)
                    .setHttp2ClearTextUpgrade(false));
            for (int round = 0; round < 2; round++) {
                for (Map.Entry<String, ByteString> export : exports.entrySet()) {
                    CommandSpec command =
                            CommandCatalogue.get(export.getKey().startsWith("logs") ? "logs.otlp" : "monitor.otlp");
                    Buffer frame = Buffer.buffer()
                            .appendByte((byte) 0)
                            .appendInt(export.getValue().size())
                            .appendBytes(export.getValue().toByteArray());
                    String path = "/opentelemetry.proto.collector." + export.getKey() + "/Export";
                    Buffer reply = cutter.send(
                            command,
                            round + ": " + path,
                            () -> client.request(HttpMethod.POST, port, "127.0.0.1", path)
                                    .compose(request -> request.putHeader("content-type", "application/grpc")
                                            .putHeader("authorization", "Bearer " + KEY)
                                            .send(frame)
                                            .compose(response -> response.body()))
                                    .await());
                    assertThat(reply.getBytes())
                            .as("an empty response, which rejects nothing")
                            .isEqualTo(new byte[5]);
                }
            }
        } finally {
            vertx.close().await();
        }
    }

    private static ByteString spanAttribute(String name, String value) {
        return nested(nested(ByteString.copyFromUtf8(name), 1).concat(nested(ByteString.copyFromUtf8(value), 2, 1)), 9);
    }

    /** Wraps the content in protobuf fields with these numbers, of which the first is the outermost. */
    private static ByteString nested(ByteString content, int... fieldNumbers) {
        ByteString wrapped = content;
        for (int i = fieldNumbers.length - 1; i >= 0; i--) {
            wrapped = UnknownFieldSet.newBuilder()
                    .addField(
                            fieldNumbers[i],
                            UnknownFieldSet.Field.newBuilder()
                                    .addLengthDelimited(wrapped)
                                    .build())
                    .build()
                    .toByteString();
        }
        return wrapped;
    }
}
