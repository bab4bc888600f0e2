package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.From;
import io.synap.client.room.Trim;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.query.index.LogSearchIndex;
import io.synap.logs.store.LogIndexSettings;
import io.synap.logs.store.RawLineBatch;
import io.synap.server.Eventually;
import io.synap.server.data.stream.UncachedHistoryServer;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogsBudgetTest;
import io.synap.server.testkit.TestSeed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.lucene.util.IOUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that records ingested over many days give the same query results as records ingested on one day into a single
 * Lucene index.
 */
class DailyIndexTest {
    private static final long SEED = TestSeed.get();
    private static final Instant START = Instant.parse("2030-01-01T12:00:00Z");
    private static final int DAYS = 12;
    private static final int LINES = 40;
    private static final List<String> MESSAGES = List.of(
            "order %d paid in full", "no answer after %d ms", "cache entry %d was evicted", "user u%d has signed in");

    @TempDir
    Path folder;

    private final Random random = new Random(SEED);
    private final DayClock clock = new DayClock();
    private final String project = LogServerFixture.newId();
    private final SearchFixture oneDay = new SearchFixture(LogServerFixture.shared(), project);
    /** The ids of each upload on both servers. */
    private final List<List<String>> files = new ArrayList<>();

    /** A clock that also records the creation order of partitions, because the indexer reads it for each batch. */
    private final class DayClock extends Clock {
        final Set<String> created = new CopyOnWriteArraySet<>();
        volatile Instant now = START;

        @Override
        public Instant instant() {
            if (Thread.currentThread().getName().equals("synap-logs-index") && Files.isDirectory(index())) {
                created.addAll(namesIn(index()));
            }
            return now;
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            throw new UnsupportedOperationException("UTC only");
        }
    }

    private Path index() {
        return folder.resolve("data/log-index");
    }

