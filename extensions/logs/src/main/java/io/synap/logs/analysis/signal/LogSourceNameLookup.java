package io.synap.logs.analysis.signal;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.logs.store.ProjectMetadataStore;
import java.util.HashMap;
import java.util.Map;

/** The names of the files and sources of a project. Immutable. */
public final class LogSourceNameLookup {
    private final Map<String, String> byId = new HashMap<>();

    public LogSourceNameLookup(ProjectMetadataStore metadata, String project) {
        metadata.list(LogSourceDefinition.KIND, project).forEach(source -> byId.put(source.id(), source.name()));
        metadata.list(UploadedFileMetadata.KIND, project).forEach(file -> byId.put(file.id(), file.name()));
        byId.values().removeIf(String::isEmpty);
    }

    public LogSourceNameLookup(Map<String, String> namesById) {
        byId.putAll(namesById);
    }

    /** Returns the display name, falling back to the id. */
    public String of(String id) {
        return byId.getOrDefault(id, id);
    }

    /** Adds {@code source_name} for the row's {@code source} field. */
    public ObjectNode addTo(ObjectNode row) {
        return row.put(
                "source_name", row.hasNonNull("source") ? of(row.get("source").asText()) : null);
    }
}
