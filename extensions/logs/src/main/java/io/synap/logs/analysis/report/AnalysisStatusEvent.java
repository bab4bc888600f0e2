package io.synap.logs.analysis.report;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.room.RoomSettings;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.storage.ReservedNames;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An analysis' status, for subscribers. The room has the latest event of each recent analysis. Immutable.
 *
 * @param type {@code progress}, {@code completed} or {@code error}
 * @param progress in percent
 * @param error empty unless that is the type
 */
public record AnalysisStatusEvent(
        String type, String analysisId, String project, String status, int progress, String error) {
    public static final String ROOM = ReservedNames.PREFIX + "analysis-progress";

    static final RoomSettings ROOM_SETTINGS =
            RoomSettings.unchanged().compactByKey(true).keepEvents(2000).keepFor(Duration.ofMinutes(10));

    /** Empty if the data of an event is something else, which a client with a grant on the room can have written. */
    public static Optional<AnalysisStatusEvent> fromJson(JsonNode data) {
        AnalysisStatusEvent event = new AnalysisStatusEvent(
                data.path("type").asText(),
                data.path("analysis_id").asText(),
                data.path("project").asText(),
                data.path("status").asText(),
                data.path("progress").asInt(),
                data.path("error").asText());
        return Optional.of(event)
                .filter(_ -> List.of("progress", "completed", "error").contains(event.type()));
    }

    static AnalysisStatusEvent progress(AnalysisId id, String status, int percent) {
        return new AnalysisStatusEvent("progress", id.text(), id.project(), status, percent, "");
    }

    /** @param ended empty if it was removed */
    static AnalysisStatusEvent end(AnalysisId id, Optional<AnalysisMetadata> ended) {
        String status = ended.map(AnalysisMetadata::status).orElse(AnalysisMetadata.CANCELLED);
        String error = ended.map(analysis -> analysis.state().error()).orElse("it was removed");
        return status.equals(AnalysisMetadata.COMPLETED)
                ? new AnalysisStatusEvent("completed", id.text(), id.project(), status, 100, "")
                : new AnalysisStatusEvent("error", id.text(), id.project(), status, 0, error);
    }

    /** Reports the end to the rooms of the user and the request. */
    void notifyCompletion(CompletionNotifier notifier, CompletionNotifier.Recipient recipient) {
        Map<String, Object> data = new LinkedHashMap<>(Map.of("project", project, "id", analysisId, "status", status));
        if (!error.isEmpty()) {
            data.put("error", error);
        }
        notifier.completed(recipient, project, "analysis", error.isEmpty(), data);
    }
}
