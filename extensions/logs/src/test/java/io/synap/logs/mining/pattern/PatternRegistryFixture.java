package io.synap.logs.mining.pattern;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;

/** A pattern registry and its stored state. */
final class PatternRegistryFixture {
    static final long NOW = Instant.parse("2026-03-01T10:00:00Z").toEpochMilli();
    static final List<String> NAMES =
            List.of("ann bob cid dan eve fay gus hal ivy joe kim lee max ned oli pam".split(" "));

    /** The least recently stored one first. */
    final Map<String, byte[]> stored = new LinkedHashMap<>();

    LogPatternRegistry registry;
    long evictedEntries;
    private long evictedBefore;
    private final long bytesMax;

    PatternRegistryFixture(long bytesMax) {
        this.bytesMax = bytesMax;
        this.registry = new LogPatternRegistry(bytesMax);
    }

    static String word(Random random) {
        return new String(random.ints(8, 'g', 'z').toArray(), 0, 8);
    }

    String add(String message) {
        return add(message, NOW, NOW);
    }

    String add(String message, long timeMillis, long receivedMillis) {
        int before = registry.changedCount();
        String id = registry.add(message, timeMillis, receivedMillis, "info", message)
                .id();
        assertThat(registry.changedCount()).isLessThanOrEqualTo(before + 1);
        return id;
    }

    String add(String level, String message) {
        return registry.add(message, NOW, NOW, level, message).id();
    }

    static List<String> resource(String name) throws IOException {
        try (InputStream in = Objects.requireNonNull(PatternRegistryFixture.class.getResourceAsStream(name))) {
            return new String(in.readAllBytes(), UTF_8).lines().toList();
        }
    }

    void restore(String resourceName) throws IOException {
        for (String line : resource(resourceName)) {
            byte[] pattern = line.getBytes(UTF_8);
            stored.put(StoredPattern.readHead(pattern).id(), pattern);
        }
        crash();
    }

    void edit(PatternEdit edit) {
        registry.applyUserEdit(edit.toJson());
    }

    StoredPatternReader commit() {
        int count = registry.changedCount();
        LogPatternRegistry.Changes changes = registry.takeChanges();
        assertThat(changes.changed()).hasSize(count);
        for (String id : changes.removed()) {
            assertThat(changes.changed().containsKey(id)).isFalse();
            assertThat(stored.remove(id)).isNotNull();
        }
        changes.changed().keySet().forEach(stored::remove);
        stored.putAll(changes.changed());
        evictedEntries = evictedBefore + registry.evictedEntries();
        return new StoredPatternReader(
                () -> stored.values().stream(), () -> stored.values().stream().skip(stored.size() / 2));
    }

    /** Loses what is not committed. */
    void crash() {
        evictedBefore = evictedEntries;
        registry = new LogPatternRegistry(bytesMax);
        stored.values().forEach(registry::restore);
    }

    void restart() {
        var _ = commit();
        crash();
    }

    JsonNode details(String id) {
        return commit().details(id);
    }

    /** By template. */
    Map<String, Long> counts() {
        Map<String, Long> counts = new TreeMap<>();
        commit().summaries().forEach(each -> counts.merge(each.template(), each.count(), Long::sum));
        return counts;
    }
}
