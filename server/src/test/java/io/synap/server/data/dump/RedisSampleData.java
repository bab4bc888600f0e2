package io.synap.server.data.dump;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import io.synap.server.transport.resp.RawRespConnection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Keys in every encoding of Redis, and their content as ordinary commands show it. */
public final class RedisSampleData {

    static final String DEADLINE = "4000000000123";

    /** Each is the least or the greatest of an encoding. */
    private static final List<String> NUMBERS = List.of(
            "0",
            "127",
            "128",
            "-1",
            "4095",
            "-4096",
            "4096",
            "32767",
            "-32769",
            "8388607",
            "-8388609",
            "2147483647",
            "-2147483649",
            "9223372036854775807",
            "-9223372036854775808");

    private final RawRespConnection to;

    RedisSampleData(RawRespConnection to) {
        this.to = to;
    }

    private void run(String line, List<String> more) throws IOException {
        List<String> words = new ArrayList<>(List.of(line.split(" ", -1)));
        words.addAll(more);
        assertThat(to.call(words.toArray(String[]::new))).as(line).doesNotStartWith("-");
    }

    void run(String... lines) throws IOException {
        for (String line : lines) {
            run(line, List.of());
        }
    }

    private static List<String> times(int count, IntFunction<List<String>> words) {
        return IntStream.range(0, count).mapToObj(words).flatMap(List::stream).toList();
    }

    private static String noise(int length) {
        return new String(new SplittableRandom(length).ints(length, 0, 256).toArray(), 0, length);
    }

    void addSmall() throws IOException {
        // The sizes of entries at which their trailing size needs another byte.
        List<String> texts =
                new ArrayList<>(List.of("", "007", "-0", "x".repeat(300), noise(63), noise(64), noise(126)));
        IntStream.of(4095, 4096, 16_377, 16_378, 16_379).forEach(length -> texts.add(noise(length)));
        texts.addAll(NUMBERS);
        for (int i = 0; i < texts.size(); i++) {
            run("SET text:" + i, List.of(texts.get(i)));
            run("XADD stream " + (i + 1) + "-" + (100 - i) + " f", List.of(texts.get(i)));
        }
        run("SET", List.of(noise(20), "a binary name"));
        run("RPUSH list", texts);
        run("SADD set:texts", texts);
        run("SADD set:integers", NUMBERS);
        run("HSET hash:large", times(texts.size(), i -> List.of(texts.get(i), "v" + i)));
        run("ZADD sorted:large", times(200, i -> List.of("" + (i - 100) / 4.0, "m" + i)));
        run(
                "SADD set:short 1 -2 3",
                "SADD set:few a b",
                "HSET hash a 1 2 b",
                "ZADD sorted -inf a +inf b 1.5 c -7 8",
                "ZADD sorted:large inf top",
                "PFADD sketch a b c",
                "XADD stream 18446744073709551615-5 a 1 b 2",
                "XGROUP CREATE stream:empty g $ MKSTREAM",
                "XADD stream:trimmed MAXLEN 0 5-5 a b");
        addGroups();
        for (String key : List.of("text:1", "list", "hash", "sorted", "set:few", "stream")) {
            run("PEXPIREAT " + key + " " + DEADLINE);
        }
    }

    /** Events are pending that were trimmed, removed in the middle and removed at the end. */
    private void addGroups() throws IOException {
        for (int i = 1; i <= 150; i++) {
            run("XADD stream:groups " + i + "-1 " + (i % 7 == 0 ? "other 1 " : "") + "f " + i);
        }
        run(
                "XGROUP CREATE stream:groups billing 0",
                "XGROUP CREATE stream:groups late 140-1 ENTRIESREAD 140",
                "XGROUP CREATECONSUMER stream:groups billing idle",
                "XREADGROUP GROUP billing ann COUNT 5 STREAMS stream:groups >",
                "XREADGROUP GROUP billing bob COUNT 5 STREAMS stream:groups >",
                "XREADGROUP GROUP late ann STREAMS stream:groups >",
                "XACK stream:groups billing 4-1",
                "XCLAIM stream:groups billing ann 0 9-1 TIME 1700000000000 RETRYCOUNT 70",
                "XTRIM stream:groups MINID 3",
                "XDEL stream:groups 7-1 120-1 150-1");
    }

