package io.synap.server.transport.resp.stats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.synap.server.Eventually;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A command that yields or blocks is recorded once, with its execution time. The tests compare measurements with each
 * other, so they hold at any speed. The server has one event loop, so a reply proves that earlier tasks have ended.
 */
@Timeout(120)
class CommandTimingTest {
    private static final String ENDLESS_SCRIPT = "while true do end";
    private static final String SET_SCRIPT = "for i = 1, ARGV[1] do redis.call([[SET]], [[k]] .. i, i) end";
    private static final String KV = "kv_operation_duration_seconds";
    private static final String QUEUE = "queue_operation_duration_seconds";

    private final TestHttpClient http = new TestHttpClient();
    private final Set<Thread> earlierThreads = Thread.getAllStackTraces().keySet();
    private TestServer server;
    private RespClient client;
    private RespClient other;

    /** The count and the sum of a histogram. */
    private record Durations(long count, double micros) {}

    @BeforeEach
    void start() throws IOException {
        server = TestServer.start(
                "persistence.enabled=false",
                "metrics.host=false",
                "server.event_loops=1",
                "scripts.time_millis_max=120000",
                "scripts.loop_time_millis_max=120000",
                "resp.slowlog_slower_than_micros=0",
                "resp.slowlog_entries_max=4096");
        client = new RespClient(server.respPort());
        other = new RespClient(server.respPort());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        other.close();
        http.shutdownNow();
        server.close();
    }

    @Test
    void scriptThatYieldsIsRecordedOnceWithAllItsSlices() throws Exception {
        long startNanos = System.nanoTime();
        client.send("EVAL", ENDLESS_SCRIPT, "0");
        client.flush();
        killScript();
        assertThat(client.receive()).isInstanceOf(RespClient.ErrorReply.class);
        double clientMicros = microsSince(startNanos);

        long micros = onlySlowLogMicros("EVAL");
        assertThat((double) micros).isLessThanOrEqualTo(clientMicros);
        assertThat(commandStatsMicros("eval")).isEqualTo(micros);
        assertThat(kv("other").micros()).isGreaterThanOrEqualTo((double) micros);
    }

    @Test
    void scriptThatOutlivesItsConnectionIsRecordedWhenItEnds() throws Exception {
        Object id = client.call("CLIENT", "ID");
        client.send("EVAL", ENDLESS_SCRIPT, "0");
        client.flush();
        Eventually.holds(() -> String.valueOf(other.call("CLIENT", "LIST")).contains("cmd=eval"));
        assertThat(other.call("CLIENT", "KILL", "ID", String.valueOf(id))).isEqualTo(1L);
        Eventually.holds(() -> String.valueOf(other.call("INFO", "clients")).contains("connected_clients:1\r"));
        assertThat(slowLogMicros("EVAL")).isEmpty();

        killScript();

        Eventually.holds(() -> !slowLogMicros("EVAL").isEmpty());
        assertThat(onlySlowLogMicros("EVAL")).isEqualTo(commandStatsMicros("eval"));
    }

    @Test
    void commandsOfAScriptAddOnlyTheirOwnTime() throws Exception {
        long startNanos = System.nanoTime();
        client.call("EVAL", SET_SCRIPT, "0", "50000");
        double clientMicros = microsSince(startNanos);

        Durations sets = kv("set");
        assertThat(sets.count()).isEqualTo(50_000);
        assertThat(sets.micros()).isPositive().isLessThanOrEqualTo(clientMicros);
        assertThat(sets.micros()).isLessThanOrEqualTo((double) onlySlowLogMicros("EVAL"));
        assertThat((double) commandStatsMicros("set")).isCloseTo(sets.micros(), within(2.0));
        assertThat(slowLogMicros("SET")).isEmpty();
    }

    @Test
    void commandsOfAScriptTakeNoTimeFromThoseOfTheFastPath() throws Exception {
        // A threshold of 0 would turn off the fast path.
        client.call("CONFIG", "SET", "slowlog-log-slower-than", "1");
        for (int i = 0; i < 100; i++) {
            client.call("GET", "k");
        }
        long getMicros = commandStatsMicros("get");

        client.call("EVAL", SET_SCRIPT, "0", "1000");

        assertThat(commandStatsMicros("get")).isEqualTo(getMicros);
    }

    @Test
    void commandsOfATransactionAddOnlyTheirOwnTime() throws Exception {
        client.call("MULTI");
        for (int i = 0; i < 100; i++) {
            client.call("SET", "k" + i, "v");
        }
        client.call("EXEC");

        Durations sets = kv("set");
        assertThat(sets.count()).isEqualTo(100);
        assertThat(sets.micros()).isPositive().isLessThanOrEqualTo((double) onlySlowLogMicros("EXEC"));
    }

    @Test
    void slicedKeysHasTheSameTimeInTheSlowLogAndTheMetrics() throws Exception {
        client.call("EVAL", SET_SCRIPT, "0", "20000");

        assertThat((List<?>) client.call("KEYS", "*")).hasSize(20_000);

        assertRecordedOnce("KEYS", kv("keys"));
    }

