package io.synap.jobs;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.protocol.command.Permission;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Searches the runs of all types that a caller may read. Thread-safe. */
final class JobRunListing {
    private static final List<String> STATUSES =
            List.of("waiting", "running", "failed", "completed", "dead", "cancelled", "unknown");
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
            .searching("id", "type", "last_error")
            .orderedBy("created_ms", /* descending= */ true);

    private final SynapClient client;
    private final JobTypeRegistry types;

    JobRunListing(SynapClient client, JobTypeRegistry types) {
        this.client = client;
        this.types = types;
    }

    private Stream<JobType> readableTypes(ExtensionRequest.Caller caller) {
        return types.stored().stream().filter(type -> caller.hasQueuePermission(Permission.READ, type.queue()));
    }

    List<JobRunScan> correlated(Collection<String> correlationIds, ExtensionRequest.Caller caller) {
        return readableTypes(caller)
                .flatMap(type -> correlationIds.stream()
                        .map(id -> new JobRunScan(client, type, Arguments.none().text("correlation_id", id))))
                .toList();
    }

    ExtensionReply list(ExtensionRequest request) {
        AtomicBoolean isTruncated = new AtomicBoolean();
        Stream<JobRun> runs = readableTypes(request.caller()).mapMulti((type, onRun) -> {
            JobRunScan scan = new JobRunScan(client, type, Arguments.none());
            isTruncated.set(scan.readNextPage(onRun));
        });
        return FIELDS.query(request, runs, JobRun::json);
    }
}
