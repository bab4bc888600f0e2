package io.synap.server.transport.resp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.transport.http.RawHttpConnection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The clients of an event loop share its buffers, which must not leak data between them. One client reads its data with
 * each command of the catalogue. Directly afterwards, another client sends the same request for a name that has no such
 * data.
 */
final class ReusedBufferTest {
    private static final String MARKER = "s3cret";
    private static final String MARKER_AS_OCTETS =
            MARKER.chars().mapToObj(Integer::toString).collect(joining(","));

    /** In the requests, {@code @} stands for a name, and {@code %} for the marker. Fields, groups and consumers are named 0. */
    private static final Map<CommandFamily, String> DATA = Map.of(
            CommandFamily.KV, "SET @ %",
            CommandFamily.KEY, "RPUSH @ %",
            CommandFamily.HASH, "HSET @ 0 % % %",
            CommandFamily.LIST, "RPUSH @ %",
            CommandFamily.SET, "SADD @ %",
            CommandFamily.SORTED_SET, "ZADD @ 0 %",
            CommandFamily.GEO, "GEOADD @ 0 0 % 0 0 0",
            CommandFamily.QUEUE, "QCREATE @; QPUBLISH @ %; QRECEIVE @ 0; QREJECT @ 1-1 ERROR %; QPUBLISH @ %",
            CommandFamily.STREAM,
                    "XADD @ 1-1 data %; XADD @ 2-1 data %; XGROUP CREATE @ 0 0;"
                            + " XREADGROUP GROUP 0 0 COUNT 1 STREAMS @ >",
            CommandFamily.TOPIC,
                    "topic.create {'topic':'@','num_partitions':1}; topic.publish"
                            + " {'topic':'@','event':'e','data':'%'}");

    private static final String NO_DATA = "QCREATE empty; XGROUP CREATE empty 0 0 MKSTREAM; SET string 0;"
            + " topic.create {'topic':'empty','num_partitions':1}";

    /** Requests of the Redis protocol in which other arguments than zeros follow the name. */
    private static final List<String> REDIS = List.of("""
        GETRANGE @ 0 -1; SUBSTR @ 0 -1; SET @ 0 GET; GETEX @ EX 600; LCS @ @; SORT @ ALPHA; SORT_RO @ ALPHA;
        HGETDEL @ FIELDS 1 0; HGETEX @ FIELDS 1 0; HRANDFIELD @ 2 WITHVALUES; LPOP @ 2; RPOPLPUSH @ @; BRPOPLPUSH @ @ 0.001;
        LMOVE @ @ LEFT LEFT; BLMOVE @ @ LEFT LEFT 0.001; BLPOP @ 0.001; BRPOP @ 0.001; LMPOP 1 @ LEFT; BLMPOP 0.001 1 @ LEFT;
        BZPOPMIN @ 0.001; BZPOPMAX @ 0.001; ZMPOP 1 @ MIN; BZMPOP 0.001 1 @ MIN; ZUNION 1 @; ZINTER 1 @; ZDIFF 1 @;
        ZRANGEBYLEX @ - +; ZREVRANGEBYLEX @ + -; GEOSEARCH @ FROMLONLAT 0 0 BYRADIUS 1 km; GEORADIUS @ 0 0 1 km;
        GEORADIUS_RO @ 0 0 1 km; GEORADIUSBYMEMBER @ 0 1 km; GEORADIUSBYMEMBER_RO @ 0 1 km;
        QRECEIVE @ 0; QRECEIVE @ 0 COUNT 1000; QRECEIVE @ 0 WAIT 1; QDEADGET @ 1; XRANGE @ - +; XREVRANGE @ + -; XINFO STREAM @;
        XREAD STREAMS @ 0; XREAD BLOCK 1 STREAMS @ 0; XREADGROUP GROUP 0 0 STREAMS @ 0; XREADGROUP GROUP 0 0 BLOCK 1 STREAMS @ >;
        XCLAIM @ 0 0 0 1-1\
        """.split(";\\s+", -1));

    /** The values of the arguments that are not 0, as JSON. */
    private static final Map<String, String> VALUES = Map.ofEntries(
            Map.entry("key", "'@'"),
            Map.entry("source", "'@'"),
            Map.entry("destination", "'@'"),
            Map.entry("queue", "'@'"),
            Map.entry("room", "'@'"),
            Map.entry("topic", "'@'"),
            Map.entry("keys", "['@']"),
            Map.entry("fields", "['0']"),
            Map.entry("members", "['0']"),
            Map.entry("id", "'1'"),
            Map.entry("message_id", "'1'"),
            Map.entry("end", "-1"),
            Map.entry("radius", "1"),
            Map.entry("by_radius", "[1,'km']"),
            Map.entry("wait_ms", "1"));

    /** Optional arguments without which a command would not reach its data. */
    private static final Set<String> NEEDED =
            Set.of("message_id", "consumer_id", "value", "lon", "lat", "radius", "from_member", "by_radius");

    /** A client with a connection of each protocol. */
    private static final class Client implements AutoCloseable {
        private final String address;
        private final RespClient redis;
        private RawHttpConnection http;

        Client(TestServer server) throws IOException {
            address = server.httpAddress();
            redis = new RespClient(server.respPort(), 60_000);
            http = new RawHttpConnection(address);
        }

