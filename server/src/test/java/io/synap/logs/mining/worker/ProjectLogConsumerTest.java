package io.synap.logs.mining.worker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomSettings;
import io.synap.client.room.Trim;
import io.synap.client.transport.Call;
import io.synap.client.transport.Feed;
import io.synap.client.transport.Transport;
import io.synap.extension.storage.ReservedNames;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.mining.pattern.LogPatternRegistry;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogRecord;
import io.synap.logs.store.LogSourceProgress;
import io.synap.logs.store.MiningControlMessage;
import io.synap.logs.store.ProjectLogFormats;
import io.synap.logs.store.RawLineBatch;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.Eventually;
import io.synap.server.config.SynapConfig;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.TestSeed;
import io.synap.server.testkit.TestServer;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Consumers on the rooms of a real server, step by step. The server's own worker does not run. */
class ProjectLogConsumerTest {
    private static final long MEMORY = 32 << 20;

    private static TestServer server;
    private static SynapClient client;
    private static LogProjectRooms rooms;

    private final LogAnalysisCounters counters = new LogAnalysisCounters();

    @BeforeAll
    static void start() throws IOException {
        server = TestServer.of(SynapServer.start(SynapConfig.load(
                null, Map.of(), List.of("http.enabled=false", "resp.enabled=false", "persistence.enabled=false"))));
        client = SynapClient.over(server.transport(), new ClientOptions());
        rooms = new LogProjectRooms(client, "shop");
    }

    @AfterAll
    static void stop() {
        client.close();
        server.close();
    }

    private static void deleteRooms() {
        rooms.client()
                .rooms()
                .blocking()
                .list(ReservedNames.PREFIX)
                .toList()
                .forEach(room -> rooms.client().rooms().blocking().forceDelete(room.room()));
    }

    @BeforeEach
    void createAgain() {
        deleteRooms();
        rooms.create();
    }

    @Test
    void recreatedProjectStartsEmptyEvenIfAWorkerWroteToItAfterDeletion() {
        deleteRooms();
        for (String room : List.of(rooms.state().name(), rooms.records().name())) {
            rooms.room(room)
                    .getOrCreate(RoomSettings.unchanged()
                            .compactByKey(room.equals(rooms.state().name())));
            rooms.room(room).publish(NewEvent.of(new byte[1]).streamId("1-0"));
        }

        rooms.create();

        assertThat(rooms.records().events(From.first())).isEmpty();
        assertThat(rooms.state().events(From.first())).isEmpty();
    }

    @Test
    void eachLogLineIsProcessedExactlyOnceDespiteCompetingConsumersAndRandomFailures() {
        Random random = new Random(TestSeed.get());
        LogProjectRooms faulty = new LogProjectRooms(
                SynapClient.over(new FailingTransport(server.transport(), random), new ClientOptions()), "shop");
        Map<Integer, ProjectLogConsumer> consumers = new HashMap<>();
        List<String> sent = new ArrayList<>();
        for (int round = 0; round < TestEffort.of(75, 150); round++) {
            List<String> lines = IntStream.range(0, random.nextInt(10) == 0 ? 300 : 5)
                    .mapToObj(i -> message(random) + " " + (sent.size() + i))
                    .toList();
            send("source" + random.nextInt(3), lines);
            sent.addAll(lines);
            if (random.nextInt(60) == 0) {
                control(MiningControlMessage.REMINE, "");
            }
            int one = random.nextInt(2);
            try {
                ProjectLogConsumer consumer = consumers.computeIfAbsent(
                        one, each -> new ProjectLogConsumer(faulty, MEMORY, bytes -> bytes, counters));
                var _ = consumer.processNextPage();
                if (random.nextInt(3) == 0) {
                    consumer.commit();
                }
            } catch (SynapClientException e) {
                consumers.remove(one);
            }
        }
        finish(consumer(MEMORY));

        assertThat(bodies()).isEqualTo(sent);
        assertThat(rooms.checkpoint().lines()).isEqualTo(sent.size());
        assertThat(rooms.readSourceProgress().values().stream()
                        .mapToLong(each -> each.lines())
                        .sum())
                .isEqualTo(sent.size());
        assertThat(countedByPatterns()).isEqualTo(sent.size());
        assertThat(rooms.backlog().length()).isZero();
    }

