package io.synap.jobs;

import static io.synap.extension.command.JobRunFields.CORRELATION_ID;
import static io.synap.extension.command.JobRunFields.ID;
import static io.synap.extension.command.JobRunFields.STATUS;
import static io.synap.extension.command.JobRunFields.TYPE;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.protocol.command.Permission;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Searches the runs of all types that a caller may read. Thread-safe. */
final class JobRunListing {
    /** The runs that one list request scans, in equal parts for each type. Their ids are held on the heap. */
    private static final int SCANNED_RUNS_MAX = 50_000;

    /** The runs that are scanned for one type, in addition to its history. */
    private static final int OPEN_RUNS_MAX = 2000;

    /** A page can be empty, so the number of runs alone does not bound a scan. */
    private static final int PAGES_MAX = 20;

    private static final int PAGE_RUNS_MAX = 1000;
    private static final List<String> STATUSES =
            List.of("waiting", "running", "failed", "completed", "dead", "cancelled", "unknown");
    private static final Comparator<JobRun> CURRENT_RUN_LAST = Comparator.comparing(
                    (JobRun run) -> JobRun.UNFINISHED.contains(run.status()))
            .thenComparingLong(run -> run.number("ended_ms"))
            .thenComparingLong(run -> run.number("message_id"));
    private static final ListQuerySchema<JobRun> FIELDS = ListQuerySchema.of("id", JobRun::id)
            .text("type", JobRun::type)
            .orderedEnum("status", STATUSES, JobRun::status)
            .text("schedule", run -> run.text("schedule"))
            .time("tick_ms", run -> run.number("tick_ms"))
            .integer("attempts", run -> run.number("attempts"))
            .time("created_ms", run -> run.number("created_ms"))
            .time("started_ms", run -> run.number("started_ms"))
            .time("ended_ms", run -> run.number("ended_ms"))
            .text("last_error", run -> run.text("last_error"))
            .text("correlation_id", run -> run.text("correlation_id"))
            .text("causation_id", run -> run.text("causation_id"))
            .text("ordering_key", run -> run.text("ordering_key"))
            .text("fairness_key", run -> run.text("fairness_key"))
            .text("waiting_reason", run -> run.text("waiting_reason"))
            .searching("id", "type", "last_error")
            .orderedBy("created_ms", /* descending= */ true);

    private final SynapClient client;
    private final JobTypeRegistry types;
    private final JobQueues queues;
    private final int historyMax;

    JobRunListing(SynapClient client, JobTypeRegistry types, JobQueues queues, int historyMax) {
        this.queues = queues;
        this.historyMax = historyMax;
        this.client = client;
        this.types = types;
    }

    private Stream<JobType> readableTypes(ExtensionRequest.Caller caller) {
        return types.stored().stream().filter(type -> caller.hasQueuePermission(Permission.READ, type.queue()));
    }

    List<JobRunScan> correlated(Collection<String> correlationIds, ExtensionRequest.Caller caller) {
        return readableTypes(caller)
                .flatMap(type -> correlationIds.stream()
                        .map(id -> Arguments.none().text("correlation_id", id))
                        .map(filter -> new JobRunScan(client, type.id(), filter, PAGE_RUNS_MAX)))
                .toList();
    }

    ExtensionReply list(ExtensionRequest request) {
        if (request.json(ID).isTextual()) {
            Stream<JobRun> run = JobRun.find(client, Arguments.none().text("id", request.text(ID))).stream()
                    .filter(found -> request.caller().hasQueuePermission(Permission.READ, found.text("queue")));
            return FIELDS.query(request, run, JobRun::json);
        }
        List<JobType> selected = readableTypes(request.caller())
                .filter(type -> !request.json(TYPE).isTextual() || type.id().equals(request.text(TYPE)))
                .toList();
        int runsMax = Math.min(historyMax + OPEN_RUNS_MAX, SCANNED_RUNS_MAX / Math.max(1, selected.size()));
        Predicate<JobType> isAvailable = queues.checkAvailability(selected);
        AtomicBoolean isTruncated = new AtomicBoolean();
        Stream<JobRun> runs = selected.stream().mapMulti((type, onRun) -> {
            if (!isAvailable.test(type) || !scanType(type, filtersOf(request), runsMax, onRun)) {
                isTruncated.set(true);
            }
        });
        ExtensionReply.Value reply = FIELDS.query(request, runs, JobRun::json);
        if (isTruncated.get()) {
            ((ObjectNode) reply.json()).put("truncated", true);
        }
        return reply;
    }

    /** Returns the filters of a request that {@code jobs.scan_runs} applies itself. */
    private static Arguments filtersOf(ExtensionRequest request) {
        Arguments filters = Arguments.none();
        if (STATUSES.contains(request.json(STATUS).asText())) {
            filters.text("status", request.text(STATUS));
        }
        if (request.json(CORRELATION_ID).isTextual()) {
            filters.text("correlation_id", request.text(CORRELATION_ID));
        }
        return filters;
    }

    /** Returns whether all matching runs of the type were read. */
    private boolean scanType(JobType type, Arguments filters, int runsMax, Consumer<JobRun> onRun) {
        if (scan(type, filters, runsMax, onRun)) {
            return true;
        }
        if (filters.get("status").isNull()) {
            // A scan reaches the unfinished jobs last, so many dead ones would hide them.
            for (String status : JobRun.UNFINISHED) {
                var _ = scan(type, filters.copy().text("status", status), runsMax / JobRun.UNFINISHED.size(), onRun);
            }
        }
        return false;
    }

    private boolean scan(JobType type, Arguments filters, int runsMax, Consumer<JobRun> onRun) {
        JobRunScan scan = new JobRunScan(client, type.id(), filters, Math.min(runsMax, PAGE_RUNS_MAX));
        List<JobRun> runs = new ArrayList<>();
        boolean hasMore = true;
        for (int page = 0; hasMore && page < PAGES_MAX && runs.size() < runsMax; page++) {
            hasMore = scan.readNextPage(runs::add);
        }
        // Of the runs with one id, the list shows the last.
        runs.stream().sorted(CURRENT_RUN_LAST).forEachOrdered(onRun);
        return !hasMore;
    }
}
