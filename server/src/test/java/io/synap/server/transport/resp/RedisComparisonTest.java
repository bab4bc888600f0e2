package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.synap.server.testkit.TestSeed;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Sends the same commands to Synap and Redis 7.0 and expects identical reply bytes. Skipped if Redis is not installed.
 */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
@Tag("ci")
public class RedisComparisonTest {
    private static final long SEED = TestSeed.get();
    private static final int RANDOM_COMMANDS = 8_000;

    private static @Nullable RedisProcess redis;
    private static int redisPort;

    @BeforeAll
    static void startRedis() throws IOException {
        RedisProcess started = RedisProcess.start();
        redis = started;
        redisPort = started == null ? 0 : started.port();
    }

    @AfterAll
    static void stopRedis() {
        if (redis != null) {
            redis.close();
        }
    }

    @Test
    void repliesToFixedCommandListMatchRedis() throws IOException {
        assumeRedis();
        List<List<String>> script = script("/resp/comparison.txt");
        try (RespTestServer server = RespTestServer.start()) {
            for (int version = 2; version <= 3; version++) {
                compare(server, version, script);
            }
        }
    }

    @Test
    void repliesToFixedStreamCommandListMatchRedis() throws IOException {
        assumeRedis();
        List<List<String>> script = script("/resp/comparison-streams.txt");
        try (RespTestServer server = RespTestServer.start()) {
            for (int version = 2; version <= 3; version++) {
                compare(server, version, script);
            }
        }
    }

    @Test
    void repliesToRandomStreamCommandsMatchRedis() throws IOException {
        assumeRedis();
        try (RespTestServer server = RespTestServer.start()) {
            for (int version = 2; version <= 3; version++) {
                compare(server, version, StreamCommandGenerator.session(new SplittableRandom(SEED + version)));
            }
        }
    }

    @Test
    void messagesOfRandomPubSubSessionMatchValkey() throws IOException {
        List<PubSubCommandGenerator.Step> script = PubSubCommandGenerator.script(new SplittableRandom(SEED), 2000);
        // Since Redis 7.2, a client that publishes to itself gets the reply before the message.
        try (RedisComparisonFixture peers = RedisComparisonFixture.valkey(2);
                RespTestServer server = RespTestServer.onOneLoop()) {
            List<String> expected = PubSubCommandGenerator.play(peers.theirs().port(), script);
            List<String> actual = PubSubCommandGenerator.play(server.port(), script);
            for (int i = 0; i < script.size(); i++) {
                assertThat(actual.get(i)).as("seed %d", SEED).isEqualTo(expected.get(i));
            }
        }
    }

    @Test
    void repliesToRandomCommandsMatchRedis() throws IOException {
        assumeRedis();
        try (RespTestServer server = RespTestServer.start()) {
            for (int version = 2; version <= 3; version++) {
                compare(server, version, randomSession(new SplittableRandom(SEED + version)));
            }
        }
    }

