package io.synap.server.logs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.management.OperatingSystemMXBean;
import io.synap.analysis.parse.Level;
import io.synap.server.Eventually;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Prints the speed and the size of the index. The lines are the messages of ten systems of Loghub in one layout, spread over a
 * day. Each number of three or more digits is drawn again: mostly from 1,000 values for its place, otherwise from all values of its
 * length. {@code -Dsynap.lines} says how many; the records of 10 million take about 1 GB of memory.
 */
@EnabledIfSystemProperty(named = "synap.logs", matches = "measure")
@Timeout(3600)
class SearchMeasureTest {
    private static final Path LOGHUB = Path.of(System.getProperty("synap.loghub", "../../shared/data/loghub"));
    private static final int LINES = Integer.getInteger("synap.lines", 10_000_000);
    private static final int REQUEST_LINES = 4000;
    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
    private static final long END_MILLIS = System.currentTimeMillis();
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'").withZone(ZoneOffset.UTC);
    private static final Pattern NUMBER = Pattern.compile("\\d{3,}");
    private static final Pattern CELL = Pattern.compile("(?:^|,)(?:\"((?:[^\"]++|\"\")*+)\"|([^,]*))");

    private static final List<String> REQUESTS = List.of(
            "/search?level=warn&q=connection",
            "/search?source=HDFS&q=\"Receiving block\"",
            "/search?level__gte=warn&q=(failed OR error) NOT interrupt*",
            "/search?level=info&q=10.251.73.*",
            "/search?level=info&q=\"for from\"",
            "/search?level=error&q=nosuchword",
            "/search?level__gte=info&q=*exception",
            "/search?level=info&q=\"from 10\"&count=true",
            "/search/histogram?q=block",
            "/search/histogram?by=level",
            "/search/values?field=pattern_id&level=info");

    @TempDir
    Path folder;

    private final Random random = new Random(1);

    /** The level, the component and the message of each line. */
    private static List<String> messages(Path system) throws IOException {
        List<List<String>> rows =
                Files.readAllLines(system.resolve(system.getFileName() + "_2k.log_structured.csv")).stream()
                        .map(row -> CELL.matcher(row)
                                .results()
                                .map(cell -> Objects.requireNonNullElse(cell.group(1), cell.group(2)))
                                .toList())
                        .toList();
        List<String> head = rows.getFirst();
        return rows.stream()
                .skip(1)
                .map(row -> {
                    Level level = head.contains("Level") ? Level.of(row.get(head.indexOf("Level"))) : Level.UNKNOWN;
                    return (level == Level.UNKNOWN ? Level.INFO : level) + " ["
                            + (head.contains("Component") ? row.get(head.indexOf("Component")) : "main") + "] "
                            + row.get(head.indexOf("Content"));
                })
                .toList();
    }

    private String fresh(String message) {
        return NUMBER.matcher(message).replaceAll(number -> {
            int digits = number.group().length();
            if (number.start() > 0 && message.charAt(number.start() - 1) == '.' && digits == 3) {
                return number.group();
            }
            Random from = random.nextInt(4) == 0 ? random : new Random(number.start() * 7919L + random.nextInt(1000));
            return from.ints(digits, 0, 10).mapToObj(Integer::toString).collect(Collectors.joining());
        });
    }

    private LogServer start(String freeBytesMin) {
        return LogServer.start(
                "persistence.enabled=true",
                "persistence.dir=" + folder,
                "memory.max=2gb",
                "logs.retention_bytes=0",
                "logs.search_timeout_millis=60000",
                "logs.index_free_bytes_min=" + freeBytesMin);
    }

