package io.synap.server.logs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.management.OperatingSystemMXBean;
import io.synap.analysis.parse.Level;
import io.synap.server.Eventually;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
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
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Prints the speed and the size of the index. The lines are the messages of ten systems of Loghub in one layout, spread over a
 * day. Each number of three or more digits is drawn again: mostly from 1,000 values for its place, otherwise from all values of its
 * length. {@code -Dsynap.lines} says how many; the records of 10 million take about 1 GB of memory. The rates are
 * measured with a tenth of them.
 */
@EnabledIfSystemProperty(named = "synap.logs", matches = "measure")
@Timeout(3600)
class SearchMeasureTest {
    private static final Path LOGHUB = Path.of(System.getProperty("synap.loghub", "../../shared/data/loghub"));
    private static final int LINES = Integer.getInteger("synap.lines", 10_000_000);
    private static final int RATE_LINES = LINES / 10;
    private static final int REQUEST_LINES = 4000;
    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
    private static final long END_MILLIS = System.currentTimeMillis();
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'").withZone(ZoneOffset.UTC);
    /** The later parts of an address stay. */
    private static final Pattern NUMBER = Pattern.compile("\\d{4,}|(?<![.\\d])\\d{3}");

    private static final String HANDLERS = "synap-logs-.*-\\d+";
    private static final Pattern CELL = Pattern.compile("(?:^|,)(?:\"((?:[^\"]++|\"\")*+)\"|([^,]*))");

    private static final List<String> REQUESTS = List.of(
            "/search?level=warn&q=connection",
            "/search?source=HDFS&q=\"Receiving block\"",
            "/search?level__gte=warn&q=(failed OR error) NOT interrupt*",
            "/search?level=info&q=10.251.73.*",
            "/search?level=info&q=\"for from\"",
            "/search?level=error&q=nosuchword",
            "/search?level__gte=info&q=*exception",
            "/search?level__gte=info&q=*nosuchword*",
            "/search?level=info&q=\"from 10\"&count=true",
            "/search/histogram?q=block",
            "/search/histogram?by=level",
            "/search/values?field=pattern_id&level=info");

    @TempDir
    Path folder;

    private final SplittableRandom random = new SplittableRandom(1);
    private final Map<String, List<Message>> systems = new TreeMap<>();

    private record Message(String text, List<MatchResult> numbers) {}

    /** The level, the component and the message of each line. */
    private static List<Message> messages(Path system) throws IOException {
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
                .map(text -> new Message(text, NUMBER.matcher(text).results().toList()))
                .toList();
    }

    /** Draws the numbers of a message again. */
    private void appendFresh(Message message, StringBuilder to) {
        int start = to.length();
        to.append(message.text());
        for (MatchResult number : message.numbers()) {
            SplittableRandom from = random.nextInt(4) == 0
                    ? random
                    : new SplittableRandom(number.start() * 7919L + random.nextInt(1000));
            for (int at = number.start(); at < number.end(); at++) {
                to.setCharAt(start + at, (char) ('0' + from.nextInt(10)));
            }
        }
    }

    private LogServer start(String data, String freeBytesMin) {
        return LogServer.start(
                "persistence.enabled=true",
                "persistence.dir=" + folder.resolve(data),
                "memory.max=4gb",
                "logs.retention_bytes=0",
                "logs.search_timeout_millis=60000",
                "logs.index_free_bytes_min=" + freeBytesMin);
    }

    /** Waits until the lines are records, and returns their bytes. */
    private long send(Searches project, int lines) {
        List<String> names = List.copyOf(systems.keySet());
        long bytes = 0;
        for (int sent = 0; sent < lines; ) {
            String source = names.get(sent / REQUEST_LINES % names.size());
            List<Message> messages = Objects.requireNonNull(systems.get(source));
            StringBuilder builder = new StringBuilder();
            for (int end = Math.min(lines, sent + REQUEST_LINES); sent < end; sent++) {
                TIME.formatTo(Instant.ofEpochMilli(END_MILLIS - DAY_MILLIS + DAY_MILLIS * sent / lines), builder);
                appendFresh(messages.get(random.nextInt(messages.size())), builder.append(' '));
                builder.append('\n');
            }
            String body = builder.toString();
            bytes += body.length();
            Eventually.untilAskingRarely(() -> {
                LogServer.Answer answer = project.server().post(project.path("/logs?source=" + source), body);
                return answer.status() != 429 && answer.ok().isObject();
            });
        }
        await(project.server().store().counters().processed, lines);
        return bytes;
    }

