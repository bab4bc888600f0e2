package io.synap.server.data.stream;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestSeed;
import io.synap.server.transport.mcp.McpClient;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Random commands give the same replies on rooms with and without history. In a command, @ begins the name of a room. */
class HistoryComparisonTest {
    private static final int COMMANDS = Integer.getInteger("synap.commands", TestEffort.of(200, 400));
    private static final int EVENTS = 1200;

    /** Matches times and epochs, which differ between rooms. The lookahead only speeds up the search. */
    private static final Pattern VARYING = Pattern.compile("(?=[\\d:])(?:\\b\\d{13}\\b|(?<=@\\d):\\d+(?=:))");

    /** Matches the fields that count chunks, which a merge of history files combines. */
    private static final Pattern LAYOUT = Pattern.compile("radix-tree-keys, \\d+, radix-tree-nodes, \\d+");

    private final SplittableRandom random = new SplittableRandom(TestSeed.get());
    private int lastId;

    @Test
    void streamSpilledToDiskGivesSameRepliesAsInMemoryStream(@TempDir Path folder) throws IOException {
        try (UncachedHistoryServer server = new UncachedHistoryServer(folder)) {
            for (int room = 0; room < 2; room++) {
                server.call("SCREATE sealed" + room + " MEMORYBYTES 1");
                compare(server, "XGROUP CREATE @" + room + " g 0 MKSTREAM");
                server.ask("PUT /streams/sealed" + room + "/groups/h {'max_deliveries':2,'lease_ms':3600000}");
                server.ask("PUT /streams/memory" + room + "/groups/h {'max_deliveries':2,'lease_ms':3600000}");
            }
            for (int i = 0; i < EVENTS; i++) {
                compare(server, append());
            }
            UncachedHistoryServer.awaitSealed(server.node());
            for (int i = 0; i < COMMANDS; i++) {
                compare(server, random.nextInt(4) == 0 ? request() : command());
                if (i % 2 == 0) {
                    compare(server, atomicSteps());
                }
            }
            assertThat(server.store().stats().cacheMisses()).isGreaterThan(COMMANDS / 10);
        }
    }

    private static void compare(UncachedHistoryServer server, String command) throws IOException {
        String expected = reply(server, command, "memory");
        String actual = reply(server, command, "sealed");
        if (actual.equals(expected)) {
            return;
        }
        expected = comparable(expected);
        actual = comparable(actual);
        if (!actual.equals(expected)) {
            assertThat(shortened(actual)).as(shortened(command)).isEqualTo(shortened(expected));
            assertThat(actual).as(shortened(command)).isEqualTo(expected);
        }
    }

    private static String comparable(String reply) {
        return LAYOUT.matcher(VARYING.matcher(reply).replaceAll("")).replaceAll("");
    }

    private static String shortened(String text) {
        return text.replaceAll("[a-z0-9]{100,}", "…");
    }

    private static String reply(UncachedHistoryServer server, String command, String prefix) throws IOException {
        String named = command.replace("@", prefix);
        Object reply = null;
        if (named.startsWith("room_")) {
            reply = callTool(server, named.split(" ", -1));
        } else if (named.contains(" /")) {
            JsonNode body = server.ask(named);
            assertThat(!named.contains("/transactions") || body.findValue("results") != null)
                    .as("%s", body.get("code"))
                    .isTrue();
            reply = body.path("http_status").asInt() < 400
                    ? ((ObjectNode) body).without("request_id")
                    : body.get("code");
        } else {
            for (String each : named.split(";", -1)) {
                reply = server.call(each);
            }
        }
        assertThat(reply instanceof RespClient.ErrorReply)
                .as("%s: %s", command, reply)
                .isFalse();
        return String.valueOf(reply).replace(prefix, "@");
    }

    /** Calls an MCP tool. The words are its name, a room and an offset. */
    private static String callTool(UncachedHistoryServer server, String[] words) {
        Map<String, Object> arguments = words[0].equals("room_read")
                ? Map.of("room", words[1], "from", words[2])
                : Map.of("room", words[1], "event_offset", Long.valueOf(words[2]));
        JsonNode reply = McpClient.at(server.server.httpPort())
                .ask("tools/call", Map.of("name", words[0], "arguments", arguments));
        assertThat(reply.findValuesAsText("text")).isNotEmpty();
        return reply.findValuesAsText("text").toString().replaceAll("T[0-9:.]+Z", "");
    }

    private String append() {
        int length = switch (random.nextInt(200)) {
            case 0 -> 150_000;
            case 1, 2 -> 20_000;
            default -> random.nextInt(2000);
        };
        String value = "v" + Long.toString(random.nextLong(1L << 60), 36).repeat(length / 12);
        return "XADD " + room() + " " + ++lastId + "-0 data " + value + " other x correlation_id c" + lastId % 50;
    }

