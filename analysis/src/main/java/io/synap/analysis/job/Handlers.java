package io.synap.analysis.job;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.analysis.notification.Webhooks;
import io.synap.analysis.store.Json;
import io.synap.analysis.store.LogStore;
import io.synap.analysis.store.Sha256;
import io.synap.client.error.SynapClientException;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.StoredMessage;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/** Executes webhooks and built-in jobs. Thread-safe. */
final class Handlers {

    private static final Duration FULL_PAUSE = Duration.ofSeconds(1);

    private final LogStore store;
    private final Ledger ledger;
    private final Runs runs;
    private final Chores chores;
    private final Webhooks webhooks;

    Handlers(LogStore store, Ledger ledger, Runs runs, Chores chores, Webhooks webhooks) {
        this.store = store;
        this.ledger = ledger;
        this.runs = runs;
        this.chores = chores;
        this.webhooks = webhooks;
    }

    void handle(String typeId, Delivery<byte[]> delivery) throws IOException, InterruptedException {
        JobType type = ledger.with(contents -> Types.find(contents, typeId));
        Run run = whenRoom(contents -> begin(contents, type, delivery));
        // The right to publish must not be enough to make the server act.
        if (!run.digest().equals(Sha256.hex(delivery.payload()))) {
            throw new SynapException(
                    ErrorCode.JOB_REFUSED,
                    "the message is no job of the history; start jobs of this type with jobs.run or a schedule");
        }
        if (run.is(Run.COMPLETED)) {
            return;
        }
        Object result = type.handler().equals(JobType.WEBHOOK)
                ? Map.of(
                        "status",
                        webhooks.post(
                                URI.create(type.url()),
                                type.secret(),
                                run.id(),
                                delivery.payload(),
                                Duration.ofMillis(type.timeoutMs())))
                : chores.run(
                        BuiltIn.valueOf(typeId),
                        Json.read(delivery.payload(), JsonNode.class).path("payload"));
        var _ = whenRoom(contents -> {
            complete(contents, type, run.id(), result);
            return true;
        });
    }

    /** Waits while the disk or the memory is full, for at most the longest timeout. The job keeps its attempts meanwhile. */
    private <T> T whenRoom(Function<Ledger.Contents, T> change) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + TypeCommands.TIMEOUT_MAX.toNanos();
        while (true) {
            try {
                return ledger.with(change);
            } catch (SynapClientException refused) {
                boolean isFull = refused.is(ErrorCode.DISK_FULL) || refused.is(ErrorCode.OUT_OF_MEMORY);
                if (!isFull || System.nanoTime() - deadlineNanos > 0) {
                    throw refused;
                }
            }
            LockSupport.parkNanos(FULL_PAUSE.toNanos());
            if (Thread.interrupted()) {
                throw new InterruptedException("the server does not execute jobs any more");
            }
        }
    }

    private void complete(Ledger.Contents contents, JobType type, String id, Object result) {
        long now = store.clock().millis();
        contents.find(Run.class, id)
                .map(run -> run.with(run.state().as(Run.COMPLETED, run.state().error(), now)))
                .ifPresent(run -> runs.save(
                        contents, type, List.of(run), List.of(new Ledger.Result(id, Json.MAPPER.valueToTree(result)))));
    }

    private Run begin(Ledger.Contents contents, JobType type, Delivery<byte[]> delivery) {
        StoredMessage message = runs.peek(type, delivery.messageId())
                .orElseThrow(() -> new SynapException(ErrorCode.MESSAGE_NOT_FOUND))
                .message();
        Run run = runs.present(contents, type, message);
        runs.save(contents, type, List.of(run), List.of());
        return run;
    }
}