        /** Sends {@code METHOD path body}, {@code family.verb payload}, or a command of the Redis protocol. */
        String send(String template, String name) throws IOException {
            String request = template.replace("@", name).replace("%", MARKER).replace('\'', '"');
            String[] parts = request.split(" ", 2);
            if (parts[0].contains(".")) {
                return http("POST /api/v1/command {\"command\":\"" + parts[0] + "\",\"payload\":" + parts[1] + "}");
            }
            return parts[1].startsWith("/") ? http(request) : String.valueOf(redis.call(request.split(" ", -1)));
        }

        private String http(String request) throws IOException {
            if (!http.leadsTo(address)) {
                http.close();
                http = new RawHttpConnection(address);
            }
            String[] parts = request.split(" ", 3);
            return http.send(parts[0] + " " + parts[1] + " HTTP/1.1\r\nHost: " + address
                            + "\r\nContent-Type: application/json\r\nContent-Length: "
                            + parts[2].getBytes(UTF_8).length + "\r\n\r\n" + parts[2])
                    .body()
                    .text();
        }

        void store(String requests, String name) throws IOException {
            for (String request : requests.split("; ", -1)) {
                assertThat(send(request, name)).as(request).doesNotContain("ErrorReply", "\"success\":false");
            }
        }

        @Override
        public void close() throws IOException {
            redis.close();
            http.close();
        }
    }

    @Test
    void reusedReplyBuffersNeverLeakOneClientsDataToAnotherClient() throws IOException {
        List<String> leaks = new ArrayList<>();
        Set<String> withoutData = new TreeSet<>();
        TestServer server = TestServer.start("persistence.enabled=false", "server.event_loops=1");
        try (Client owner = new Client(server);
                Client other = new Client(server)) {
            other.store(NO_DATA, "");
            int round = 0;
            for (CommandSpec command : CommandCatalogue.ALL) {
                for (String request : requests(command)) {
                    for (String target : List.of("absent" + round, isOfKeys(command) ? "string" : "empty")) {
                        String own = "own" + round++;
                        owner.store(Objects.requireNonNull(DATA.get(command.family())), own);
                        String first = owner.send(request, own);
                        if (!hasMarker(first) && command.returnsData()) {
                            withoutData.add(request);
                        }
                        String reply = other.send(request, target);
                        if (hasMarker(reply)) {
                            leaks.add(request.replace("@", target) + " -> " + reply);
                        }
                    }
                }
            }
        } finally {
            server.close();
        }
        assertThat(leaks).isEmpty();
        // DELIFEQ only compares its value.
        assertThat(withoutData).as("requests that need other arguments").containsExactly("DELIFEQ @ 0");
    }

    private static boolean isOfKeys(CommandSpec command) {
        return command.domain() == PermissionDomain.KV;
    }

    private static boolean hasMarker(String reply) {
        return reply.contains(MARKER) || reply.contains(MARKER_AS_OCTETS);
    }

    /** The requests with which a command reads one name: by its name, by its routes and in the Redis protocol. */
    private static List<String> requests(CommandSpec command) {
        boolean reads = command.permission() == Permission.READ || command.returnsData();
        if (!reads || !DATA.containsKey(command.family()) || command.name().endsWith("subscribe")) {
            return List.of();
        }
        List<String> requests = new ArrayList<>(redisRequests(command));
        for (boolean waits : command.mayBlock() ? List.of(false, true) : List.of(false)) {
            if (command.isCallableByName()) {
                requests.add(command.name() + " " + json(command.argumentsNotInPath(""), waits));
            }
            command.routes().forEach(route -> requests.add(request(command, route, waits)));
        }
        return requests.stream().filter(each -> each.contains("@")).distinct().toList();
    }

    private static List<String> redisRequests(CommandSpec command) {
        List<String> listed = REDIS.stream()
                .filter(each -> each.startsWith(command.redisName() + " "))
                .toList();
        return listed.isEmpty()
                        && !command.redisName().isEmpty()
                        && command.keys().hasKeys()
                ? List.of(command.redisName() + " @" + " 0".repeat(Math.abs(command.arity()) - 2))
                : listed;
    }

    private static String request(CommandSpec command, CommandRoute route, boolean waits) {
        String path = route.template();
        for (String variable : route.pathVariableNames()) {
            path = path.replace("{" + variable + "}", text(variable));
        }
        String query = arguments(route.queryOf(command), waits)
                .map(field -> field.name() + "=" + text(field.name()))
                .collect(joining("&"));
        String body = route.body() == CommandRoute.Body.NONE ? "" : json(route.requestOf(command), waits);
        return route.method() + " " + path + (query.isEmpty() ? "" : "?" + query) + " " + body;
    }

    private static String text(String name) {
        return VALUES.getOrDefault(name, "0").replace("'", "");
    }

    private static String json(FieldSchema schema, boolean waits) {
        return arguments(schema, waits)
                .map(field -> "'" + field.name() + "':"
                        + VALUES.getOrDefault(field.name(), field.type().kind().equals("integer") ? "0" : "'0'"))
                .collect(joining(",", "{", "}"));
    }

    private static Stream<Field> arguments(FieldSchema schema, boolean waits) {
        return schema.fields().stream()
                .filter(field -> field.required()
                        || NEEDED.contains(field.name())
                        || (waits && field.name().equals("wait_ms")));
    }
}