    private static List<String> namesIn(Path directory) {
        try (Stream<Path> all = Files.list(directory)) {
            return all.map(each -> each.getFileName().toString()).sorted().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> partitions(int fromDay, int toDay) {
        return IntStream.range(fromDay, toDay)
                .mapToObj(day -> LocalDate.of(2030, 1, 1).plusDays(day) + ".0")
                .toList();
    }

    /** The records are a few years older than their ingestion. */
    private static Instant recordTime(int day) {
        return Instant.parse("2024-03-01T00:00:00Z").plus(Duration.ofDays(day));
    }

    private SearchFixture start(String freeBytesMin) {
        return new SearchFixture(
                LogServerFixture.start(
                        clock,
                        "persistence.enabled=true",
                        "persistence.segment_bytes=1mb",
                        "persistence.dir=" + folder.resolve("data"),
                        "logs.index_free_bytes_min=" + freeBytesMin),
                project);
    }

    /** Two uploads a day. On every third day the second one has times of all days; many times are equal. */
    private void fill(SearchFixture manyDays) {
        for (SearchFixture each : List.of(oneDay, manyDays)) {
            each.server().store().save(each.server().store().newProject(project));
        }
        for (int day = 0; day < DAYS; day++) {
            clock.now = START.plus(Duration.ofDays(day));
            for (int upload = 0; upload < 2; upload++) {
                String[] lines = new String[LINES];
                for (int i = 0; i < LINES; i++) {
                    Instant time = recordTime(upload == 1 && day % 3 == 2 ? random.nextInt(DAYS) : day)
                            .plus(Duration.ofHours(random.nextInt(24)));
                    lines[i] = "time=%s level=%s user=u%d msg=\"%s\""
                            .formatted(
                                    time,
                                    List.of("info", "warn", "error").get(random.nextInt(3)),
                                    random.nextInt(5),
                                    MESSAGES.get(random.nextInt(MESSAGES.size()))
                                            .formatted(random.nextInt(50)));
                }
                files.add(List.of(oneDay.upload(lines), manyDays.upload(lines)));
            }
        }
        manyDays.await(2L * DAYS * LINES);
    }

    @Test
    void queryResultsAreIndependentOfDailyPartitioning() throws IOException {
        SearchFixture manyDays = start("0");
        try (var _ = manyDays.server()) {
            SearchFixture neighbour = SearchFixture.ofNewProject(manyDays.server());
            neighbour.upload("order 1 paid in full");
            fill(manyDays);
            assertThat(namesIn(index())).isEqualTo(partitions(0, DAYS));
            compare(manyDays);
            compareExports(manyDays);
            assertThat(mappedPartitions()).hasSizeLessThanOrEqualTo(8 + 2);

            int purged = 7 + random.nextInt(4);
            List<SearchFixture> both = List.of(oneDay, manyDays);
            for (int i = 0; i < 2; i++) {
                SearchFixture each = both.get(i);
                for (int file : List.of(purged, purged + 8)) {
                    each.server()
                            .removeFile(each.path("/files/" + files.get(file).get(i)));
                }
                each.server()
                        .delete(each.path("/files/" + files.get(20).get(i)))
                        .ok();
                mergePatterns(each);
                each.await((2L * DAYS - 3) * LINES);
                // The retention passes two days and a half.
                String kept = files.get(5).get(i);
                RoomHandle records = each.server().store().rooms(project).records();
                var _ = records.trim(new Trim.BeforeOffset(records.events(From.first())
                        .filter(event -> RawLineBatch.sourceOf(event).equals(kept))
                        .findFirst()
                        .orElseThrow()
                        .offset()));
                each.await((2L * DAYS - 8) * LINES);
            }
            compare(manyDays);
            compareExports(manyDays);
            // The first day stays as long as another project has records in it.
            Eventually.untilAskingRarely(() -> namesIn(index()).size() == DAYS - 1);
            assertThat(neighbour.find("paid")).containsExactly("order 1 paid in full");
            manyDays.server().delete(neighbour.path("?hard=true")).ok();
            Eventually.untilAskingRarely(() -> namesIn(index()).equals(partitions(2, DAYS)));
            aFullPartitionRollsOver(manyDays, (2L * DAYS - 8) * LINES);
        }
    }

    @Test
    void exportDoesNotReadOnDiskSegmentsOfDaysOutsideItsTimeRange() throws IOException {
        SearchFixture shop = start("0");
        try (LogServerFixture server = shop.server()) {
            server.store().save(server.store().newProject(project, 1));
            shop.upload(LogsBudgetTest.lines(150).strip());
            Eventually.until(
                    () -> server.store().rooms(project).records().history().sealedBytes() > 0);
            // Sealing stops, so that the next record stays in memory, and the snapshot waits for the files.
            server.send("PUT", shop.path(""), "{\"memory_bytes\":0}").ok();
            server.server().persistence().snapshots().requestSnapshot().join();
            clock.now = START.plus(Duration.ofDays(1));
            shop.upload(recordTime(0) + " INFO late");
            shop.await(151);
            UncachedHistoryServer.dropCache(server.node());
            IOUtils.rm(folder.resolve("data/history"));

            assertThat(shop.ask("/export/jsonl", "from=0", "to=" + recordTime(1))
                            .text()
                            .lines())
                    .singleElement()
                    .asString()
                    .contains("INFO late");
        }
    }

    @Test
    @Tag("nightly")
    void searchOfDayWithLostIndexIsMarkedPartialAndNewestDaysAreReindexedFirst() throws IOException {
        SearchFixture first = start("0");
        try (var _ = first.server()) {
            fill(first);
        }
        IOUtils.rm(index().resolve(partitions(4, 5).getFirst()));
        SearchFixture paused = start("64tb");
        try (var _ = paused.server()) {
            Eventually.untilAskingRarely(() -> !isPartial(paused, 10));
            assertThat(isPartial(paused, 4)).isTrue();
            assertThat(paused.ask("/search").ok().at("/metadata/partial").asBoolean())
                    .isTrue();
            assertThat(mappedPartitions()).doesNotContainAnyElementsOf(partitions(0, 2));
            assertThat(answers(paused, 10, 11, "*")).isEqualTo(answers(oneDay, 10, 11, "*"));
        }
        SearchFixture repaired = start("0");
        try (var _ = repaired.server()) {
            repaired.await(2L * DAYS * LINES);
            assertThat(repaired.server().store().counters().indexed.sum()).isEqualTo(2L * LINES);
            compare(repaired);
        }
        // One index for all days has its files in the folder itself.
        Path newest = index().resolve(partitions(0, DAYS).getLast());
        for (String file : namesIn(newest)) {
            Files.move(newest.resolve(file), index().resolve(file));
        }
        IOUtils.rm(partitions(0, DAYS).stream().map(index()::resolve).toArray(Path[]::new));
        clock.created.clear();
        SearchFixture rebuilt = start("0");
        try (var _ = rebuilt.server()) {
            assertThat(rebuilt.await(2L * DAYS * LINES).path("rebuilt_reason").asText())
                    .contains("another version");
            assertThat(clock.created.stream().filter(name -> name.startsWith("2030")))
                    .containsExactlyElementsOf(partitions(0, DAYS).reversed());
            assertThat(namesIn(index())).isEqualTo(partitions(0, DAYS));
            compare(rebuilt);
        }
    }

    private void aFullPartitionRollsOver(SearchFixture manyDays, long records) {
        Path other = folder.resolve("small-partitions");
        Duration time = Duration.ofMinutes(1);
        try (LogSearchIndex small = new LogSearchIndex(
                manyDays.server().store(), new LogIndexSettings(Optional.of(other), 0, time, LINES))) {
            Eventually.untilAskingRarely(() -> small.awaitedLag(project).batches() == 0);
            assertThat(small.count(project, SnakeCaseJson.object(), time).value())
                    .isEqualTo(records);
            assertThat(namesIn(other)).contains("2030-01-12.0", "2030-01-12.1");
        }
    }

    private static void mergePatterns(SearchFixture each) {
        List<String> ids = Stream.of("paid", "evicted")
                .map(word -> each.ask("/search", "q=" + word, "limit=1")
                        .ok()
                        .at("/data/0/pattern_id")
                        .asText())
                .toList();
        each.server()
                .post(
                        each.path("/patterns/merge"),
                        SnakeCaseJson.MAPPER.valueToTree(Map.of("ids", ids)).toString())
                .ok();
    }

    private static boolean isPartial(SearchFixture each, int day) {
        return each.ask("/search", "from=" + recordTime(day).plusSeconds(1), "to=" + recordTime(day + 1))
                .ok()
                .at("/metadata/partial")
                .asBoolean();
    }

    /** Returns the memory-mapped partitions, or an empty list on a system without /proc. */
    private List<String> mappedPartitions() throws IOException {
        Path maps = Path.of("/proc/self/maps");
        String text = Files.exists(maps) ? Files.readString(maps) : "";
        return partitions(0, DAYS).stream()
                .filter(name -> text.contains(index().resolve(name).toString()))
                .toList();
    }

    private void compare(SearchFixture manyDays) {
        for (String text : List.of("*", "paid OR level:error", "\"answer after\" -attributes.user:u1", "*vict*")) {
            int from = text.equals("*") ? 0 : random.nextInt(DAYS - 3);
            int to = text.equals("*") ? DAYS : from + 3 + random.nextInt(DAYS - from - 2);
            assertThat(answers(manyDays, from, to, text))
                    .as("seed %d, %s, days %d to %d", SEED, text, from, to)
                    .containsExactlyElementsOf(answers(oneDay, from, to, text));
        }
    }

    private void compareExports(SearchFixture manyDays) {
        for (int day : List.of(3, 6, DAYS - 1)) {
            assertThat(exported(manyDays, day)).isNotEmpty().isEqualTo(exported(oneDay, day));
        }
    }

    private static List<String> exported(SearchFixture each, int day) {
        return each.ask("/export/csv", "from=" + recordTime(day), "to=" + recordTime(day + 1), "columns=body")
                .text()
                .lines()
                .skip(1)
                .toList();
    }

    private static List<String> answers(SearchFixture each, int fromDay, int toDay, String text) {
        String from = "from=" + recordTime(fromDay);
        String to = "to=" + recordTime(toDay);
        String query = "q=" + text;
        List<String> all = new ArrayList<>();
        for (String order : List.of("order=asc", "order=desc")) {
            List<String> bodies = each.bodies("/search", from, to, query, order, "limit=97");
            assertThat(bodies).isNotEmpty();
            all.addAll(bodies);
        }
        all.add(each.ask("/search", from, to, query, "limit=1", "count=true")
                .ok()
                .findValuesAsText("total")
                .toString());
        all.add(withoutStatus(each.ask("/search/histogram", from, to, query).ok()));
        all.add(withoutStatus(each.ask("/search/values", from, to, query, "field=attributes.user")
                .ok()));
        all.add(each.ask("/search/values", from, to, query, "field=pattern_id")
                .ok()
                .findValuesAsText("count")
                .toString());
        String range = "&start=" + recordTime(fromDay) + "&end=" + recordTime(toDay) + "&step=6h&limit=150";
        for (String logQl : List.of(
                "sum by (detected_level) (count_over_time({service_name=~\".+\"}[6h]))",
                "sum(bytes_over_time({service_name=~\".+\"} |= \"paid\" [1d]))",
                "sum by (user) (count_over_time({service_name=~\".+\"} | logfmt [6h]))",
                "{service_name=~\".+\"} |= \"answer\" | drop service_name, source")) {
            JsonNode answer = each.server()
                    .get(
                            "/loki/api/v1/query_range?query=" + URLEncoder.encode(logQl, StandardCharsets.UTF_8)
                                    + range,
                            "X-Scope-OrgID",
                            each.project())
                    .ok();
            assertThat(answer.path("warnings").toString()).doesNotContain("partial");
            assertThat(answer.at("/data/result")).isNotEmpty();
            all.add(answer.at("/data/result").findValues("values").toString());
        }
        return all;
    }

    private static String withoutStatus(JsonNode answer) {
        return ((ObjectNode) answer).without("index").toString();
    }
}
