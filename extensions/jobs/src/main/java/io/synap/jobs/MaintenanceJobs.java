package io.synap.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.room.RoomInfo;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.extension.command.ExtensionRequest;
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

/** Implements the built-in jobs. Thread-safe. */
final class MaintenanceJobs {
    private static final String DAYS = "days";
    private static final String DELETED_DAYS = "deleted_days";
    private static final int DEFAULT_RETENTION_DAYS = 30;
    private static final int DAYS_MAX = 36_500;
    private static final Duration BACKLOG_AGE_MAX = Duration.ofMinutes(5);

    private final LogProjectStore store;
    private final JobStore jobStore;
    private final JobService.Dependencies dependencies;

    MaintenanceJobs(LogProjectStore store, JobStore jobStore, JobService.Dependencies dependencies) {
        this.store = store;
        this.jobStore = jobStore;
        this.dependencies = dependencies;
    }

    /** @throws SynapException INVALID_ARGUMENT if the job of a built-in type cannot use this payload */
    static void validatePayload(JobType type, JsonNode payload) {
        if (!type.handler().equals(JobType.BUILT_IN) || (payload.isObject() && payload.isEmpty())) {
            return;
        }
        if (BuiltInJobType.valueOf(type.id()) != BuiltInJobType.CLEANUP_LOGS) {
            throw ExtensionRequest.invalid(type.id() + " takes no payload");
        }
        if (!payload.isObject()
                || !payload.propertyStream().allMatch(field -> isValidDaysField(field.getKey(), field.getValue()))) {
            throw ExtensionRequest.invalid(
                    "the payload of CLEANUP_LOGS has only days and deleted_days, integers from 1 to " + DAYS_MAX);
        }
    }

    private static boolean isValidDaysField(String name, JsonNode days) {
        return (name.equals(DAYS) || name.equals(DELETED_DAYS))
                && days.isIntegralNumber()
                && days.canConvertToInt()
                && days.intValue() >= 1
                && days.intValue() <= DAYS_MAX;
    }

    /** Executes a built-in job and returns its result. */
    Object run(BuiltInJobType job, JsonNode payload) throws IOException {
        return switch (job) {
            case PROCESS_RAW_METRICS -> dependencies.rollups().rollUp();
            case CLEANUP_LOGS -> cleanUp(payload);
            case HEALTH_CHECK -> checkHealth();
        };
    }

    /** Purges expired soft-deleted projects and files, and old finished job runs. Returns the counts. */
    private Object cleanUp(JsonNode payload) {
        long historyMillis = Duration.ofDays(payload.path(DAYS).asInt(DEFAULT_RETENTION_DAYS))
                .toMillis();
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
                projects += dependencies.removeProject().test(project.id(), isDue) ? 1 : 0;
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
        int runs = jobStore.callLocked(contents -> {
            List<JobRun> old = contents.allRuns().stream()
                    .filter(run -> !run.isOpen() && run.state().endedMs() < now - historyMillis)
                    .toList();
            contents.removeRuns(old);
            return old.size();
        });
        return Map.of("projects", projects, "files", files, "runs", runs);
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
