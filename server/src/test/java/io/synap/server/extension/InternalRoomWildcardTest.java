package io.synap.server.extension;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.room.RoomInfo;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.extension.LogServerFixture.Answer;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.transport.http.CommandSamples;
import io.synap.server.transport.resp.RespCommandSamples;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tries every command on every internal room with a wildcard on rooms. JSON is written with single quotes. */
final class InternalRoomWildcardTest {
    private static final String ADMIN = "the-key-of-the-administrator";
    private static final String ROOM = "'room':'ROOM'";

    /** The commands that {@link CommandSamples} lacks, or calls without a room. */
    private static final List<String> FURTHER_SAMPLES = List.of(
            "stream.subscribe {" + ROOM + "}",
            "stream.descendants {'id':'ROOM:1:0'}",
            "group.create {'group_id':'g'," + ROOM + "}",
            "redis.call {'args':['XRANGE','ROOM','-','+']}",
            "transaction.run {'commands':[{'command':'redis.call','payload':{'args':['XLEN','ROOM']}}]}");

    /** These commands take the id of the client's own subscription. */
    private static final Set<String> UNSUBSCRIBING = Set.of("stream.unsubscribe", "presence.leave");

    private static final Set<String> rooms = new TreeSet<>();
    private static LogServerFixture server;
    private static List<String> wildcardKeys = List.of();

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        server = LogServerFixture.start(
                "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), ADMIN),
                "resp.enabled=true",
                "resp.port=0");
        wildcardKeys = List.of(
                key("stream:*", "'all'"), key("stream:?logs*", "'all'"), key("*", "'read','write','configure'"));
        ask(ADMIN, "POST", "projects", "{'id':'hr'}").ok();
        ask(ADMIN, "POST", "projects/hr/files?wait=true", "INFO dismissal approved")
                .ok();
        ask(ADMIN, "POST", "projects/hr/analyses", "{'wait':true}").ok();
        ask(ADMIN, "POST", "projects/hr/share", "{'analysis_id':'latest'}").ok();
        ask(ADMIN, "POST", "projects/hr/mcp/tickets", "{'title':'t'}").ok();
        ask(ADMIN, "POST", "jobs", "{'type':'mail','handler':'worker'}").ok();
        server.client().rooms().blocking().list("").filter(RoomInfo::internal).forEach(room -> rooms.add(room.room()));
        assertThat(rooms).contains("{logs}:records:hr", "{logs}:results:hr", "{logs}:jobs");
        // The name decides, so one absent room stands for the kinds that this server has not created.
        rooms.addAll(List.of("synap-audit", "{logs}:absent:hr"));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static Answer ask(String key, String method, String path, String json) {
        return server.send(method, "/api/v1/" + path, json.replace('\'', '"'), "authorization", "Bearer " + key);
    }

    private static String key(String resource, String actions) {
        String grant = "{'resource':'" + resource + "','actions':[" + actions + "]}";
        return ask(ADMIN, "POST", "auth/keys", "{'name':'k','permissions':[" + grant + "]}")
                .ok()
                .at("/key/key")
                .asText();
    }

    private static List<CommandSpec> commandsOnARoom() {
        return CommandCatalogue.ALL.stream()
                .filter(spec -> spec.domain() == PermissionDomain.STREAM && !UNSUBSCRIBING.contains(spec.name()))
                .filter(spec -> spec.resourceArguments().stream()
                        .anyMatch(argument -> argument.field().name().equals("room")))
                .toList();
    }

    /** Returns the first sample of each command that names a room. */
    private static List<String[]> namedSamples() {
        Set<String> seen = new TreeSet<>();
        return Stream.concat(FURTHER_SAMPLES.stream(), CommandSamples.lines().stream())
                .map(line -> line.replaceFirst("'room':'[^']+'", ROOM).split(" ", 2))
                .filter(sample ->
                        sample[1].contains("ROOM") && !UNSUBSCRIBING.contains(sample[0]) && seen.add(sample[0]))
                .toList();
    }

    @Test
    void everyNamedCommandIsRefused() throws InterruptedException {
        List<String[]> samples = namedSamples();
        assertThat(samples.stream().map(sample -> sample[0]))
                .containsAll(commandsOnARoom().stream()
                        .filter(CommandSpec::isCallableByName)
                        .map(CommandSpec::name)
                        .toList());
        List<String> allowed = new ArrayList<>();
        for (String key : wildcardKeys) {
            try (TestHttpClient http = new TestHttpClient();
                    JsonWebSocketClient socket = new JsonWebSocketClient(http, server.port(), "/ws", key)) {
                for (String room : rooms) {
                    for (String[] sample : samples) {
                        String reply = socket.ask(sample[0], sample[1].replace("ROOM", room))
                                .toString();
                        if (!reply.contains("NO_PERMISSION")) {
                            allowed.add(sample[0] + " " + room + ": " + reply);
                        }
                    }
                }
            }
        }
        assertThat(allowed).isEmpty();
    }

    @Test
    void everyRedisCommandIsRefused() throws IOException {
        List<List<String>> samples = RespCommandSamples.all().stream()
                .filter(sample -> sample.contains("k:room"))
                .toList();
        assertThat(samples.stream().map(List::getFirst))
                .containsAll(CommandCatalogue.ALL.stream()
                        .map(CommandSpec::redisName)
                        .filter(name -> name.startsWith("X"))
                        .toList());
        List<String> allowed = new ArrayList<>();
        for (String key : wildcardKeys) {
            try (RespClient client = new RespClient(server.server().respPort())) {
                assertThat(client.call("AUTH", key)).isEqualTo("OK");
                for (String room : rooms) {
                    for (List<String> sample : samples) {
                        String reply = call(client, sample, room);
                        // An internal room is no key, so a client that may use keys finds none of this name.
                        boolean isOnKeys = Objects.requireNonNull(CommandCatalogue.ofRedis(sample.getFirst()))
                                        .domain()
                                == PermissionDomain.KV;
                        if (!reply.contains("NOPERM") && !(isOnKeys && reply.equals(call(client, sample, "absent")))) {
                            allowed.add(sample + " " + room + ": " + reply);
                        }
                    }
                }
            }
        }
        assertThat(allowed).isEmpty();
    }

    private static String call(RespClient client, List<String> sample, String room) throws IOException {
        return Objects.toString(client.call(sample.stream()
                .map(argument -> argument.equals("k:room") ? room : argument)
                .toArray(String[]::new)));
    }

    @Test
    void listsOmitInternalRoomsAndOnlyAGrantWithTheirPrefixReadsThem() {
        String events = "streams/" + URLEncoder.encode("{logs}:records:hr", UTF_8) + "/events";
        for (String key : wildcardKeys) {
            assertThat(ask(key, "GET", "streams", "").ok().toString()).doesNotContain("{logs}", "synap-audit");
            assertThat(ask(key, "GET", events, "").status()).isEqualTo(403);
        }
        ask(key("stream:{logs}:records:*", "'watch'"), "GET", events, "").ok();
        ask(key("logs:*", "'read'"), "GET", "projects/hr/logs", "").ok();
    }
}
