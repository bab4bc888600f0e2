package io.synap.alerting.notification;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomSettings;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.storage.ReservedNames;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectRooms;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A project's alert transitions: a room with one event for each. Stateless. */
final class AlertHistory {
    private static final int EVENTS_MAX = 10_000;
    private static final int BYTES_MAX = 4 << 20;

    /**
     * One stored transition.
     *
     * @param notification the notification id; null if the notification was suppressed
     */
    record Row(
            String id,
            long timeMs,
            String rule,
            String severity,
            String status,
            Map<String, String> labels,
            double value,
            String summary,
            String example,
            long startedMs,
            @Nullable String suppressed,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            CountedRecords counted,

            @Nullable String notification) {
        Row redacted(AlertRedaction redaction) {
            AlertMatch rest = new AlertMatch(new TreeMap<>(labels), value, summary, example).redacted(redaction, rule);
            return new Row(
                    id,
                    timeMs,
                    rule,
                    severity,
                    status,
                    rest.labels(),
                    value,
                    rest.summary(),
                    rest.example(),
                    startedMs,
                    suppressed,
                    counted,
                    notification);
        }
    }

    private static final ListQuerySchema<Row> LIST_SCHEMA = ListQuerySchema.of("id", Row::id)
            .time("time_ms", Row::timeMs)
            .text("rule", Row::rule)
            .text("severity", Row::severity)
            .text("status", Row::status)
            .text("summary", Row::summary)
            .text("example", Row::example)
            .text("suppressed", Row::suppressed)
            .text("notification", Row::notification)
            .attributes((row, name) -> row.labels().getOrDefault(name, ""))
            .searching("rule", "summary", "example")
            .orderedBy("time_ms", /* descending= */ true);

    private AlertHistory() {}

    private static RoomHandle room(LogProjectRooms project) {
        return project.room(ReservedNames.PREFIX + "alert-history:" + project.project());
    }

    static void append(LogProjectRooms project, AlertTransitionBatch batch) {
        List<NewEvent<byte[]>> events = new ArrayList<>();
        for (AlertTransition transition : batch.changes()) {
            Row row = new Row(
                    batch.id() + "-" + events.size(),
                    batch.timeMs(),
                    batch.origin().id(),
                    batch.origin().severity(),
                    transition.status(),
                    transition.labels(),
                    transition.value(),
                    transition.summary(),
                    transition.example(),
                    transition.startedMs(),
                    transition.suppressed(),
                    transition.counted(),
                    transition.suppressed() == null ? batch.id() : null);
            events.add(eventOf(row));
        }
        room(project)
                .getOrCreate(RoomSettings.unchanged().keepEvents(EVENTS_MAX).keepBytes(BYTES_MAX));
        room(project).publishAll(events);
    }

    static ExtensionReply list(LogProjectRooms project, ExtensionRequest request) {
        return LIST_SCHEMA.query(request, room(project).scan().map(AlertHistory::rowOf), row -> row);
    }

    /** Returns the keys of the groups that had a transition before this time. */
    static Stream<String> groupsBefore(LogProjectRooms project, long millis) {
        return room(project)
                .scan()
                .map(AlertHistory::rowOf)
                .filter(row -> row.timeMs() < millis)
                .map(row -> AlertRedaction.groupKey(project.project(), row.rule(), row.labels()));
    }

    /** Removes the log text of the transitions that may quote a deleted file. */
    static void redact(LogProjectRooms project, AlertRedaction redaction) {
        RoomHandle room = room(project);
        List<RoomEvent<byte[]>> quoting = room.scan()
                .filter(event -> {
                    Row row = rowOf(event);
                    return row.timeMs() >= redaction.sinceMillis() && !row.equals(row.redacted(redaction));
                })
                .toList();
        room.replaceAllPresent(quoting, event -> eventOf(rowOf(event).redacted(redaction)));
    }

    private static Row rowOf(RoomEvent<byte[]> event) {
        return SnakeCaseJson.read(event.value(), Row.class);
    }

    private static NewEvent<byte[]> eventOf(Row row) {
        return NewEvent.of(SnakeCaseJson.write(row)).type(row.status());
    }

    static void delete(LogProjectRooms project) {
        room(project).deleteIfExists();
    }
}