    @Test
    void slicedStreamReadHasTheSameTimeInTheSlowLogAndTheMetrics() throws Exception {
        client.call("EVAL", "for i = 1, 5000 do redis.call('XADD', 's', '*', 'n', i) end", "0");

        assertThat((List<?>) client.call("XRANGE", "s", "-", "+")).hasSize(5000);

        assertRecordedOnce("XRANGE", durations("stream_operation_duration_seconds", "operation=\"consume\""));
    }

    @Test
    void slicedKeysAndStreamReadsIncludeAllTheirSlices() throws Exception {
        client.call("EVAL", SET_SCRIPT, "0", "100000");
        client.call("EVAL", "for i = 1, 50000 do redis.call('XADD', 's', '*', 'n', i) end", "0");

        assertIncludesItsSlices("KEYS", "*absent");
        assertIncludesItsSlices("XRANGE", "s", "-", "+");
    }

    @Test
    void slicedCommandWithManyKeysHasTheSameTimeInTheSlowLogAndTheMetrics() throws Exception {
        client.call(
                Stream.concat(Stream.of("EXISTS"), IntStream.range(0, 150_000).mapToObj(i -> "k" + i))
                        .toArray(String[]::new));

        assertRecordedOnce("EXISTS", kv("exists"));
    }

    @Test
    void slowCommandAddsNoTimeToTheOthersOfItsPipeline() throws Exception {
        // A threshold of 0 would turn off the fast path.
        client.call("CONFIG", "SET", "slowlog-log-slower-than", "1");
        long startNanos = System.nanoTime();
        for (int i = 0; i < 100; i++) {
            client.send("GET", "k");
        }
        // A script in a transaction cannot yield.
        client.send("MULTI");
        client.send("EVAL", "for i = 1, 5e6 do end", "0");
        client.send("EXEC");
        client.flush();
        for (int i = 0; i < 103; i++) {
            client.receive();
        }
        client.call("PING");
        double clientMicros = microsSince(startNanos);

        Durations gets = kv("get");
        assertThat(gets.count()).isEqualTo(100);
        assertThat(gets.micros() + onlySlowLogMicros("EXEC")).isLessThanOrEqualTo(clientMicros);
    }

    @Test
    void commandsAreTimedWhileTheSlowLogIsOff() throws Exception {
        client.call("CONFIG", "SET", "slowlog-log-slower-than", "-1");
        client.call("EVAL", SET_SCRIPT, "0", "2000");
        client.call("KEYS", "*");

        assertThat(slowLogMicros("KEYS")).isEmpty();
        assertThat((double) commandStatsMicros("keys")).isCloseTo(kv("keys").micros(), within(2.0));
    }

    @Test
    void scriptThatYieldsOverHttpEntersTheSlowLogOnce() throws Exception {
        long startNanos = System.nanoTime();
        var response = http.sendAsync(
                server.request("/api/v1/scripts/eval").asJson().post("{\"script\":\"" + ENDLESS_SCRIPT + "\"}"));
        killScript();
        assertThat(response.get().body()).contains("killed");
        double clientMicros = microsSince(startNanos);

        assertThat((double) onlySlowLogMicros("EVAL")).isPositive().isLessThanOrEqualTo(clientMicros);
    }

    @Test
    void commandsOfAScriptOverWebSocketAreInTheMetrics() throws Exception {
        try (JsonWebSocketClient socket = new JsonWebSocketClient(http, server.httpPort(), "/ws", null)) {
            socket.ask("script.eval", "{'script':'" + SET_SCRIPT + "','args':['2000']}");
            socket.ask("redis.call", "{'args':['KEYS','*']}");
        }

        assertThat(kv("set").count()).isEqualTo(2000);
        assertThat(kv("set").micros())
                .isPositive()
                .isLessThanOrEqualTo(kv("other").micros());
        assertThat(slowLogMicros("KEYS")).hasSize(1);
    }

    @Test
    void slicedReadOverWebSocketEntersTheSlowLogOnce() throws Exception {
        client.call("EVAL", SET_SCRIPT, "0", "50000");
        try (JsonWebSocketClient socket = new JsonWebSocketClient(http, server.httpPort(), "/ws", null)) {
            socket.ask("kv.get", "{'key':'k1'}");
            socket.ask("kv.keys", "{'pattern':'*absent'}");
        }

        assertThat((double) onlySlowLogMicros("kv.keys"))
                .isPositive()
                .isLessThanOrEqualTo(kv("keys").micros());
        assertThat(slowLogMicros("kv.get")).isEmpty();
    }

    @Test
    void blockedTimeOfARedisCommandIsNotRecorded() throws Exception {
        other.call("QCREATE", "q");
        long startNanos = System.nanoTime();
        client.send("QRECEIVE", "q", "c", "WAIT", "60000");
        client.flush();
        double blockedMicros = publishAfterBlocking();
        assertThat((List<?>) client.receive()).hasSize(1);
        double clientMicros = microsSince(startNanos);

        Durations receives = durations(QUEUE, "operation=\"receive\"");
        assertRecordedOnce("QRECEIVE", receives);
        assertThat(receives.micros()).isLessThanOrEqualTo(clientMicros - blockedMicros);
    }