    @Test
    void repeatedLinesAreSkippedByTheNextConsumerWhetherOrNotTheFirstHasCommitted() {
        sendWithKeys(1, 3);
        finish(consumer(MEMORY));
        sendWithKeys(2, 4);
        var _ = consumer(MEMORY).processNextPage();
        sendWithKeys(1, 5);
        finish(consumer(MEMORY));

        assertThat(bodies()).containsExactly("order 1", "order 2", "order 3", "order 4", "order 5");
        assertThat(rooms.checkpoint().lines()).isEqualTo(5);
        assertThat(rooms.checkpoint().problems()).containsEntry("duplicate", 6L);
        assertThat(rooms.checkpoint().patterns()).isEqualTo(rooms.patterns().count());
    }

    @Test
    void deduplicationKeysAreBoundedInNumberAndAge() {
        LogDeduplicationWindow window = new LogDeduplicationWindow();
        MiningCheckpointStore store = new MiningCheckpointStore(rooms, _ -> {});
        RawLineBatch batch = batchOf("app", List.of(RawLogLine.of("paid")));
        int keysMax = LogDeduplicationWindow.SEGMENTS_MAX * LogDeduplicationWindow.SEGMENT_KEYS_MAX;
        for (int key = 1; key <= keysMax + 1; key++) {
            var _ = window.filter(batch, key, 0);
        }
        window.stageChanges(store);

        assertThat(store.size()).isEqualTo(LogDeduplicationWindow.SEGMENTS_MAX);
        assertThat(window.filter(batch, 1, 0).lines()).hasSize(1);
        assertThat(window.filter(batch, keysMax - 262_143, Duration.ofHours(1).toMillis())
                        .lines())
                .isEmpty();
        assertThat(window.filter(batch, keysMax, Duration.ofHours(2).toMillis()).lines())
                .hasSize(1);
        window.stageChanges(store);
        assertThat(store.size()).isOne();
    }

    private static void sendWithKeys(int first, int last) {
        List<RawLogLine> lines = IntStream.rangeClosed(first, last)
                .mapToObj(key -> RawLogLine.of("order " + key).withDeduplicationKey(key))
                .toList();
        var _ = rooms.appendInput(List.of(batchOf("app", lines).toEvent()), false);
    }

    private static RawLineBatch batchOf(String source, List<RawLogLine> lines) {
        return new RawLineBatch(source, ZoneOffset.UTC, "", false, false, Map.of(), lines, ProjectLogFormats.NONE);
    }

    @Test
    void patternsEvictedFromMemoryAreAlsoDeletedFromPersistedState() {
        Random random = new Random(1);
        for (int i = 0; i < 12; i++) {
            send(
                    "app",
                    IntStream.range(0, 500)
                            .mapToObj(each -> word(random) + " " + word(random) + " " + word(random))
                            .toList());
        }
        finish(consumer(1 << 20));

        long kept = rooms.checkpoint().patterns();
        assertThat(rooms.checkpoint().evictedPatterns()).isGreaterThan(1000).isEqualTo(6000 - kept);
        assertThat(rooms.patterns().count()).isEqualTo(kept);
        assertThat(rooms.state().info().length())
                .as("with the source and the checkpoint")
                .isEqualTo(kept + 2);
    }

    @Test
    void consumerOfDeletedProjectCannotCommitToRecreatedProject() {
        send("app", List.of("a secret of the first project"));
        ProjectLogConsumer late = consumer(MEMORY);
        var _ = late.processNextPage();
        long created = rooms.backlog().created().toEpochMilli();
        Eventually.until(() -> System.currentTimeMillis() > created + 2);
        createAgain();
        send("app", List.of("the second project"));

        assertThatThrownBy(late::commit).hasMessageContaining("EVENT_ID_TOO_SMALL");
        finish(consumer(MEMORY));
        assertThat(bodies()).containsExactly("the second project");
        assertThat(countedByPatterns()).isOne();
    }

