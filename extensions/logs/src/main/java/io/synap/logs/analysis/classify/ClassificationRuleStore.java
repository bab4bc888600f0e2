package io.synap.logs.analysis.classify;

import io.synap.client.room.RoomEvent;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Stores a project's classification rules and corrections in a compacted room, which is created on the first write.
 * Methods block. Immutable.
 */
final class ClassificationRuleStore {
    private static final String RULES = "rules";
    private static final String CORRECTION = "correction";

    /**
     * The stored state.
     *
     * @param rules the rule text as submitted by the user
     * @param corrections ordered oldest first
     */
    record Content(String rules, List<ClassificationCorrection> corrections) {}

    private record StoredRules(String text) {}

    private final CompactedTable table;

    /** @throws SynapException PROJECT_NOT_FOUND */
    ClassificationRuleStore(LogProjectStore store, String project) {
        this.table = store.rooms(project).classifications();
    }

    Content read() {
        String rules = "";
        Map<String, ClassificationCorrection> corrections = new LinkedHashMap<>();
        for (RoomEvent<byte[]> event : table.scan().toList()) {
            if (event.type().orElse("").equals(RULES)) {
                rules = SnakeCaseJson.read(event.value(), StoredRules.class).text();
            } else if (event.type().orElse("").equals(CORRECTION)) {
                corrections.put(
                        event.key().orElseThrow(), SnakeCaseJson.read(event.value(), ClassificationCorrection.class));
            }
        }
        return new Content(rules, List.copyOf(corrections.values()));
    }

    void putRules(String text) {
        put(RULES, RULES, new StoredRules(text));
    }

    void put(ClassificationCorrection correction) {
        put(CORRECTION, correction.patternId(), correction);
    }

    private void put(String type, String key, Object value) {
        table.durable().create();
        table.durable().put(type, key, value);
    }

    /** Removes the corrections that were made for these ids, and returns how many there were. */
    int remove(Set<String> patternIds) {
        List<RoomEvent<byte[]>> events = table.scan()
                .filter(event -> patternIds.contains(event.key().orElse("")))
                .toList();
        table.durable().removeAllPresent(events.stream().map(RoomEvent::offset));
        return events.size();
    }
}
