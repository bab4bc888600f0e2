package io.synap.logs.store;

import io.synap.client.SynapClient;
import io.synap.client.room.RoomSettings;
import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.redaction.TextRedactor;
import io.synap.extension.storage.ExtensionStorageBudget;
import io.synap.extension.storage.RoomHandle;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** The projects, shared by a server's commands and sources. Thread-safe. */
public record LogProjectStore(
        SynapClient client,
        ProjectMetadataStore metadata,
        LogAnalysisSettings settings,
        ExtensionStorageBudget capacity,
        LogAnalysisCounters counters,
        Clock clock) {
    private static final Pattern ID = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

    public static boolean isId(String text) {
        return ID.matcher(text).matches();
    }

    /**
     * Checks the id of a project, a source or a file.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    public static String checkId(String what, String id) {
        if (!isId(id)) {
            throw ExtensionRequest.invalid("the id of a " + what
                    + " has 1 to 64 letters, digits and ._-, and starts with a letter or a digit");
        }
        return id;
    }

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
                : metadata.presentProjects()
                        .filter(id -> request.caller().may(Permission.READ, id))
                        .toList();
    }

    public long nowMillis() {
        return clock.millis();
    }

    /** A project with the default settings, which is not stored yet. */
    public LogProjectDefinition newProject(String id) {
        long now = clock.millis();
        return new LogProjectDefinition(
                checkId("project", id),
                id,
                "",
                "UTC",
                settings.retention().toMillis(),
                settings.retentionBytes(),
                now,
                now,
                0);
    }

    /** Creates or changes a project and its rooms. */
    public void save(LogProjectDefinition project) {
        new LogProjectRooms(client, project.id())
                .create(Duration.ofMillis(project.retentionMillis()), project.retentionBytes());
        RoomHandle requests = new RoomHandle(client, LogProjectRooms.REQUESTS + project.id());
        if (requests.infoIfExists().isPresent()) {
            requests.getOrCreate(requestRetention(project));
        }
        metadata.put(ProjectMetadataStore.PROJECTS, project.id(), "", project);
    }

    /** A project's retention of request records. */
    public RoomSettings requestRetention(LogProjectDefinition project) {
        long own = project.retentionBytes() == 0 ? Long.MAX_VALUE : project.retentionBytes();
        return RoomSettings.unchanged()
                .keepFor(Duration.ofMillis(project.retentionMillis()))
                .keepBytes(Math.min(own, settings.requestRetentionBytes()));
    }

    /**
     * Creates a project with the default settings if it is missing.
     *
     * @throws SynapException PROJECT_NOT_FOUND if it is deleted, or if it may not be created
     */
    public void ensureProject(String id, boolean mayCreate) {
        checkId("project", id);
        metadata.runExclusively(() -> {
            Optional<LogProjectDefinition> found = metadata.find(ProjectMetadataStore.PROJECTS, id, "");
            if (found.isEmpty() && mayCreate) {
                save(newProject(id));
            } else if (found.isEmpty() || found.get().deletedMillis() != 0) {
                throw new SynapException(
                        ErrorCode.PROJECT_NOT_FOUND,
                        "the project '" + id + "' "
                                + (found.isEmpty()
                                        ? "does not exist, and this client may not create it"
                                        : "is deleted"));
            }
        });
    }

    /** With the level and the patterns of the server's configuration. */
    public TextRedactor newRedactor() {
        return new TextRedactor(settings.redaction());
    }
}
