package io.synap.logs.analysis.classify;

import io.synap.client.codec.Codec;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomSettings;
import io.synap.client.transport.Durability;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectRooms;
import io.synap.protocol.error.ErrorCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The rules and the corrections of a project, in a compacted room that exists from the first of them on. Its methods wait for
 * the server. Immutable.
 */
final class ClassificationRuleStore {
    private static final String RULES = "rules";
    private static final String CORRECTION = "correction";

    /**
     * What the room has.
     *
     * @param rules as the user has sent them
     * @param corrections the oldest first
     */
    record Content(String rules, List<ClassificationCorrection> corrections) {}

    private record StoredRules(String text) {}

    private final ProjectRooms project;
    private final BlockingRooms<byte[]> durable;

    /** @throws SynapException PROJECT_NOT_FOUND */
    ClassificationRuleStore(LogProjectStore store, String project) {
        this.project = store.rooms(project);
        this.durable =
                store.client().durable(Durability.DISK).rooms(Codec.bytes()).blocking();
    }

    Content read() {
        String rules = "";
        Map<String, ClassificationCorrection> corrections = new LinkedHashMap<>();
        for (RoomEvent<byte[]> event : events()) {
            if (event.type().orElse("").equals(RULES)) {
                rules = SnakeCaseJson.read(event.value(), StoredRules.class).text();
            } else if (event.type().orElse("").equals(CORRECTION)) {
                corrections.put(
                        event.key().orElseThrow(), SnakeCaseJson.read(event.value(), ClassificationCorrection.class));
            }
        }
        return new Content(rules, List.copyOf(corrections.values()));
    }

    private List<RoomEvent<byte[]>> events() {
        List<RoomEvent<byte[]>> all = new ArrayList<>();
        ProjectRooms.unless(
                ErrorCode.ROOM_NOT_FOUND,
                () -> project.events(project.classes(), From.first()).forEach(all::add));
        return all;
    }

    void putRules(String text) {
        put(RULES, RULES, new StoredRules(text));
    }

    void put(ClassificationCorrection correction) {
        put(CORRECTION, correction.patternId(), correction);
    }

    private void put(String type, String key, Object value) {
        durable.getOrCreate(project.classes(), RoomSettings.unchanged().compactByKey(true));
        durable.publish(
                project.classes(),
                NewEvent.of(SnakeCaseJson.write(value)).type(type).key(key));
    }

    /** Removes the corrections that were made for these ids, and returns how many there were. */
    int remove(Set<String> patternIds) {
        List<RoomEvent<byte[]>> found = events().stream()
                .filter(each -> patternIds.contains(each.key().orElse("")))
                .toList();
        found.forEach(each -> durable.remove(project.classes(), each.offset()));
        return found.size();
    }
}
