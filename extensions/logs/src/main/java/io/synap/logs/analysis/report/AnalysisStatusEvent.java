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
 * A status update of an analysis. A compacted room holds the latest event of each recent analysis for subscribers.
 * Immutable.
 *
 * @param type {@code progress}, {@code completed} or {@code error}
 * @param progress in percent
 * @param error empty unless the type is {@code error}
 */
public record AnalysisStatusEvent(
        String type, String analysisId, String project, String status, int progress, String error) {
    public static final String ROOM = ReservedNames.PREFIX + "analysis-progress";

    static final RoomSettings ROOM_SETTINGS =
            RoomSettings.unchanged().compactByKey(true).keepEvents(2000).keepFor(Duration.ofMinutes(10));

    /**
     * Parses an event, or returns empty for foreign data, which any client with write access to the room can publish.
     */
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

    /** @param ended the final metadata, or empty if the analysis was removed */
    static AnalysisStatusEvent end(AnalysisId id, Optional<AnalysisMetadata> ended) {
        String status = ended.map(AnalysisMetadata::status).orElse(AnalysisMetadata.CANCELLED);
        String error = ended.map(analysis -> analysis.state().error()).orElse("it was removed");
        return status.equals(AnalysisMetadata.COMPLETED)
                ? new AnalysisStatusEvent("completed", id.text(), id.project(), status, 100, "")
                : new AnalysisStatusEvent("error", id.text(), id.project(), status, 0, error);
    }

    /** Publishes the completion to the user's and the request's rooms. */
    void notifyCompletion(CompletionNotifier notifier, CompletionNotifier.Recipient recipient) {
        Map<String, Object> data = new LinkedHashMap<>(Map.of("project", project, "id", analysisId, "status", status));
        if (!error.isEmpty()) {
            data.put("error", error);
        }
        notifier.completed(recipient, project, "analysis", error.isEmpty(), data);
    }
}