    @Test
    void blockedTimeOfALongPollIsNotRecorded() throws Exception {
        other.call("QCREATE", "q");
        // The first request loads classes, which would hide the blocked time.
        assertThat(kv("get").count()).isZero();
        long startNanos = System.nanoTime();
        var response = http.sendAsync(
                server.request("/api/v1/queues/q/receive").asJson().post("{\"wait_ms\":30000}"));
        double blockedMicros = publishAfterBlocking();
        assertThat(response.get().body()).contains("hello");
        other.call("PING");
        double unblockedMicros = microsSince(startNanos) - blockedMicros;

        assertThat(List.of(
                        durations(QUEUE, "operation=\"receive\""),
                        durations("http_request_duration_seconds", "path=\"[^\"]*/receive\"")))
                .allSatisfy(receives -> {
                    assertThat(receives.count()).isEqualTo(1);
                    assertThat(receives.micros()).isPositive().isLessThanOrEqualTo(unblockedMicros);
                });
    }

    /** Lets the consumer of {@code q} wait, and wakes it. Returns a lower bound of the time that it was blocked. */
    private double publishAfterBlocking() throws IOException {
        Eventually.until(() -> server.node().waiters().queueWaiterCount("q".getBytes(StandardCharsets.UTF_8)) == 1);
        other.call("PING");
        long startNanos = System.nanoTime();
        other.call("BLPOP", "absent", "0.3");
        double blockedMicros = microsSince(startNanos);
        other.call("QPUBLISH", "q", "hello");
        return blockedMicros;
    }

    /** SCRIPT KILL succeeds only after the script has yielded. */
    private void killScript() {
        Eventually.holds(() -> "OK".equals(other.call("SCRIPT", "KILL")));
    }

    /** The slices take most of the event loop's CPU time. Other load can only lengthen their recorded time. */
    private void assertIncludesItsSlices(String... command) throws IOException {
        // The first call loads classes.
        client.call(command);
        client.call("SLOWLOG", "RESET");
        long cpuNanosBefore = eventLoopCpuNanos();
        client.call(command);
        long cpuMicros = (eventLoopCpuNanos() - cpuNanosBefore) / 1000;

        assertThat(cpuMicros).isPositive();
        assertThat(onlySlowLogMicros(command[0])).as(command[0]).isGreaterThanOrEqualTo(cpuMicros / 5);
    }

    private long eventLoopCpuNanos() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread ->
                        !earlierThreads.contains(thread) && thread.getName().contains("eventloop"))
                .mapToLong(thread -> ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId()))
                .sum();
    }

    private void assertRecordedOnce(String command, Durations durations) throws IOException {
        long micros = onlySlowLogMicros(command);
        assertThat(durations.count()).isEqualTo(1);
        assertThat(durations.micros()).isCloseTo((double) micros, within(2.0));
        assertThat(commandStatsMicros(command)).isEqualTo(micros);
    }

    private static double microsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e3;
    }

    private long onlySlowLogMicros(String command) throws IOException {
        List<Long> micros = slowLogMicros(command);
        assertThat(micros).as("the slow log entries of %s", command).hasSize(1);
        return micros.getFirst();
    }

    private List<Long> slowLogMicros(String command) throws IOException {
        return ((List<?>) Objects.requireNonNull(other.call("SLOWLOG", "GET", "-1")))
                .stream()
                        .map(entry -> (List<?>) entry)
                        .filter(entry -> command.equals(((List<?>) entry.get(3)).getFirst()))
                        .map(entry -> (Long) entry.get(2))
                        .toList();
    }

    private long commandStatsMicros(String command) throws IOException {
        Matcher line = Pattern.compile("(?i)cmdstat_" + command + ":calls=\\d+,usec=(\\d+)")
                .matcher(String.valueOf(other.call("INFO", "commandstats")));
        assertThat(line.find()).as("the statistics of %s", command).isTrue();
        return Long.parseLong(line.group(1));
    }

    private Durations kv(String operation) throws IOException, InterruptedException {
        return durations(KV, "operation=\"" + operation + "\"");
    }

    /** Sums the series of a histogram whose labels contain a match of the pattern. */
    private Durations durations(String histogram, String labelPattern) throws IOException, InterruptedException {
        String page = http.send(server.request("/metrics")).body();
        return new Durations(
                (long) sum(page, histogram + "_count", labelPattern),
                1e6 * sum(page, histogram + "_sum", labelPattern));
    }

    private static double sum(String page, String series, String labelPattern) {
        return Pattern.compile("(?m)^synap_" + series + "\\{.*" + labelPattern + ".* (?<value>\\S+)$")
                .matcher(page)
                .results()
                .mapToDouble(match -> Double.parseDouble(match.group("value")))
                .sum();
    }
}