    @Test
    void slowlogEntriesMatchRedis() throws IOException {
        assumeRedis();
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection ours = new RawRespConnection(server.port());
                RawRespConnection theirs = new RawRespConnection(redisPort)) {
            assertThat(slowLog(ours)).isEqualTo(slowLog(theirs));
        }
    }

    /** Returns the slow log entries of some commands, without ids, timestamps, durations and addresses. */
    private static String slowLog(RawRespConnection client) throws IOException {
        client.call("CONFIG", "SET", "slowlog-log-slower-than", "0");
        client.call("SLOWLOG", "RESET");
        client.call("CLIENT", "SETNAME", "me");
        client.call("SET", "a", "x".repeat(128));
        client.call("SET", "a", "x".repeat(129));
        String[] many = new String[33];
        Arrays.fill(many, "k");
        many[0] = "DEL";
        client.call(many);
        client.call("NOSUCH", "b");
        client.call("APPEND", "a");
        client.call("KEYS", "n*");
        String entries = client.call("SLOWLOG", "GET", "-1");
        client.call("CONFIG", "SET", "slowlog-log-slower-than", "-1");
        client.call("SLOWLOG", "RESET");
        return entries.replaceAll(":\\d+\r\n:\\d+\r\n:\\d+\r\n", "")
                .replaceAll("\\$\\d+\r\n127\\.0\\.0\\.1:\\d+\r\n", "");
    }

    @Test
    void protocolErrorsMatchRedis() throws IOException {
        assumeRedis();
        try (RespTestServer server = RespTestServer.start()) {
            for (String bytes : List.of(
                    "*1\r\n:1\r\n",
                    "*abc\r\n",
                    "*1\r\n$abc\r\n",
                    "*1\r\n$-5\r\n",
                    "*99999999999\r\n",
                    "set \"a\r\n",
                    "*1\r\n$9999999999\r\n",
                    "PING\r\n*1\r\nx\r\n",
                    "PING \"a b\"\r\n'x\r\n",
                    "*0\r\n*-1\r\n\r\nPING\r\nQUIT\r\n",
                    "ECHO \"a\\x41\\n\\\"\"\r\nECHO 'a\\'b\\n'\r\nQUIT\r\n")) {
                assertThat(untilClosed(server.port(), bytes)).as(bytes).isEqualTo(untilClosed(redisPort, bytes));
            }
        }
    }

    private static void assumeRedis() {
        assumeTrue(redis != null, "redis-server is not installed, so there is nothing to compare with");
    }

    private static String untilClosed(int port, String bytes) throws IOException {
        try (RawRespConnection client = new RawRespConnection(port)) {
            client.send(bytes);
            return client.untilClosed();
        }
    }

    private static void compare(RespTestServer server, int version, List<List<String>> commands) throws IOException {
        try (RawRespConnection ours = new RawRespConnection(server.port());
                RawRespConnection theirs = new RawRespConnection(redisPort)) {
            hello(ours, theirs, version);
            long startNanos = System.nanoTime();
            for (int i = 0; i < commands.size(); i++) {
                List<String> command = commands.get(i);
                String expected = theirs.call(command.toArray(String[]::new));
                String actual = ours.call(command.toArray(String[]::new));
                if (command.getFirst().equals("ttl") && expected.matches(":[1-9]\\d*\r\n")) {
                    // Our key got its expiry after theirs, and our server is asked between two readings of theirs.
                    long laterSeconds = number(theirs.call(command.toArray(String[]::new)));
                    long elapsedSeconds = Math.round((System.nanoTime() - startNanos) / 1e9);
                    assertThat(number(actual))
                            .as("RESP%d, command %d: %s", version, i, command)
                            .isBetween(laterSeconds, number(expected) + elapsedSeconds);
                } else if (!actual.equals(expected)) {
                    // Masking takes longer than the command.
                    assertThat(masked(actual))
                            .as("RESP%d, seed %d, command %d: %s", version, SEED, i, command)
                            .isEqualTo(masked(expected));
                }
                if (command.getFirst().equals("reset")) {
                    hello(ours, theirs, version);
                }
            }
        }
    }

    private static long number(String reply) {
        return Long.parseLong(reply.strip().substring(1));
    }

    /**
     * Masks values that depend on the time or on how Redis stores a stream: Redis does not know a group's lag once
     * events were removed. Redis 7.0 also lacks the time of a consumer's last event.
     */
    private static String masked(String reply) {
        return reply.replaceAll("(radix-tree-(keys|nodes)\r\n:)\\d+", "$1#")
                .replaceAll("(lag\r\n)(:\\d+|\\$-1|_)", "$1#")
                .replaceAll("\\$\\d+\r\n(inactive|active-time)\r\n:-?\\d+\r\n", "")
                .replaceAll("[*%]\\d+(\r\n\\$4\r\nname\r\n.*\r\n.*\r\n.*\r\n(pending|seen-time)\r\n)", "#$1")
                .replaceAll("(idle\r\n:)\\d+", "$1#")
                .replaceAll(":1\\d{12}\r\n", ":#\r\n")
                .replaceAll("(?<=\r\n|^)1\\d{12}-\\d+\r\n", "#-#\r\n")
                .replaceAll("(\\*4\r\n\\$\\d+\r\n\\d+-\\d+\r\n\\$\\d+\r\n[a-z0-9]+\r\n:)\\d+", "$1#");
    }

    private static void hello(RawRespConnection ours, RawRespConnection theirs, int version) throws IOException {
        String expected = theirs.call("HELLO", "" + version).replaceFirst("(id\\r\\n):\\d+", "$1");
        String actual = ours.call("HELLO", "" + version).replaceFirst("(id\\r\\n):\\d+", "$1");
        assertThat(actual.replaceFirst("\\$\\d+\r\n7\\.[.\\d]+", ""))
                .isEqualTo(expected.replaceFirst("\\$\\d+\r\n7\\.[.\\d]+", ""));
    }

    public static List<List<String>> script(String resource) throws IOException {
        try (InputStream in = RedisComparisonTest.class.getResourceAsStream(resource)) {
            String text = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.US_ASCII);
            List<List<String>> script = new ArrayList<>();
            for (String line : text.lines().toList()) {
                if (!line.startsWith("#")) {
                    script.add(words(line));
                }
            }
            return script;
        }
    }

    /** Splits a line; in double quotes only {@code \" \\ \xFF} are used. */
    private static List<String> words(String line) {
        List<String> words = new ArrayList<>();
        int at = 0;
        while (at < line.length()) {
            if (line.charAt(at) == ' ') {
                at++;
            } else if (line.charAt(at) != '"') {
                int end = line.indexOf(' ', at);
                words.add(line.substring(at, end < 0 ? line.length() : end));
                at = end < 0 ? line.length() : end;
            } else {
                StringBuilder word = new StringBuilder();
                at++;
                while (line.charAt(at) != '"') {
                    if (line.startsWith("\\x", at)) {
                        word.append((char) Integer.parseInt(line.substring(at + 2, at + 4), 16));
                        at += 4;
                    } else {
                        at += line.charAt(at) == '\\' ? 1 : 0;
                        word.append(line.charAt(at++));
                    }
                }
                words.add(word.toString());
                at++;
            }
        }
        return words;
    }

    public static List<List<String>> randomSession(SplittableRandom random) {
        List<List<String>> commands = new ArrayList<>();
        commands.add(List.of("flushall"));
        for (int i = 0; i < RANDOM_COMMANDS; i++) {
            commands.add(randomCommand(random));
        }
        return commands;
    }

    private static List<String> randomCommand(SplittableRandom random) {
        String key = "k" + random.nextInt(12);
        String other = "k" + random.nextInt(12);
        String value = randomValue(random);
        String number = "" + (random.nextInt(200) - 100);
        return switch (random.nextInt(30)) {
            case 0, 1, 2 -> List.of("SET", key, value);
            case 3 -> List.of("SET", key, value, random.nextBoolean() ? "NX" : "XX", "GET");
            case 4 -> List.of("SET", key, value, "PXAT", "99999999" + random.nextInt(10_000, 99_999));
            case 5 -> List.of("SET", key, value, "KEEPTTL");
            case 6, 7 -> List.of("GET", key);
            case 8 -> List.of("MGET", key, other, "k1");
            case 9 -> List.of("MSET", key, value, other, number);
            case 10 -> List.of("MSETNX", key, value, other, number);
            case 11 -> List.of("INCRBY", key, number);
            case 12 -> List.of("DECR", key);
            case 13 -> List.of("APPEND", key, value.substring(0, Math.min(5, value.length())));
            case 14 -> List.of("GETRANGE", key, number, "" + (random.nextInt(200) - 100));
            case 15 -> List.of("SETRANGE", key, "" + random.nextInt(60), value);
            case 16 -> List.of("STRLEN", key);
            case 17 -> List.of("DEL", key, other);
            case 18 -> List.of("EXISTS", key, other, key);
            case 19 -> List.of("RENAME", key, other);
            case 20 -> List.of("RENAMENX", key, other);
            case 21 -> List.of("COPY", key, other, "REPLACE");
            case 22 -> List.of("PEXPIREAT", key, "99999999" + random.nextInt(10_000, 99_999), rule(random));
            case 23 -> List.of("PEXPIRETIME", key);
            case 24 -> List.of("PERSIST", key);
            case 25 -> List.of("GETDEL", key);
            case 26 -> List.of("GETSET", key, value);
            case 27 -> List.of("GETEX", key, "PXAT", "99999999" + random.nextInt(10_000, 99_999));
            case 28 -> List.of("EXPIREAT", key, "" + random.nextInt(3));
            default -> List.of(random.nextBoolean() ? "DBSIZE" : "PING");
        };
    }

    private static String rule(SplittableRandom random) {
        return List.of("NX", "XX", "GT", "LT").get(random.nextInt(4));
    }

    private static String randomValue(SplittableRandom random) {
        if (random.nextInt(3) == 0) {
            return Long.toString(random.nextLong() >> random.nextInt(64));
        }
        int length = random.nextInt(20) == 0 ? random.nextInt(40_000) : random.nextInt(40);
        StringBuilder text = new StringBuilder(length);
        for (int i = 0; i < length; i++) {
            text.append((char) random.nextInt(256));
        }
        return text.toString();
    }
}
