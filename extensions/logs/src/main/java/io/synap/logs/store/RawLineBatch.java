package io.synap.logs.store;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomEvent;
import io.synap.client.wire.Utf8Text;
import io.synap.logs.parse.RawLogLine;
import java.io.IOException;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A batch of one source's lines, stored as one event in a project's input room. Immutable.
 *
 * @param zone the zone for timestamps without an offset
 * @param position the source's resume position after these lines, such as a file offset; empty if it has none
 * @param last whether the source has ended, so its results should be committed immediately
 * @param fromFile whether the lines come from a file, where old timestamps are normal
 * @param problems the line count per {@link IngestProblem} since the previous batch
 */
public record RawLineBatch(
        String source,
        ZoneId zone,
        String position,
        boolean last,
        boolean fromFile,
        Map<IngestProblem, Long> problems,
        List<RawLogLine> lines,
        ProjectLogFormats formats) {
    /** The type of the event. */
    public static final String TYPE = "lines";

    private static final String KEY_FIELD = "deduplication_key";

    /** The event of a batch whose repetitions cannot be recognized. */
    public NewEvent<byte[]> toEvent() {
        return toEvent(0);
    }

    /** @param deduplicationKey equal for the repetitions of this batch; 0 if they cannot be recognized */
    public NewEvent<byte[]> toEvent(long deduplicationKey) {
        NewEvent<byte[]> event = NewEvent.of(CompressedJsonLines.write(lines, RawLineBatch::write))
                .type(TYPE)
                .source(Utf8Text.wellFormed(source))
                .field("zone", zone.getId());
        event = position.isEmpty() ? event : event.field("position", Utf8Text.wellFormed(position));
        event = formats.json().isEmpty() ? event : event.field("formats", formats.json());
        event = deduplicationKey == 0 ? event : event.field(KEY_FIELD, Long.toString(deduplicationKey));
        event = last ? event.field("last", "true") : event;
        event = fromFile ? event.field("from_file", "true") : event;
        for (Map.Entry<IngestProblem, Long> problem : problems.entrySet()) {
            event = event.field(problem.getKey().text(), problem.getValue().toString());
        }
        return event;
    }

    /** @throws RuntimeException if the event is not a batch */
    public static RawLineBatch of(RoomEvent<byte[]> event) {
        Map<String, String> fields = event.fields();
        Map<IngestProblem, Long> problems = new LinkedHashMap<>();
        for (IngestProblem problem : IngestProblem.values()) {
            String count = fields.get(problem.text());
            if (count != null) {
                problems.put(problem, Long.valueOf(count));
            }
        }
        return new RawLineBatch(
                sourceOf(event),
                ZoneId.of(fields.getOrDefault("zone", "Z")),
                fields.getOrDefault("position", ""),
                fields.containsKey("last"),
                fields.containsKey("from_file"),
                problems,
                CompressedJsonLines.read(event.value(), RawLineBatch::read),
                new ProjectLogFormats(fields.getOrDefault("formats", "")));
    }

    /** The source of an event of the input or of the records. */
    public static String sourceOf(RoomEvent<byte[]> event) {
        return event.metadata().getOrDefault("source", "");
    }

    /** The argument of {@link #toEvent(long)}. */
    public static long deduplicationKeyOf(RoomEvent<byte[]> event) {
        return Long.parseLong(event.fields().getOrDefault(KEY_FIELD, "0"));
    }

    /** Returns this batch with some of its lines, and counts the others as duplicates. */
    public RawLineBatch withoutDuplicates(List<RawLogLine> kept, long duplicates) {
        Map<IngestProblem, Long> allProblems = new LinkedHashMap<>(problems);
        allProblems.put(IngestProblem.DUPLICATE, duplicates);
        return new RawLineBatch(source, zone, position, last, fromFile, allProblems, kept, formats);
    }

    static @Nullable String positionOf(RoomEvent<byte[]> event) {
        return event.fields().get("position");
    }

    private static void write(RawLogLine line, JsonLineWriter json) {
        if (line.timeNanos() == 0
                && !line.whole()
                && line.deduplicationKey() == 0
                && line.stream().isEmpty()
                && line.attributes().isEmpty()) {
            json.text(line.text());
            return;
        }
        json.raw("{\"text\":").text(line.text()).textIfAny(",\"stream\":", line.stream());
        json.raw(",\"time_ns\":").number(line.timeNanos()).raw(line.whole() ? ",\"whole\":true" : "");
        if (line.deduplicationKey() != 0) {
            json.raw(",\"key\":").number(line.deduplicationKey());
        }
        json.raw(",\"attributes\":{").members(line.attributes()).raw("}}");
    }

    private static RawLogLine read(JsonParser json) throws IOException {
        if (!json.isExpectedStartObjectToken()) {
            return RawLogLine.of(json.getText());
        }
        String text = "";
        String stream = "";
        long timeNanos = 0;
        boolean whole = false;
        long key = 0;
        Map<String, String> attributes = Map.of();
        while (json.nextToken() == JsonToken.FIELD_NAME) {
            String name = json.currentName();
            json.nextToken();
            switch (name) {
                case "text" -> text = json.getText();
                case "stream" -> stream = json.getText();
                case "time_ns" -> timeNanos = json.getLongValue();
                case "key" -> key = json.getLongValue();
                case "whole" -> whole = json.getBooleanValue();
                case "attributes" -> attributes = CompressedJsonLines.readMembers(json);
                default -> json.skipChildren();
            }
        }
        return new RawLogLine(text, stream, timeNanos, attributes, whole, key);
    }
}
