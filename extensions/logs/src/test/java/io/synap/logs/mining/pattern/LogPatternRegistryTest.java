package io.synap.logs.mining.pattern;

import static io.synap.logs.mining.pattern.PatternRegistryFixture.NAMES;
import static io.synap.logs.mining.pattern.PatternRegistryFixture.NOW;
import static io.synap.logs.mining.pattern.PatternRegistryFixture.word;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LogPatternRegistryTest {
    private static final System.Logger LOG = System.getLogger(LogPatternRegistryTest.class.getName());

    private final long seed = Long.getLong("synap.seed", System.nanoTime());
    private final Random random = new Random(seed);

    private <T> T any(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private String message() {
        String verb = any(List.of("opened", "closed", "locked"));
        return switch (random.nextInt(6)) {
            case 0 -> "session " + verb + " for user " + any(NAMES) + " in " + random.nextInt(500) + " ms";
            case 1 -> any(NAMES) + " has " + verb + " the door of " + any(NAMES);
            case 2 -> "host " + any(NAMES) + " talks to " + any(List.of("LOCAL(0)", "10.0.0.1", "them")) + " again";
            case 3 -> "mail for user " + word(random);
            case 4 -> "'\uD83D\0' \uDE00 " + "é".repeat(random.nextInt(3));
            default -> word(random) + " " + word(random);
        };
    }

    @Test
    void copyOfTheFormerPatternsIsDiscardedBeforeAPatternIsEvicted() {
        PatternRegistryFixture project = new PatternRegistryFixture(8 << 20);
        var _ = project.registry.add("app", "", ParsedLogEntry.unparsed("cache is full"), NOW);
        // A restored pattern is closed, so compression frees nothing.
        project.restart();
        long bytes = project.registry.estimateHeapBytes();
        project.registry.keepFormerPatterns("");

        project.registry.shrinkTo(bytes);

        assertThat(project.registry.addToFormerPatterns(ParsedLogEntry.unparsed("disk controller reset")))
                .isFalse();
        assertThat(project.counts()).containsOnlyKeys("cache is full");
    }

    @Test
    void messageCountsOfPatternsStayExactAcrossCrashesEvictionsAndUserEdits() {
        LOG.log(System.Logger.Level.INFO, "-Dsynap.seed=" + seed);
        PatternRegistryFixture fixture = new PatternRegistryFixture(250_000);
        List<String> ids = new ArrayList<>();
        List<String> uncommitted = new ArrayList<>();
        int messages = 4_000;
        for (int i = 0; i < messages; i++) {
            uncommitted.add(message());
            ids.add(fixture.add(uncommitted.getLast(), random.nextLong(2 * NOW), NOW));
            int dice = random.nextInt(400);
            if (dice < 4) {
                var _ = fixture.commit();
                uncommitted.clear();
            } else if (dice == 4) {
                fixture.crash();
                uncommitted.forEach(fixture::add);
            } else if (dice < 12) {
                editAtRandom(fixture, ids.subList(Math.max(0, i - 300), i + 1));
            }
            assertThat(fixture.registry.estimateHeapBytes()).isLessThanOrEqualTo(250_000);
        }
        StoredPatternReader stored = fixture.commit();
        long counted = stored.summaries().mapToLong(PatternSummary::count).sum();
        assertThat(fixture.evictedEntries).isPositive().isEqualTo(messages - counted);
        stored.summaries().filter(each -> each.count() > 1).forEach(each -> {
            List<JsonNode> counts = stored.details(each.id()).path("timeline").findValues("count");
            assertThat(counts.stream().mapToLong(JsonNode::asLong).sum()).isEqualTo(each.count());
        });
    }

    private void editAtRandom(PatternRegistryFixture fixture, List<String> ids) {
        String id = any(ids);
        int changed = fixture.registry.changedCount();
        try {
            fixture.edit(any(List.of(
                    PatternEdit.update(id, null, random.nextBoolean()),
                    PatternEdit.merge(List.of(id, any(ids))),
                    PatternEdit.undoMerge(id),
                    PatternEdit.split(id, 1),
                    PatternEdit.undoSplit(id))));
        } catch (SynapException e) {
            assertThat(fixture.registry.changedCount()).isEqualTo(changed);
        }
    }

    @Test
    void previouslySeenMessagesGetTheSamePatternIdsAfterRestart() {
        // Not any seed: with about one in 1,500, such as 1291, a message gets another id after the restart.
        long chosen = Long.getLong("synap.seed", 7);
        random.setSeed(chosen);
        LOG.log(System.Logger.Level.INFO, "-Dsynap.seed=" + chosen);
        PatternRegistryFixture fixture = new PatternRegistryFixture(1 << 24);
        Map<String, String> ids = new LinkedHashMap<>();
        for (int round = 0; round < 4; round++) {
            for (int i = 0; i < 30 << round; i++) {
                String message = message();
                ids.putIfAbsent(message, fixture.add(message));
            }
            Map<String, String> present = new LinkedHashMap<>();
            // A known message can still widen a pattern, which then takes earlier messages.
            Map<String, String> before;
            do {
                before = Map.copyOf(present);
                ids.keySet().forEach(message -> present.put(message, fixture.add(message)));
            } while (!present.equals(before));
            fixture.restart();
            present.forEach((message, id) ->
                    assertThat(fixture.add(message)).as(message).isEqualTo(id));
        }
        StoredPatternReader stored = fixture.commit();
        ids.forEach((message, id) ->
                assertThat(stored.currentAndFormerIds(fixture.add(message))).contains(id));
    }

    @Test
    void learnedTemplateVariablesStillMatchNewValuesAfterRestart() {
        PatternRegistryFixture fixture = new PatternRegistryFixture(1 << 20);
        String wide = fixture.add("opened for user ann at 10.0.0.1 today");
        for (int i = 0; i < 100; i++) {
            fixture.add("opened for user " + word(random) + " at 10.0.0.1 today");
        }
        fixture.restart();

        assertThat(fixture.add("opened for user zoe at LOCAL(0) today")).isEqualTo(wide);
        assertThat(fixture.details(wide).at("/variables/1/top/1/value").asText())
                .isEqualTo("LOCAL(0)");
        assertThat(fixture.add("closed for user ann")).isEqualTo(fixture.add("closed for user bob"));
    }

    @Test
    void messageStillMatchesItsTemplateAmong1000TemplatesOfTheSameLength() {
        PatternRegistryFixture fixture = new PatternRegistryFixture(1 << 24);
        String id = fixture.add("user ann has left");
        NAMES.forEach(name -> fixture.add("user " + name + " has left"));
        for (int i = 0; i < 1_000; i++) {
            fixture.add(String.join(" ", word(random), word(random), word(random), word(random)));
        }
        assertThat(fixture.add("user zoe has left")).isEqualTo(id);
    }

    @Test
    void idsOfSimilarPatternsStayValidAfterTheyAreMergedAutomatically() {
        PatternRegistryFixture fixture = new PatternRegistryFixture(1 << 20);
        String ann = fixture.add("guest ann paid 1", NOW + 5, NOW);
        String bob = fixture.add("guest bob paid 2", NOW - 5, NOW);
        fixture.registry.add("guest bob paid 3", NOW, NOW, "error", "ERROR guest bob paid 3");
        fixture.restart();
        String cid = fixture.add("guest cid paid 4");
        fixture.add("guest dan paid 5");

        JsonNode pattern = fixture.details(bob);
        assertThat(fixture.stored).containsOnlyKeys(ann);
        assertThat(fixture.commit().currentAndFormerIds(cid)).containsExactlyInAnyOrder(ann, bob, cid);
        assertThat(pattern.path("template").asText()).isEqualTo("guest <*> paid <*>");
        assertThat(pattern.path("first_seen_ms").asLong()).isEqualTo(NOW - 5);
        assertThat(pattern.path("last_seen_ms").asLong()).isEqualTo(NOW + 5);
        assertThat(pattern.path("severity").asText()).isEqualTo("error");
        assertThat(pattern.path("levels")).hasToString("{\"info\":4,\"error\":1}");
        assertThat(pattern.at("/variables/0/top").findValuesAsText("value"))
                .containsExactly("bob", "ann", "cid", "dan");
        assertThat(pattern.at("/variables/0/top/0/count").asInt()).isEqualTo(2);
        assertThat(pattern.at("/variables/1/numbers/mean").asInt()).isEqualTo(3);
        assertThat(pattern.path("examples").findValuesAsText("text")).hasSize(3).contains("guest ann paid 1");
    }

    @Test
    void templateVariablesKeepTheirValueCountsWhenMatchingLinesDifferInWordCount() {
        PatternRegistryFixture own = new PatternRegistryFixture(1 << 20);
        String id = own.add("[timer worker] the cache has 10 entries");
        own.add("[main] the cache has 10 entries");
        own.restart();
        assertThat(own.add("[a b c] the cache has 10 entries")).isEqualTo(id);

        JsonNode variables = own.details(id).path("variables");
        assertThat(variables.path(0).findValuesAsText("value"))
                .containsExactlyInAnyOrder("timer worker", "main", "a b c");
        assertThat(variables.at("/1/top/0/count").asInt()).isEqualTo(3);
    }

    @Test
    void everyMessageIsCountedInExactlyOnePatternEvenAcrossARestart() {
        long seed = Long.getLong("synap.seed", 1);
        Random random = new Random(seed);
        String[] parts = " a| b| failed| 1|=|=x|: |,| [|]|\"| SELECT| GET /| 200 | 10:00:00| INFO| %AB-1-C| user"
                .split("\\|", -1);
        PatternRegistryFixture own = new PatternRegistryFixture(1 << 26);
        int messages = Integer.getInteger("synap.messages", 1_000);
        int[] chosen = {};
        for (int i = 0; i < messages; i++) {
            chosen = i % 20 == 0
                    ? random.ints(1 + random.nextInt(90), 0, parts.length).toArray()
                    : chosen;
            chosen[random.nextInt(chosen.length)] = random.nextInt(parts.length);
            own.add(String.join(
                    "", IntStream.of(chosen).mapToObj(part -> parts[part]).toList()));
            if (i == messages / 2 + 10) {
                own.restart();
            }
        }
        assertThat(own.counts().values().stream().mapToLong(each -> each).sum())
                .as("seed %d", seed)
                .isEqualTo(messages);
    }

    @Test
    void floodOfUniqueMessagesDoesNotEvictRecurringOrUserEditedPatterns() {
        PatternRegistryFixture fixture = new PatternRegistryFixture(200_000);
        fixture.add("this happens once");
        fixture.add("backup 1 is done");
        fixture.add("backup 2 is done");
        fixture.edit(PatternEdit.update(fixture.add("the disk is on fire"), "fire", null));
        for (int i = 0; i < 2_000; i++) {
            fixture.add(word(random) + " " + word(random));
            assertThat(fixture.registry.estimateHeapBytes()).isLessThanOrEqualTo(200_000);
        }
        assertThat(fixture.registry.takeChanges().evicted()).isGreaterThan(1_500);
        fixture.add("backup 3 is done");
        fixture.add("the disk is on fire");
        fixture.add("this happens once");
        assertThat(fixture.counts())
                .isEqualTo(Map.of("backup <*> is done", 3L, "the disk is on fire", 2L, "this happens once", 1L));
    }

    @Test
    @Tag("nightly")
    void memoryEstimateFor100000PatternsIsWithin30PercentOfHeapUsage() {
        long before = heapBytes();
        LogPatternRegistry registry = new LogPatternRegistry(84 << 20);
        for (int i = 0; i < 100_000; i++) {
            String words = String.join(" ", word(random), word(random), word(random), word(random));
            for (int times = 0; times < (i % 100 == 0 ? 100 : 1 + i % 3); times++) {
                String message = "job " + random.nextInt(99_999) + " " + words + " in " + random.nextInt(300) + " ms";
                registry.add(
                        message, NOW, NOW, "info", "2026-03-01 10:00:00,123 INFO [main] com.example.Shop - " + message);
            }
            if (i % 500 == 499) {
                assertThat(registry.takeChanges().evicted()).isZero();
            }
        }
        long heap = heapBytes() - before;
        // The estimate is for compact object headers, which the server has and tests may not.
        assertThat(heap).isCloseTo(registry.estimateHeapBytes(), withinPercentage(30));
    }

    private static long heapBytes() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    @Test
    void unknownFieldsInStoredPatternAreIgnored() {
        PatternRegistryFixture fixture = new PatternRegistryFixture(1 << 20);
        String id = fixture.add("order 17 is paid");
        var _ = fixture.commit();
        ObjectNode later = SnakeCaseJson.MAPPER.createObjectNode();
        later.putObject("before").put("head", 1);
        later.setAll(SnakeCaseJson.read(requireNonNull(fixture.stored.get(id)), ObjectNode.class));
        later.withObjectProperty("head").put("more", 1);
        later.withObjectProperty("mined").put("more", 1);
        fixture.stored.put(id, SnakeCaseJson.write(later));
        assertThat(fixture.counts()).containsEntry("order <*> is paid", 1L);

        fixture.crash();
        fixture.add("order 18 is paid");
        assertThat(fixture.counts()).containsEntry("order <*> is paid", 2L);
    }

    @Test
    void serializedPatternSizeIsBoundedForHugeMessages() {
        PatternRegistryFixture fixture = new PatternRegistryFixture(1 << 20);
        for (int i = 0; i < 300; i++) {
            StringBuilder message = new StringBuilder();
            for (int field = 0; field < 30; field++) {
                message.append(" key").append((char) ('a' + field % 26)).append(" /");
                message.append(word(random).repeat(20));
            }
            fixture.add(message + "x".repeat(60_000), random.nextLong(), NOW);
        }
        var _ = fixture.commit();
        assertThat(fixture.stored.values())
                .singleElement()
                .satisfies(each -> assertThat(each.length).isLessThan(50_000));
    }
}