    private String command() {
        String room = room();
        String group = room + " g c" + random.nextInt(2);
        String reader = "XREADGROUP GROUP g c" + random.nextInt(2) + " COUNT " + count();
        return switch (random.nextInt(22)) {
            case 0, 1 -> append();
            case 2, 3 -> "XRANGE " + room + " " + id() + " + COUNT " + count();
            case 4 -> "XREVRANGE " + room + " " + id() + " - COUNT " + count();
            case 5 -> "XREAD COUNT " + count() + " BLOCK 1 STREAMS " + room + " " + id();
            case 6 -> "XREAD COUNT " + count() + " STREAMS @0 @1 " + id() + " " + id();
            case 7 -> "XDEL " + room + " " + ids(20);
            case 8 -> "XTRIM " + room + " MINID " + random.nextInt(lastId / 8);
            case 9 -> "XINFO STREAM " + room + pick("", " FULL COUNT 20");
            case 10 -> "SREAD " + room + " s " + offset() + " " + count();
            case 11, 12 -> reader + pick("", " NOACK") + " STREAMS " + room + " >";
            case 13 -> reader + " STREAMS " + room + " " + id();
            case 14 -> reader + " STREAMS @0 @1 " + pick(">", "0") + " " + pick(">", "0");
            case 15 -> "XCLAIM " + group + " 0 " + ids(count()) + pick("", " FORCE", " JUSTID");
            case 16 -> "XAUTOCLAIM " + group + " 0 " + id() + " COUNT " + count() + pick("", " JUSTID");
            case 17 -> "XACK " + room + " g " + ids(100);
            case 18 -> "XGROUP SETID " + room + " g " + id();
            case 19 -> "MULTI;XRANGE @0 " + id() + " + COUNT " + count() + ";XREVRANGE @1 " + id() + " - COUNT 3;EXEC";
            case 20 -> "MULTI;XRANGE @0 " + id() + " + COUNT 2;" + reader + " STREAMS " + room + " >;EXEC";
            default -> "XPENDING " + room + " g";
        };
    }

    /** Commands that depend on each other, as a transaction on either transport, a script, or a script in MULTI. */
    private String atomicSteps() {
        List<String> steps = Stream.generate(this::dependentCommands)
                .limit(1 + random.nextInt(3))
                .flatMap(commands -> Stream.of(commands.split(";", -1)))
                .toList();
        String script = "EVAL return{" + joinCalls(steps, "redis.call(unpack{%s})") + "} 0";
        return switch (random.nextInt(5)) {
            case 0 -> script;
            case 1 -> "MULTI;" + script + ";EXEC";
            case 2 ->
                "POST /transactions {'commands':["
                        + joinCalls(steps, "{'command':'redis.call','payload':{'args':[%s]}}") + "]}";
            default -> "MULTI;" + String.join(";", steps) + ";EXEC";
        };
    }

    private static String joinCalls(List<String> commands, String format) {
        return commands.stream()
                .map(command -> format.formatted("'" + command.replace(" ", "','") + "'"))
                .collect(Collectors.joining(","));
    }

    private String dependentCommands() {
        String room = room();
        String read = "XREADGROUP GROUP g c0 COUNT " + count() + " STREAMS ";
        String range = " " + id() + " + COUNT " + count();
        return switch (random.nextInt(10)) {
            case 0 -> "XACK " + room + " g " + ids(100) + ";" + read + room + pick(" >", " 0");
            case 1 -> read + room + " >;" + read + "@0 @1 > >";
            case 2 -> "XGROUP SETID " + room + " g " + id() + ";" + read + room + " >";
            case 3 -> "RENAME " + room + " @2;XRANGE @2" + range + ";RENAME @2 " + room;
            case 4 -> "COPY " + room + " @2;" + read + "@2 >;DEL @2";
            case 5 -> "XCLAIM " + room + " g c0 0 " + ids(20) + " FORCE JUSTID;" + read + room + " 0";
            case 6 -> "XRANGE @0" + range + ";XRANGE @1" + range;
            default -> command().replaceAll("MULTI;|;EXEC| BLOCK 1", "");
        };
    }

    private String request() {
        String room = " /streams/" + room();
        String receipts =
                IntStream.range(0, 100).mapToObj(_ -> "'" + offset() + "'").collect(Collectors.joining(","));
        return switch (random.nextInt(10)) {
            case 0 -> "GET" + room + "/events?from=" + offset() + "&limit=" + count() + pick("", "&wait_ms=1");
            case 1 -> "GET" + room + "/events?from=" + offset() + "&limit=" + count() + "&reverse=true";
            case 2 -> "GET" + room + "/events/" + offset();
            case 3 -> "GET" + room + "/events?limit=1000&correlation_id=c" + random.nextInt(50);
            case 4, 5 ->
                "POST" + room + "/groups/h/receive {'consumer':'c','limit':" + count() + pick("}", ",'wait_ms':1}");
            case 6 -> "POST" + room + "/groups/h/" + pick("nack", "reject", "ack") + " {'receipts':[" + receipts + "]}";
            case 7 ->
                "POST /command {'command':'stream.redrive','payload':{'room':'" + room() + "','group':'h','offsets':["
                        + receipts.replace("'", "") + "]}}";
            case 8 -> pick("room_read ", "room_get_event ") + room() + " " + offset();
            default ->
                "POST /command {'command':'redis.call','payload':{'args':['XRANGE','" + room() + "','" + id()
                        + "','+','COUNT','" + count() + "']}}";
        };
    }

    private String pick(String... choices) {
        return List.of(choices).get(random.nextInt(choices.length));
    }

    private String room() {
        return pick("@0", "@1");
    }

    private int id() {
        return 1 + random.nextInt(lastId);
    }

    private String ids(int count) {
        return IntStream.range(0, count).mapToObj(_ -> id() + "-0").collect(Collectors.joining(" "));
    }

    private int offset() {
        return random.nextInt(lastId / 2);
    }

    private int count() {
        return 1 + random.nextInt(random.nextInt(8) == 0 ? 400 : 12);
    }
}
