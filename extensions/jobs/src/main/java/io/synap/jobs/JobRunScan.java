package io.synap.jobs;

import io.synap.client.SynapClient;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.extension.storage.StorageCalls;
import io.synap.protocol.error.ErrorCode;
import java.util.Optional;
import java.util.function.Consumer;

/** Reads the runs of one type in pages. Confined to one thread. */
public final class JobRunScan {
    private final SynapClient client;
    private final Arguments selection;
    private Optional<String> cursor = Optional.empty();

    /** @param filters further arguments of {@code jobs.scan_runs} */
    JobRunScan(SynapClient client, String type, Arguments filters, int pageRuns) {
        this.client = client;
        selection = filters.copy().text("type", type).integer("limit", pageRuns);
    }

    /** Returns whether more pages remain. */
    public boolean readNextPage(Consumer<JobRun> onRun) {
        Arguments arguments = selection.copy();
        cursor.ifPresent(from -> arguments.text("cursor", from));
        // The type or its queue can be deleted at any time.
        Optional<Value> page = StorageCalls.find(ErrorCode.JOB_NOT_FOUND, () -> readFromQueue(arguments))
                .flatMap(found -> found);
        page.ifPresent(found -> found.get("items").elements().forEach(run -> onRun.accept(JobRun.of(run))));
        cursor = page.flatMap(found -> found.get("next_cursor").textIfAny());
        return cursor.isPresent();
    }

    private Optional<Value> readFromQueue(Arguments arguments) {
        return StorageCalls.find(
                ErrorCode.QUEUE_NOT_FOUND, () -> Caller.await(client.command("jobs.scan_runs", arguments)));
    }
}