    /** Returns the bytes of the lines. */
    private long send(Searches project, int lines) throws IOException {
        Map<String, List<String>> systems = new TreeMap<>();
        try (Stream<Path> all = Files.list(LOGHUB)) {
            for (Path system : all.filter(Files::isDirectory).toList()) {
                systems.put(system.getFileName().toString(), messages(system));
            }
        }
        List<String> names = List.copyOf(systems.keySet());
        long bytes = 0;
        for (int sent = 0; sent < lines; ) {
            String source = names.get(sent / REQUEST_LINES % names.size());
            List<String> messages = Objects.requireNonNull(systems.get(source));
            StringBuilder body = new StringBuilder();
            for (int end = Math.min(lines, sent + REQUEST_LINES); sent < end; sent++) {
                TIME.formatTo(Instant.ofEpochMilli(END_MILLIS - DAY_MILLIS + DAY_MILLIS * sent / lines), body);
                body.append(' ')
                        .append(fresh(messages.get(random.nextInt(messages.size()))))
                        .append('\n');
            }
            bytes += body.length();
            Eventually.untilAskingRarely(() -> project.server()
                            .post(project.path("/logs?source=" + source), body.toString())
                            .status()
                    != 429);
        }
        Eventually.untilAskingRarely(
                () -> project.ask("/streaming/stats").ok().path("lines").asLong() == lines);
        return bytes;
    }

    private static long cpuNanos() {
        return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime();
    }

    private static long cpuNanos(String thread) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(each -> each.getName().equals(thread))
                .mapToLong(each -> ManagementFactory.getThreadMXBean().getThreadCpuTime(each.threadId()))
                .sum();
    }

    @Test
    void indexAndSearch() throws IOException {
        assumeTrue(Files.isDirectory(LOGHUB));
        String id;
        long raw;
        // The index is paused, so that the CPU time of the second server is that of indexing alone.
        try (LogServer server = start("64tb")) {
            Searches project = Searches.ofNewProject(server);
            id = project.project();
            raw = send(project, LINES);
        }
        try (LogServer server = start("0")) {
            Searches project = new Searches(server, id);
            long cpu = cpuNanos();
            LongAdder indexed = server.store().counters().indexed;
            while (indexed.sum() < LINES) {
                long before = indexed.sum();
                Eventually.untilAskingRarely(() -> indexed.sum() > before);
            }
            long bytes = project.await(LINES).path("node_bytes").asLong();
            System.out.printf(
                    "%,d lines of %d bytes: %,.0f lines in a second of the process's CPU; the index has %.2f of their"
                            + " size%n",
                    LINES, raw / LINES, LINES * 1e9 / (cpuNanos() - cpu), bytes / (double) raw);
            System.out.printf(
                    "without merges, Java's compiler and garbage collection: %,.0f lines in a second of CPU%n",
                    LINES * 1e9 / cpuNanos("synap-logs-index"));
            assertThat(bytes).isLessThan(raw * 6 / 10);
            for (String request : REQUESTS) {
                System.out.printf(
                        "%-62s last hour %s, all %s%n",
                        request,
                        time(project, request + "&from=" + (END_MILLIS - DAY_MILLIS / 24)),
                        time(project, request));
            }
        }
    }

    /** The first time, and the median of nine. */
    private static String time(Searches project, String request) {
        String[] parts = request.split("\\?", 2);
        long[] millis = new long[9];
        for (int i = 0; i < millis.length; i++) {
            long start = System.nanoTime();
            LogServer.Answer answer = project.ask(parts[0], parts[1].split("&", -1));
            millis[i] = (System.nanoTime() - start) / 1_000_000;
            assertThat(answer.text()).contains("\"partial\":false");
        }
        long first = millis[0];
        Arrays.sort(millis);
        return String.format(Locale.ROOT, "%4d ms (first %4d)", millis[millis.length / 2], first);
    }

    @Test
    void ingestWithAndWithoutTheIndex() throws IOException {
        assumeTrue(Files.isDirectory(LOGHUB));
        int lines = Math.min(LINES, 1_000_000);
        // The first round lets Java compile.
        for (String freeBytesMin : List.of("0", "64tb", "0")) {
            try (LogServer server = LogServer.start("memory.max=2gb", "logs.index_free_bytes_min=" + freeBytesMin)) {
                long start = System.nanoTime();
                long cpu = cpuNanos();
                send(Searches.ofNewProject(server), lines);
                System.out.printf(
                        "index %s: %,.0f lines/s, and %,.0f in a second of CPU with the sender; %,d were indexed"
                                + " meanwhile%n",
                        freeBytesMin.equals("0") ? "on" : "paused",
                        lines * 1e9 / (System.nanoTime() - start),
                        lines * 1e9 / (cpuNanos() - cpu),
                        server.store().counters().indexed.sum());
            }
        }
    }
}