    /** Fails only if the count stands still. */
    private static void await(LongAdder count, long wanted) {
        while (count.sum() < wanted) {
            long before = count.sum();
            Eventually.untilAskingRarely(() -> count.sum() > before || before >= wanted);
        }
    }

    private static long cpuNanos() {
        return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime();
    }

    /** Of the present threads with such a name. */
    private static long cpuNanos(String names) {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        return Stream.of(threads.getThreadInfo(threads.getAllThreadIds()))
                .filter(each -> each != null && each.getThreadName().matches(names))
                .mapToLong(each -> threads.getThreadCpuTime(each.getThreadId()))
                .sum();
    }

    @Test
    void searchIngestAndIndexing() throws IOException {
        assumeTrue(Files.isDirectory(LOGHUB));
        try (Stream<Path> all = Files.list(LOGHUB)) {
            for (Path system : all.filter(Files::isDirectory).toList()) {
                systems.put(system.getFileName().toString(), messages(system));
            }
        }
        search();
        // Java has compiled all that these use.
        var _ = ingest("on", "0");
        index("paused", ingest("paused", "64tb"));
    }

    private void search() {
        try (LogServer server = start("search", "0")) {
            Searches project = Searches.ofNewProject(server);
            long raw = send(project, LINES);
            await(server.store().counters().indexed, LINES);
            long bytes = project.await(LINES).path("node_bytes").asLong();
            System.out.printf(
                    "%,d lines of %d bytes; the index has %.2f of their size%n",
                    LINES, raw / LINES, bytes / (double) raw);
            assertThat(bytes).isLessThan(raw * 6 / 10);
            for (String request : REQUESTS) {
                System.out.printf(
                        "%-58s last hour %s, all %s%n",
                        request,
                        time(project, request + "&from=" + (END_MILLIS - DAY_MILLIS / 24)),
                        time(project, request));
            }
        }
    }

    /** The median of nine, that of the CPU time of the search, and the first time. */
    private static String time(Searches project, String request) {
        String[] parts = request.split("\\?", 2);
        long[] nanos = new long[9];
        long[] cpu = new long[nanos.length];
        for (int i = 0; i < nanos.length; i++) {
            long before = cpuNanos(HANDLERS);
            long start = System.nanoTime();
            LogServer.Answer answer = project.ask(parts[0], parts[1].split("&", -1));
            nanos[i] = System.nanoTime() - start;
            cpu[i] = cpuNanos(HANDLERS) - before;
            assertThat(answer.text()).contains("\"partial\":false");
        }
        long first = nanos[0];
        Arrays.sort(nanos);
        Arrays.sort(cpu);
        return String.format(
                Locale.ROOT,
                "%4.0f ms (CPU %5.1f, first %4.0f)",
                nanos[nanos.length / 2] / 1e6,
                cpu[cpu.length / 2] / 1e6,
                first / 1e6);
    }

    /** Returns the id of the project. */
    private String ingest(String data, String freeBytesMin) {
        try (LogServer server = start(data, freeBytesMin)) {
            Searches project = Searches.ofNewProject(server);
            long start = System.nanoTime();
            var _ = send(project, RATE_LINES);
            System.out.printf(
                    "ingest while the index is %s: %,.0f lines/s; %,d of %,d were indexed meanwhile%n",
                    data,
                    RATE_LINES * 1e9 / (System.nanoTime() - start),
                    server.store().counters().indexed.sum(),
                    RATE_LINES);
            return project.project();
        }
    }

    /** The lines are records already, so the CPU time of this server is that of indexing alone. */
    private void index(String data, String project) {
        try (LogServer server = start(data, "0")) {
            long cpu = cpuNanos();
            long indexed = server.store().counters().indexed.sum();
            await(server.store().counters().indexed, RATE_LINES);
            new Searches(server, project).await(RATE_LINES);
            System.out.printf(
                    "indexing: %,.0f lines in a second of the process's CPU; %,.0f without merges, Java's compiler and"
                            + " garbage collection%n",
                    (RATE_LINES - indexed) * 1e9 / (cpuNanos() - cpu), RATE_LINES * 1e9 / cpuNanos("synap-logs-index"));
        }
    }
}
