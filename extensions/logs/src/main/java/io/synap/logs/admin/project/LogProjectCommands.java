package io.synap.logs.admin.project;

import static io.synap.logs.descriptor.LogCommandFields.DELETED;
import static io.synap.logs.descriptor.LogCommandFields.HARD;
import static io.synap.logs.descriptor.LogCommandFields.ID;
import static io.synap.logs.descriptor.LogCommandFields.NAME;
import static io.synap.logs.descriptor.LogProjectDescriptors.DESCRIPTION;
import static io.synap.logs.descriptor.LogProjectDescriptors.MEMORY_BYTES;
import static io.synap.logs.descriptor.LogProjectDescriptors.RETENTION_BYTES;
import static io.synap.logs.descriptor.LogProjectDescriptors.RETENTION_MS;
import static io.synap.logs.descriptor.LogProjectDescriptors.TIME_ZONE;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.descriptor.LogProjectDescriptors;
import io.synap.logs.ingest.source.LogSourceSupervisor;
import io.synap.logs.ingest.upload.FileUploadCommands;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.logs.store.LogProjectDefinition;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.text.Normalizer;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Creates, lists, changes and deletes projects. Thread-safe. */
public final class LogProjectCommands {
    private static final int ID_CHARS_MAX = 64;
    private static final int NAME_CHARS_MAX = 200;

    private static final ListQuerySchema<LogProjectDefinition> LIST_SCHEMA = ListQuerySchema.of(
                    "id", LogProjectDefinition::id)
            .text("name", LogProjectDefinition::name)
            .text("description", LogProjectDefinition::description)
            .text("time_zone", LogProjectDefinition::timeZone)
            .integer("retention_ms", LogProjectDefinition::retentionMillis)
            .integer("retention_bytes", LogProjectDefinition::retentionBytes)
            .integer("memory_bytes", LogProjectDefinition::memoryBytes)
            .time("created_ms", LogProjectDefinition::createdMillis)
            .time("updated_ms", LogProjectDefinition::updatedMillis)
            .time("evicted_ms", LogProjectDefinition::evictedMillis)
            .time("deleted_ms", LogProjectDefinition::deletedMillis)
            .searching("id", "name", "description");

    private final LogProjectStore store;
    private final ProjectMetadataStore metadata;
    private final LogSourceSupervisor sources;
    private final FileUploadCommands files;
    private final List<Consumer<String>> removalListeners = new CopyOnWriteArrayList<>();

    public LogProjectCommands(LogProjectStore store, LogSourceSupervisor sources, FileUploadCommands files) {
        this.store = store;
        this.metadata = store.metadata();
        this.sources = sources;
        this.files = files;
    }

    /**
     * Registers a listener that receives the id of each project being removed, and must remove its own data for that
     * project.
     */
    public void addRemovalListener(Consumer<String> listener) {
        removalListeners.add(listener);
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(LogProjectDescriptors.CREATE_PROJECT, this::create);
        handlers.add(LogProjectDescriptors.LIST_PROJECTS, this::list);
        handlers.add(
                LogProjectDescriptors.GET_PROJECT,
                request -> ExtensionReply.of(toJson(metadata.project(request.project()))));
        handlers.add(LogProjectDescriptors.UPDATE_PROJECT, this::update);
        handlers.add(LogProjectDescriptors.DELETE_PROJECT, request -> delete(request.project(), request.flag(HARD)));
        handlers.add(LogProjectDescriptors.RESTORE_PROJECT, this::restore);
        handlers.add(
                LogProjectDescriptors.STATS,
                request -> ExtensionReply.of(LogProjectStatistics.of(store, request.project())));
    }

    private ExtensionReply create(ExtensionRequest request) {
        String id = request.has(ID) ? request.text(ID) : slugify(request.text(NAME, ""));
        LogProjectDefinition project = withRequestedSettings(
                store.newProject(id, request.integer(MEMORY_BYTES, store.defaultMemoryBytes())), request);
        request.caller().require(Permission.CONFIGURE, id);
        return metadata.exclusively(() -> {
            Optional<LogProjectDefinition> existing = metadata.find(ProjectMetadataStore.PROJECTS, id, "");
            if (existing.isPresent()) {
                throw new SynapException(
                        ErrorCode.PROJECT_EXISTS,
                        existing.get().deletedMillis() == 0
                                ? "a project has the id '" + id + "' already"
                                : "a deleted project has the id '" + id + "'; restore it, or delete it with hard=true");
            }
            // A crash during an earlier request may have left some of the rooms behind.
            new LogProjectRooms(store.client(), id).delete();
            store.save(project);
            return ExtensionReply.of(toJson(project));
        });
    }

    private ExtensionReply update(ExtensionRequest request) {
        return metadata.exclusively(() -> {
            LogProjectDefinition project = withRequestedSettings(metadata.project(request.project()), request);
            store.save(project);
            return ExtensionReply.of(toJson(project));
        });
    }

    /**
     * Removes a project and all its data if it exists and matches the predicate. A restore cannot run between the check
     * and the removal.
     */
    public synchronized boolean hardDeleteIf(String id, Predicate<LogProjectDefinition> isDue) {
        boolean shouldRemove = metadata.find(ProjectMetadataStore.PROJECTS, id, "")
                .filter(isDue)
                .isPresent();
        if (shouldRemove) {
            var _ = delete(id, /* hard= */ true);
        }
        return shouldRemove;
    }