    @Test
    void malformedInputEventIsSkippedAndCounted() {
        var _ = rooms.appendInput(List.of(NewEvent.of("no batch".getBytes(UTF_8))), false);
        send("app", List.of("after it"));
        finish(consumer(MEMORY));

        assertThat(bodies()).containsExactly("after it");
        assertThat(rooms.checkpoint().problems()).containsEntry("failed", 1L);
    }

    @Test
    void linesWithImplausibleTimestampsAreKeptAndCounted() {
        Instant now = Instant.now();
        List<RawLogLine> lines = Stream.of(-365, 0, 365)
                .map(days -> RawLogLine.of(now.plus(Duration.ofDays(days)) + " INFO the job has run"))
                .toList();
        for (boolean fromFile : List.of(false, true)) {
            RawLineBatch batch = new RawLineBatch(
                    fromFile ? "file" : "live",
                    ZoneOffset.UTC,
                    "",
                    false,
                    fromFile,
                    Map.of(),
                    lines,
                    ProjectLogFormats.NONE);
            var _ = rooms.appendInput(List.of(batch.toEvent()), false);
        }
        finish(consumer(MEMORY));

        assertThat(rooms.readSourceProgress().values())
                .extracting(LogSourceProgress::source, LogSourceProgress::problems)
                .containsExactlyInAnyOrder(
                        tuple("live", Map.of("wrong_time", 2L)), tuple("file", Map.of("wrong_time", 1L)));
        assertThat(countedByPatterns()).isEqualTo(6);
    }

    @Test
    void uploadedEntryWithoutTimestampInheritsThePreviousOrElseTheFirstTimestamp() {
        String upload = "file-0123456789abcdef";
        String crash = "Exception in thread \"main\" java.lang.IllegalStateException";
        long first = Instant.parse("2026-03-01T10:00:00Z").toEpochMilli() * 1_000_000;
        send(upload, List.of("a banner", "2026-03-01T10:00:00Z INFO started", crash));
        send("live", List.of("2026-03-01T10:00:00Z INFO started", crash));
        finish(consumer(MEMORY));
        // Another consumer continues from the checkpoint.
        send(upload, List.of(crash, "2026-03-01T10:00:01Z INFO started"));
        finish(consumer(MEMORY));

        assertThat(rooms.records().events(From.first()).flatMap(event -> LogRecord.decode(event.value()).stream()))
                .extracting(record -> record.entry().timeNanos())
                .containsExactly(first, first, first, first, 0L, first, first + 1_000_000_000);
        assertThat(rooms.readSourceProgress().values())
                .extracting(LogSourceProgress::source, LogSourceProgress::untimedEntries)
                .contains(tuple(upload, 3L));
    }

    @Test
    void manySourcesWithManyStreamsStayWithinMemoryLimit() {
        List<RawLogLine> lines = IntStream.range(0, 100)
                .mapToObj(stream -> new RawLogLine("10:00:00 INFO started", "app" + stream, 0, Map.of(), false))
                .toList();
        for (int i = 0; i < 50; i++) {
            var _ = rooms.appendInput(
                    List.of(new RawLineBatch(
                                    "s" + i, ZoneOffset.UTC, "", false, false, Map.of(), lines, ProjectLogFormats.NONE)
                            .toEvent()),
                    false);
        }
        ProjectLogConsumer consumer = consumer(2 << 20);
        finish(consumer);

        assertThat(consumer.bytes()).isLessThan(1 << 20);
        assertThat(rooms.readSourceProgress().values()).hasSize(50).allMatch(each -> each.lines() == 100);
    }

    @Test
    void checkpointIsFoundEvenIfItIsNotTheLastStoredRecord() {
        send("app", List.of("a line"));
        finish(consumer(MEMORY));
        rooms.state().publish(NewEvent.of("{}".getBytes(UTF_8)).type(LogProjectRooms.PATTERN));

        assertThat(rooms.checkpoint().lines()).isOne();
        assertThat(rooms.readSourceProgress()).containsOnlyKeys("app");
    }

