package io.synap.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.wire.Arguments;
import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.text.SnakeCaseJson;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A schedule that publishes one job per tick (firing time). Immutable.
 *
 * @param payload the job payload as JSON
 * @param missed the policy for ticks that are more than {@code lateMsMax} late: {@code skip} them, publish the
 *     latest {@code one}, or publish {@code all} up to {@code missedMax}
 * @param skipsOverlap whether a tick is skipped while a job of the schedule is unfinished. It is stored only if set
 */
record JobSchedule(
        String id,
        String type,
        String cron,
        String timeZone,
        String payload,
        long jitterMs,
        String missed,
        int missedMax,
        long lateMsMax,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean skipsOverlap,
        boolean paused,
        long createdMs,
        Position position)
        implements JobStore.Item {
    private static final int MISSED_MAX_DEFAULT = 100;
    private static final int LATE_MILLIS_MAX_DEFAULT = 60_000;
    static final int OPEN_JOBS_MAX = 32;
    static final List<String> POLICIES = List.of("skip", "one", "all");
    static final String OVERLAP_ALLOW = "allow";
    static final String OVERLAP_SKIP = "skip";

    /**
     * A schedule's progress.
     *
     * @param afterMs all ticks up to this time are published or skipped
     * @param lastTickMs the last published tick; 0 for none
     * @param lastMissedMs the last missed tick that was not published; 0 for none
     * @param lastSkippedMs the last tick that was skipped for an overlap; 0 for none, which is not stored
     * @param openJobs the ids of the latest jobs that may be unfinished or dead, for the check of overlaps
     * @param tracksOpenJobs false if jobs were started without being remembered, so that the queue must be searched
     */
    record Position(
            long afterMs,
            long nextMs,
            long lastTickMs,
            long lastMissedMs,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) long lastSkippedMs,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> openJobs,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean tracksOpenJobs) {
        Position {
            List<String> ids = Objects.requireNonNullElse(openJobs, List.of());
            openJobs = List.copyOf(ids.subList(Math.max(0, ids.size() - OPEN_JOBS_MAX), ids.size()));
        }

        Position afterPublishing(long tick, long nextTick) {
            return new Position(tick, nextTick, tick, lastMissedMs, lastSkippedMs, openJobs, tracksOpenJobs);
        }

        Position withOpenJobs(List<String> ids) {
            return new Position(afterMs, nextMs, lastTickMs, lastMissedMs, lastSkippedMs, ids, tracksOpenJobs);
        }

        Position untracked() {
            return new Position(
                    afterMs, nextMs, lastTickMs, lastMissedMs, lastSkippedMs, openJobs, /* tracksOpenJobs= */ false);
        }
    }

    static JobSchedule of(String id, String type, String cron, long createdMs) {
        return new JobSchedule(
                id,
                type,
                cron,
                "UTC",
                "{}",
                0,
                "one",
                MISSED_MAX_DEFAULT,
                LATE_MILLIS_MAX_DEFAULT,
                /* skipsOverlap= */ false,
                /* paused= */ false,
                createdMs,
                new Position(
                        createdMs,
                        /* nextMs= */ 0,
                        /* lastTickMs= */ 0,
                        /* lastMissedMs= */ 0,
                        /* lastSkippedMs= */ 0,
                        List.of(),
                        /* tracksOpenJobs= */ false));
    }

    JsonNode payloadJson() {
        return SnakeCaseJson.readExactly(payload.getBytes(UTF_8), JsonNode.class);
    }

    TickSequence ticks() {
        return TickSequence.of(cron, timeZone);
    }

    /** Returns a copy that continues with the first tick after this time. */
    JobSchedule resumingAfter(long millis, boolean isPaused) {
        return withPosition(
                new Position(
                        millis,
                        ticks().nextTickAfter(millis),
                        position.lastTickMs(),
                        position.lastMissedMs(),
                        position.lastSkippedMs(),
                        position.openJobs(),
                        position.tracksOpenJobs()),
                isPaused);
    }

    JobSchedule withPosition(Position other, boolean isPaused) {
        return new JobSchedule(
                id,
                type,
                cron,
                timeZone,
                payload,
                jitterMs,
                missed,
                missedMax,
                lateMsMax,
                skipsOverlap,
                isPaused,
                createdMs,
                other);
    }

    String overlap() {
        return skipsOverlap ? OVERLAP_SKIP : OVERLAP_ALLOW;
    }

    /** The limit on catch-up ticks. */
    int catchUpTicksMax() {
        return missed.equals("all") ? missedMax : missed.equals("one") ? 1 : 0;
    }

    String runId(long tick) {
        return JobStorageNames.idOfTick(type, id, tick);
    }

    /** The ids of the jobs that can overlap with the next tick. */
    List<String> knownJobIds() {
        // The next tick of a tagged type may have been published just before a crash.
        long unconfirmedTick = JobStorageNames.hasHashTag(type) ? position.nextMs() : 0;
        Stream<String> ofTicks = Stream.of(position.lastTickMs(), unconfirmedTick)
                .filter(tick -> tick != 0)
                .map(this::runId);
        return Stream.concat(position.openJobs().stream(), ofTicks).distinct().toList();
    }

    /** Returns a copy that also checks this job for overlaps. */
    JobSchedule remembering(String jobId) {
        List<String> ids =
                Stream.concat(position.openJobs().stream(), Stream.of(jobId)).toList();
        return withPosition(position.withOpenJobs(ids), paused);
    }

    /** The arguments of {@code jobs.run} for a job of this schedule. */
    Arguments jobArguments() {
        return Arguments.none().text("type", type).text("schedule", id).json("payload", payload);
    }

    Arguments tickArguments(long tick, long nowMillis) {
        return jobArguments().integer("tick_ms", tick).integer("delay_ms", Math.max(0, dueMillis(tick) - nowMillis));
    }

    /**
     * Returns the tick plus its jitter. The jitter derives from 60 bits of the run id's hash, so every server computes
     * the same time.
     */
    long dueMillis(long tick) {
        return tick + Long.parseLong(SnakeCaseJson.digest(runId(tick)), 0, 15, 16) % (jitterMs + 1);
    }
}
