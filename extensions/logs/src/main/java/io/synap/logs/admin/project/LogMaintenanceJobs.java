package io.synap.logs.admin.project;

import static io.synap.extension.job.BuiltInJobType.DELETED_DAYS;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.room.RoomInfo;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.extension.job.BuiltInJobType;
import io.synap.extension.job.BuiltInJobs;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogProjectDefinition;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** The work of log analysis in the built-in jobs. Thread-safe. */
public final class LogMaintenanceJobs {
    private static final Duration BACKLOG_AGE_MAX = Duration.ofMinutes(5);

    private final LogProjectStore store;
    private final LogProjectCommands projectCommands;

    public LogMaintenanceJobs(LogProjectStore store, LogProjectCommands projectCommands) {
        this.store = store;
        this.projectCommands = projectCommands;
    }

    public void register(BuiltInJobs jobs) {
        jobs.add(BuiltInJobType.CLEANUP_LOGS, this::cleanUp);
        jobs.add(BuiltInJobType.HEALTH_CHECK, _ -> checkHealth());
        jobs.addDataCheck(
                () -> !store.metadata().list(ProjectMetadataStore.PROJECTS).isEmpty());
    }

    /** Purges expired soft-deleted projects and files. Returns the counts. */
    private Object cleanUp(JsonNode payload) {
        // Soft-deleted items stay restorable indefinitely, unless an administrator sets deleted_days.
        long gracePeriodMillis = payload.has(DELETED_DAYS)
                ? Duration.ofDays(payload.path(DELETED_DAYS).asInt()).toMillis()
                : Long.MAX_VALUE;
        long now = store.nowMillis();
        int projects = 0;
        int files = 0;
        for (LogProjectDefinition project : store.metadata().list(ProjectMetadataStore.PROJECTS)) {
            if (project.deletedMillis() != 0) {
                // The condition is evaluated under the removal lock, because the project can be restored until then.
                Predicate<LogProjectDefinition> isDue =
                        current -> isPurgeable(current, current.deletedMillis(), gracePeriodMillis, now);
                projects += projectCommands.hardDeleteIf(project.id(), isDue) ? 1 : 0;
                continue;
            }
            for (UploadedFileMetadata file : store.metadata().list(UploadedFileMetadata.KIND, project.id())) {
                if (isPurgeable(project, file.deletedMillis(), gracePeriodMillis, now)) {
                    Arguments arguments = Arguments.none()
                            .text("project", project.id())
                            .text("id", file.id())
                            .flag("hard", true);
                    files += Caller.await(store.client().command("logs.delete_file", arguments))
                                    .get("removed")
                                    .flag()
                            ? 1
                            : 0;
                }
            }
        }
        return Map.of("projects", projects, "files", files);
    }

    /**
     * Returns whether a soft-deleted item can be removed permanently. A deleted item gets no new records, so all of its
     * records expire within the project's retention.
     */
    private static boolean isPurgeable(
            LogProjectDefinition project, long deletedMillis, long gracePeriodMillis, long now) {
        return deletedMillis != 0
                && project.retentionMillis() != 0
                && now - deletedMillis > Math.max(gracePeriodMillis, project.retentionMillis());
    }

    /** Returns ingestion statistics, or fails the job with an IOException that lists the problems. */
    private Object checkHealth() throws IOException {
        LogAnalysisCounters counters = store.counters();
        List<String> problems = new ArrayList<>();
        long backlogBytes = 0;
        int laggingProjects = 0;
        List<String> projects = store.metadata().activeProjectIds().toList();
        Instant lagCutoff = store.clock().instant().minus(BACKLOG_AGE_MAX);
        for (String project : projects) {
            RoomInfo input = new LogProjectRooms(store.client(), project).backlog();
            backlogBytes += input.bytes();
            laggingProjects += input.oldest().filter(lagCutoff::isAfter).isPresent() ? 1 : 0;
        }
        if (laggingProjects > 0) {
            problems.add("projects whose lines wait for more than " + BACKLOG_AGE_MAX.toMinutes() + " minutes: "
                    + laggingProjects);
        }
        if (counters.failingSources.get() > 0) {
            problems.add("sources that fail: " + counters.failingSources);
        }
        if (counters.indexPaused.get() > 0) {
            problems.add("the search index cannot write");
        }
        if (!problems.isEmpty()) {
            throw new IOException(String.join("; ", problems));
        }
        return Map.of(
                "projects",
                projects.size(),
                "backlog_bytes",
                backlogBytes,
                "sources",
                counters.runningSources.get(),
                "index_behind_seconds",
                counters.indexBehindSeconds.get());
    }
}