    @Test
    void purgingALogSourceDeletesItsRecordsAndKeepsThoseOfOtherSources() {
        send("kept", List.of("first"));
        send("purged", List.of("second"));
        send("kept", List.of("third"));
        control(MiningControlMessage.PURGE_SOURCE, "purged");
        finish(consumer(MEMORY));

        assertThat(bodies()).containsExactly("first", "third");
        assertThat(rooms.readSourceProgress()).containsOnlyKeys("kept");
    }

    @Test
    void reminingAndPurgingKeepTheCountsOfExpiredRecordsDespiteRestartsAndNewLines() {
        Random random = new Random(TestSeed.get());
        List<String> lines = List.of("cache is full", "session 7 was opened", "session 8 was opened");
        send("app", List.of("this line has expired"));
        send("app", lines);
        finish(consumer(MEMORY));
        var _ = rooms.records().trim(new Trim.KeepEvents(0));
        long sent = 1L + lines.size();
        ProjectLogConsumer consumer = consumer(MEMORY);
        for (int round = 0; round < 40; round++) {
            for (int batch = 0; batch < 5; batch++, sent += lines.size()) {
                send("app", lines);
            }
            send("file" + round, List.of("cache is full", "patient Zelda was admitted"));
            if (round >= 10) {
                control(MiningControlMessage.PURGE_SOURCE, "file" + (round - 10));
            }
            if (random.nextInt(4) == 0) {
                control(MiningControlMessage.REMINE, "");
            }
            var _ = consumer.processNextPage();
            if (random.nextInt(3) == 0) {
                consumer.commit();
                consumer = consumer(MEMORY);
            }
        }
        IntStream.range(30, 40).forEach(round -> control(MiningControlMessage.PURGE_SOURCE, "file" + round));

        finish(consumer);

        assertThat(countedByPatterns()).isEqualTo(sent);
        assertThat(storedPatterns()).hasSize(3).noneMatch(pattern -> pattern.contains("Zelda"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void interruptedPurgeSubtractsEachRecordOnce(boolean hasExpiredRecords) {
        if (hasExpiredRecords) {
            send("app", List.of("cache is full"));
            finish(consumer(MEMORY));
            var _ = rooms.records().trim(new Trim.KeepEvents(0));
        }
        // The removals fail about three times.
        IntStream.range(0, 100).forEach(_ -> send("file", List.of("cache is full")));
        send("app", List.of("cache is full"));
        finish(consumer(MEMORY));
        control(MiningControlMessage.PURGE_SOURCE, "file");
        Transport failing = new FailingTransport(server.transport(), new Random(TestSeed.get()));
        LogProjectRooms faulty = new LogProjectRooms(SynapClient.over(failing, new ClientOptions()), "shop");

        Eventually.until(() -> finishesOn(faulty));

        assertThat(bodies()).hasSize(1);
        assertThat(countedByPatterns()).isEqualTo(hasExpiredRecords ? 2 : 1);
    }

    @Test
    void purgeFreesMemoryAlthoughItCannotCommit() {
        send("file", List.of("cache is full"));
        finish(consumer(MEMORY));
        Runnable refusedCommit = () -> {
            throw SynapClientException.ofServer(ErrorCode.OUT_OF_MEMORY.name(), "refused by the test");
        };
        PatternReminer reminer = new PatternReminer(
                rooms.records(),
                new LogPatternRegistry(MEMORY),
                rooms.checkpoint(),
                () -> {},
                refusedCommit,
                _ -> {},
                (_, _) -> {});

        assertThatThrownBy(() -> reminer.purge("file", null, Long.MAX_VALUE + "-0"))
                .hasMessageContaining("refused by the test");

        assertThat(bodies()).isEmpty();
    }

    private boolean finishesOn(LogProjectRooms faulty) {
        try {
            finish(new ProjectLogConsumer(faulty, MEMORY, bytes -> bytes, counters));
            return true;
        } catch (SynapClientException e) {
            return false;
        }
    }

    @Test
    void purgeDuringARemineLeavesThePatternsThatWereLastUsedBeforeTheFile() {
        IntStream.range(0, 5).forEach(source -> send("source" + source, List.of("cache is full")));
        finish(consumer(MEMORY));
        var _ = rooms.records().trim(new Trim.KeepEvents(0));
        List<String> dormant = storedPatterns();
        long nextMinute = (System.currentTimeMillis() / 60_000 + 1) * 60_000;
        // The pattern lists only the first four files.
        for (int file = 0; file < 6; file++) {
            RawLineBatch batch = batchOf("file" + file, List.of(RawLogLine.of("patient Zelda was admitted")));
            var _ = rooms.appendInput(List.of(batch.toEvent().streamId(nextMinute + "-" + file)), false);
        }
        IntStream.range(0, 6).forEach(file -> control(MiningControlMessage.PURGE_SOURCE, "file" + file));

        finish(consumer(MEMORY));

        assertThat(storedPatterns()).hasSize(1).isEqualTo(dormant);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void firstOccurrencesDuringARemineAreThoseThatNoRemainingSourceHasSentBefore(boolean hasExpiredRecords) {
        if (hasExpiredRecords) {
            send("app", List.of("this line has expired"));
            finish(consumer(MEMORY));
            var _ = rooms.records().trim(new Trim.KeepEvents(0));
        }
        Random random = new Random(1);
        Supplier<String> session = () -> "session of " + word(random) + " was opened at the gateway";
        send("app", Stream.generate(session).limit(50).toList());
        send("app", List.of("cache is full"));
        send("failed", List.of("cache is full", "the certificate has been revoked"));
        finish(consumer(MEMORY));

        control(MiningControlMessage.PURGE_SOURCE, "failed");
        send("retry", List.of("cache is full", "the certificate has been revoked"));
        send("retry", List.of(session.get(), "disk controller reset", "disk controller reset"));
        finish(consumer(MEMORY));

        assertThat(firstOccurrences("retry"))
                .containsExactly("the certificate has been revoked", "disk controller reset");
    }

    @Test
    void firstOccurrencesAreRecognizedAfterARestartDuringARemine() {
        IntStream.range(0, 20).forEach(_ -> send("app", List.of("disk controller reset")));
        send("app", List.of("cache is full"));
        finish(consumer(MEMORY));
        control(MiningControlMessage.REMINE, "");
        ProjectLogConsumer first = consumer(MEMORY);
        assertThat(first.processNextPage()).isTrue();
        first.commit();

        send("later", List.of("cache is full", "the certificate has been revoked"));
        finish(consumer(MEMORY));

        assertThat(firstOccurrences("later")).containsExactly("the certificate has been revoked");
        assertThat(rooms.state().scan().map(event -> event.type().orElseThrow()))
                .doesNotContain(FormerPatternPages.EVENT_TYPE);
        assertThat(rooms.checkpoint().patterns()).isEqualTo(3);
    }

    @Test
    void remineStillRunsWhileTheFormerPatternsOfAQueuedOneAreStored() {
        send("app", List.of("this line has expired"));
        finish(consumer(MEMORY));
        var _ = rooms.records().trim(new Trim.KeepEvents(0));
        List<Runnable> commits = new ArrayList<>();
        PatternReminer reminer = new PatternReminer(
                rooms.records(),
                new LogPatternRegistry(MEMORY),
                rooms.checkpoint(),
                () -> {},
                () -> {},
                _ -> commits.forEach(Runnable::run),
                (_, _) -> {});
        reminer.start("1-0", /* resetsCounts= */ false);
        reminer.start("2-0", /* resetsCounts= */ false);
        List<Boolean> runsAtCommit = new ArrayList<>();
        commits.add(() -> runsAtCommit.add(reminer.isRunning()));

        while (reminer.isRunning()) {
            reminer.step();
        }

        assertThat(runsAtCommit).containsExactly(true);
        assertThat(reminer.endStreamId()).isEqualTo("2-0");
    }

    private List<String> firstOccurrences(String source) {
        return rooms.records()
                .events(From.first())
                .filter(event -> RawLineBatch.sourceOf(event).equals(source))
                .flatMap(event -> LogRecord.firstOccurrenceIndexes(event).stream()
                        .sorted()
                        .map(index -> LogRecord.decode(event).get(index).entry().body()))
                .toList();
    }

    private List<String> storedPatterns() {
        return rooms.patterns().map(event -> new String(event.value(), UTF_8)).toList();
    }

    @Test
    void logPatternsAreNotEvictedWhenTheMemoryIsTakenByManyLogSourcesInstead() {
        IntStream.range(0, 300).forEach(source -> send("source" + source, List.of("cache is full")));
        ProjectLogConsumer consumer = consumer(MEMORY);
        finish(consumer);
        long checkpoint = rooms.checkpoint().number();

        IntStream.range(0, 10).forEach(_ -> consumer.evictAndCommitIfAbove(200 << 10));

        assertThat(countedByPatterns()).isEqualTo(300);
        assertThat(rooms.checkpoint().number()).isEqualTo(checkpoint);
    }

    @Test
    void projectThatSlightlyExceedsItsHeapShareShrinksBelowIt() {
        Random random = new Random(1);
        send(
                "app",
                Stream.generate(() -> word(random) + " " + word(random))
                        .limit(400)
                        .toList());
        ProjectLogConsumer consumer = consumer(MEMORY);
        finish(consumer);
        long share = consumer.bytes() / 10 * 9;

        consumer.evictAndCommitIfAbove(share);

        assertThat(consumer.bytes()).isBetween(share / 4 * 3, share);
    }

    private static String message(Random random) {
        return switch (random.nextInt(3)) {
            case 0 -> "session of " + word(random) + " was opened at port";
            case 1 -> "cache is full, entries:";
            default -> word(random) + " " + word(random) + " " + word(random);
        };
    }

    private static String word(Random random) {
        return random.ints(7, 'g', 'z' + 1).mapToObj(Character::toString).reduce("", String::concat);
    }

    private void send(String source, List<String> lines) {
        RawLineBatch batch = batchOf(source, lines.stream().map(RawLogLine::of).toList());
        var _ = rooms.appendInput(List.of(batch.toEvent()), false);
    }

    private void control(MiningControlMessage kind, String data) {
        var _ = rooms.sendControlMessageAndWait(kind, data.getBytes(UTF_8), Duration.ZERO);
    }

    private ProjectLogConsumer consumer(long bytesMax) {
        return new ProjectLogConsumer(rooms, bytesMax, bytes -> bytes, counters);
    }

    private static void finish(ProjectLogConsumer consumer) {
        boolean hasMore = true;
        while (hasMore) {
            hasMore = consumer.processNextPage();
        }
        consumer.commit();
    }

    private List<String> bodies() {
        return rooms.records()
                .events(From.first())
                .flatMap(event -> LogRecord.decode(event.value()).stream())
                .map(record -> record.entry().body())
                .toList();
    }

    private long countedByPatterns() {
        return rooms.patterns()
                .mapToLong(event -> SnakeCaseJson.read(event.value(), JsonNode.class)
                        .at("/head/count")
                        .asLong())
                .sum();
    }

    /** Fails some calls, before or after the server has executed them. */
    private record FailingTransport(Transport real, Random random) implements Transport {
        @Override
        public void send(Call<?> call) {
            int fate = random.nextInt(60);
            if (fate > 1) {
                real.send(call);
                return;
            }
            if (fate == 1) {
                Call<Boolean> unanswered =
                        new Call<>(call.command(), call.arguments(), payload -> true, call.deadlineNanos());
                real.send(unanswered);
                var _ = unanswered.handle((answer, refusal) -> true).join();
            }
            call.failed(SynapClientException.undecided(ClientFault.CONNECTION_LOST, "failed by the test"));
        }

        @Override
        public Feed open(Feed.Request request, Feed.Listener listener) {
            return real.open(request, listener);
        }

        @Override
        public boolean isConnected() {
            return real.isConnected();
        }

        @Override
        public void close() {
            real.close();
        }
    }
}
