package io.synap.logs.store;

import io.synap.client.SynapClient;
import io.synap.client.room.RoomSettings;
import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ResourceIds;
import io.synap.extension.redaction.TextRedactor;
import io.synap.extension.storage.ExtensionHistory;
import io.synap.extension.storage.ExtensionStorageBudget;
import io.synap.extension.storage.RoomHandle;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Creates and looks up log projects and their rooms (streams). A project "has history" if its older records move from
 * memory to disk. Shared by a server's commands and log sources. Thread-safe.
 */
public record LogProjectStore(
        SynapClient client,
        ProjectMetadataStore metadata,
        LogAnalysisSettings settings,
        ExtensionStorageBudget storageBudget,
        ExtensionHistory history,
        LogAnalysisCounters counters,
        Clock clock) {
    /**
     * The rooms of a project that is not deleted.
     *
     * @throws SynapException PROJECT_NOT_FOUND
     */
    public LogProjectRooms rooms(String project) {
        return new LogProjectRooms(client, metadata.project(project).id());
    }

    /** @throws SynapException PROJECT_NOT_FOUND, also if the request's project is deleted */
    public String projectId(ExtensionRequest request) {
        return metadata.project(request.project()).id();
    }

    /** The project of a request, or else all that its caller may read. */
    public List<String> readableProjects(ExtensionRequest request) {
        return request.has(ExtensionCommandFields.PROJECT)
                ? List.of(projectId(request))
                : metadata.activeProjectIds()
                        .filter(id -> request.caller().hasPermission(Permission.READ, id))
                        .toList();
    }

    public long nowMillis() {
        return clock.millis();
    }

    /** A project with the default settings, which is not stored yet. */
    public LogProjectDefinition newProject(String id) {
        return newProject(id, defaultMemoryBytes());
    }

    public long defaultMemoryBytes() {
        return history.isAvailable() ? settings.history().memoryBytes() : 0;
    }

    /**
     * Like {@link #newProject(String)}, with an explicit {@code memory_bytes}, which determines the default retention.
     */
    public LogProjectDefinition newProject(String id, long memoryBytes) {
        long now = clock.millis();
        return new LogProjectDefinition(
                ResourceIds.checkId("project", id),
                id,
                "",
                "UTC",
                settings.retention().toMillis(),
                memoryBytes > 0 ? settings.history().retentionBytes() : settings.retentionBytes(),
                now,
                now,
                0,
                memoryBytes,
                0);
    }

    /** Creates or changes a project and its rooms. */
    public void save(LogProjectDefinition project) {
        LogProjectRooms rooms = new LogProjectRooms(client, project.id());
        RoomHandle requests = rooms.room(LogProjectRooms.REQUESTS + project.id());
        // A rejected project must leave no room behind, so the call that can fail comes first. Normally that is
        // creating the state room, which the storage budget can reject. If the project needs history and the server has
        // none, it is creating the records room.
        if (!project.hasHistory() || history.isAvailable()) {
            rooms.state().create();
        }
        configure(rooms.records(), project, project.retentionBytes());
        rooms.create();
        boolean hasRequests = requests.infoIfExists().isPresent();
        if (hasRequests) {
            createRequestRoom(project);
        }
        for (RoomHandle room : hasRequests ? List.of(rooms.records(), requests) : List.of(rooms.records())) {
            if (!project.hasHistory() && room.history().memoryBytesMax() > 0) {
                room.getOrCreate(RoomSettings.unchanged(), 0);
            }
        }
        metadata.put(ProjectMetadataStore.PROJECTS, project.id(), "", project);
    }

    /** Creates the room of a project's request records, or changes its retention. */
    public void createRequestRoom(LogProjectDefinition project) {
        long limit =
                project.hasHistory() ? settings.history().requestRetentionBytes() : settings.requestRetentionBytes();
        // Take the smaller of the two limits, where 0 means unlimited.
        long bytes = LongStream.of(project.retentionBytes(), limit)
                .filter(candidate -> candidate > 0)
                .min()
                .orElse(0);
        configure(new RoomHandle(client, LogProjectRooms.REQUESTS + project.id()), project, bytes);
    }

    private static void configure(RoomHandle room, LogProjectDefinition project, long retentionBytes) {
        RoomSettings retention = RoomSettings.unchanged()
                .keepFor(Duration.ofMillis(project.retentionMillis()))
                .keepBytes(retentionBytes);
        if (project.hasHistory()) {
            room.getOrCreate(retention, project.memoryBytes());
        } else {
            room.getOrCreate(retention);
        }
    }

    /**
     * Creates a project with the default settings if it is missing.
     *
     * @throws SynapException PROJECT_NOT_FOUND if it is deleted, or if it may not be created
     */
    public void ensureProject(String id, boolean mayCreate) {
        ResourceIds.checkId("project", id);
        metadata.runExclusively(() -> {
            Optional<LogProjectDefinition> existing = metadata.find(ProjectMetadataStore.PROJECTS, id, "");
            if (existing.isEmpty() && mayCreate) {
                save(newProject(id));
            } else if (existing.isEmpty() || existing.get().deletedMillis() != 0) {
                throw new SynapException(
                        ErrorCode.PROJECT_NOT_FOUND,
                        "the project '" + id + "' "
                                + (existing.isEmpty()
                                        ? "does not exist, and this client may not create it"
                                        : "is deleted"));
            }
        });
    }

    /** Creates a redactor with the configured level and patterns. */
    public TextRedactor newRedactor() {
        return new TextRedactor(settings.redaction());
    }
}