    /**
     * Soft-deletes a project, or removes it permanently if {@code hard} is set. The project's metadata is removed last,
     * so that the id stays taken and the command can be retried after a crash.
     */
    private synchronized ExtensionReply delete(String requestedId, boolean hard) {
        String id = metadata.exclusively(() -> {
            LogProjectDefinition project = hard ? getIncludingDeleted(requestedId) : metadata.project(requestedId);
            if (project.deletedMillis() == 0) {
                metadata.put(
                        ProjectMetadataStore.PROJECTS, project.id(), "", withDeletedMillis(project, store.nowMillis()));
            }
            return project.id();
        });
        files.cancelUploads(id);
        // Stops the deleted project's log sources.
        sources.reconcile(id);
        if (hard) {
            removalListeners.forEach(listener -> listener.accept(id));
            new LogProjectRooms(store.client(), id).delete();
            // Remove the files one by one, so that other projects can use the metadata store in between.
            metadata.list(UploadedFileMetadata.KIND, id)
                    .forEach(file -> metadata.remove(UploadedFileMetadata.KIND, id, file.id()));
            metadata.removeAll(id);
        }
        return ExtensionReply.of(
                SnakeCaseJson.object().put("id", id).put("deleted", true).put("removed", hard));
    }

    private synchronized ExtensionReply restore(ExtensionRequest request) {
        LogProjectDefinition project = getIncludingDeleted(request.project());
        if (project.deletedMillis() == 0) {
            return ExtensionReply.of(toJson(project));
        }
        LogProjectRooms rooms = new LogProjectRooms(store.client(), project.id());
        if (Stream.of(rooms.input(), rooms.records(), rooms.state())
                .anyMatch(room -> room.infoIfExists().isEmpty())) {
            throw new SynapException(
                    ErrorCode.PROJECT_NOT_FOUND, "the project is partly removed; delete it with hard=true again");
        }
        LogProjectDefinition restored = withDeletedMillis(project, 0);
        metadata.put(ProjectMetadataStore.PROJECTS, restored.id(), "", restored);
        sources.reconcile(restored.id());
        return ExtensionReply.of(toJson(restored));
    }

    /** Returns the project even if it is soft-deleted. The fallback lookup serves to throw PROJECT_NOT_FOUND. */
    private LogProjectDefinition getIncludingDeleted(String id) {
        return metadata.find(ProjectMetadataStore.PROJECTS, id, "").orElseGet(() -> metadata.project(id));
    }

    private LogProjectDefinition withDeletedMillis(LogProjectDefinition project, long millis) {
        return new LogProjectDefinition(
                project.id(),
                project.name(),
                project.description(),
                project.timeZone(),
                project.retentionMillis(),
                project.retentionBytes(),
                project.createdMillis(),
                store.nowMillis(),
                millis,
                project.memoryBytes(),
                project.evictedMillis());
    }

    /** Derives a project id from a name: "Café Shop (EU)" becomes {@code cafe-shop-eu}. */
    private static String slugify(String name) {
        String id = Normalizer.normalize(
                        ExtensionRequest.checkLength("name", name, NAME_CHARS_MAX), Normalizer.Form.NFD)
                .toLowerCase(Locale.ROOT)
                .replaceAll("\\p{M}", "")
                .replaceAll("[^a-z0-9._]+", "-")
                .replaceAll("^[._-]+", "");
        if (id.isEmpty()) {
            throw ExtensionRequest.invalid("a project needs an id, or a name with a Latin letter or a digit");
        }
        return id.substring(0, Math.min(id.length(), ID_CHARS_MAX)).replaceAll("-$", "");
    }

    private ExtensionReply list(ExtensionRequest request) {
        boolean deleted = request.flag(DELETED);
        return LIST_SCHEMA.query(
                request,
                metadata.list(ProjectMetadataStore.PROJECTS).stream()
                        .filter(project -> (project.deletedMillis() != 0) == deleted)
                        .filter(project -> request.caller().hasPermission(Permission.READ, project.id())),
                LogProjectCommands::toJson);
    }

    /** Returns a copy of the project with the request's settings applied. */
    private LogProjectDefinition withRequestedSettings(LogProjectDefinition project, ExtensionRequest request) {
        String name = request.text(NAME, project.name(), NAME_CHARS_MAX);
        if (name.isBlank()) {
            throw ExtensionRequest.invalid("name must not be empty");
        }
        return new LogProjectDefinition(
                project.id(),
                name,
                request.text(DESCRIPTION, project.description(), (int) DESCRIPTION.max()),
                parseZoneId(request.text(TIME_ZONE, project.timeZone())),
                request.integer(RETENTION_MS, project.retentionMillis()),
                request.integer(RETENTION_BYTES, project.retentionBytes()),
                project.createdMillis(),
                store.nowMillis(),
                project.deletedMillis(),
                request.integer(MEMORY_BYTES, project.memoryBytes()),
                project.evictedMillis());
    }

    private static String parseZoneId(String name) {
        try {
            return ZoneId.of(name).getId();
        } catch (DateTimeException e) {
            throw ExtensionRequest.invalid("time_zone must be a zone such as UTC, Europe/Berlin or +02:00");
        }
    }

    private static ObjectNode toJson(LogProjectDefinition project) {
        ObjectNode json = SnakeCaseJson.object()
                .put("id", project.id())
                .put("name", project.name())
                .put("description", project.description())
                .put("time_zone", project.timeZone())
                .put("retention_ms", project.retentionMillis())
                .put("retention_bytes", project.retentionBytes())
                .put("created_ms", project.createdMillis())
                .put("updated_ms", project.updatedMillis());
        if (project.hasHistory()) {
            json.put("memory_bytes", project.memoryBytes());
        }
        if (project.evictedMillis() != 0) {
            json.put("evicted_ms", project.evictedMillis());
        }
        return project.deletedMillis() == 0 ? json : json.put("deleted_ms", project.deletedMillis());
    }
}