    /** Collections with this many items of about 100 bytes. */
    void addLarge(int items) throws IOException {
        String padding = "-".repeat(100);
        run("RPUSH long:list", times(items, i -> List.of(i % 100 + padding)));
        run("SADD {long}:set", times(items, i -> List.of(i + padding)));
        run("HSET long:hash", times(items, i -> List.of("f" + i, i + padding)));
        run("ZADD long:sorted", times(items, i -> List.of(i == 0 ? "-inf" : "" + i / 8.0, i + padding)));
        for (int i = 1; i <= items / 100; i++) {
            run("XADD long:stream " + i + "-0 f " + padding.repeat(120));
        }
        run(
                "XGROUP CREATE long:stream g 0",
                "XREADGROUP GROUP g ann COUNT 3 STREAMS long:stream >",
                "XDEL long:stream 5-0",
                "PEXPIREAT long:list " + DEADLINE,
                "PEXPIREAT long:stream " + DEADLINE,
                "SETRANGE long:text " + items * 100 + " end");
    }

    /** The strings of a flat reply. */
    public static List<String> strings(String reply) {
        List<String> strings = new ArrayList<>();
        for (int at = reply.indexOf('$'); at >= 0; ) {
            int start = reply.indexOf('\n', at) + 1;
            int end = start + Integer.parseInt(reply.substring(at + 1, start - 2));
            strings.add(reply.substring(start, end));
            at = reply.indexOf('$', end);
        }
        return strings;
    }

    List<String> keys() throws IOException {
        return strings(to.call("KEYS", "*"));
    }

    /** By key, of the present database. */
    Map<String, String> content() throws IOException {
        Map<String, String> content = new TreeMap<>();
        for (String key : keys()) {
            content.put(key, to.call("PEXPIRETIME", key) + value(key));
        }
        return content;
    }

    private String value(String key) throws IOException {
        String type = to.call("TYPE", key).strip();
        return type
                + switch (type) {
                    case "+string" -> to.call("GET", key);
                    case "+list" -> to.call("LRANGE", key, "0", "-1");
                    case "+set" ->
                        strings(to.call("SMEMBERS", key)).stream().sorted().toList();
                    case "+zset" -> to.call("ZRANGE", key, "0", "-1", "WITHSCORES");
                    case "+hash" -> {
                        List<String> flat = strings(to.call("HGETALL", key));
                        yield IntStream.range(0, flat.size() / 2)
                                .mapToObj(i -> flat.get(2 * i) + "=" + flat.get(2 * i + 1))
                                .sorted()
                                .toList();
                    }
                    default -> to.call("XRANGE", key, "-", "+") + streamInfo(key);
                };
    }

    /** Without what only some servers show, what they estimate, and when a consumer was seen. */
    private String streamInfo(String key) throws IOException {
        return to.call("XINFO", "STREAM", key, "FULL", "COUNT", "1000")
                .replaceAll("(?s)\r\nentries\r\n.*\r\ngroups\r\n", " ")
                .replaceAll(
                        "\\$\\d+\r\n"
                                + "(radix-tree-\\w+|seen-time|active-time|lag|(idmp|pids|iids|nacked)-\\w+)\r\n"
                                + "[^\r"
                                + "]*\r\n",
                        "")
                .replaceAll("\\*\\d+\r\n", "");
    }

    /** A failure does not show long values. */
    static void assertSame(Map<String, String> actual, Map<String, String> expected) {
        assertThat(actual.keySet()).isEqualTo(expected.keySet());
        assertSoftly(softly -> expected.forEach((key, value) -> {
            if (value.length() < 10_000) {
                softly.assertThat(actual.get(key)).as(key).isEqualTo(value);
            } else {
                softly.assertThat(value.equals(actual.get(key))).as(key).isTrue();
            }
        }));
    }
}
