package io.synap.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.error.SynapClientException;
import io.synap.extension.command.AsyncCall;
import io.synap.extension.command.ExtensionReply;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The requests that wait for the end of a run. They hold no thread. The store reports a run after its write has
 * returned and before the history is trimmed, so a waiter gets a stored outcome, and cannot miss it. Thread-safe; no
 * method blocks while it holds this object's lock.
 */
final class JobWaiters implements JobStore.RunListener {
    private static final int WAITERS_MAX = 10_000;

    /** @param status the HTTP status of the reply */
    private record Waiter(int status, int payloadBytes) {}

    /** The waiters of one run, with its latest state. Guarded by the outer object. */
    private static final class AwaitedRun {
        final Map<AsyncCall, Waiter> waiters = new LinkedHashMap<>();

        JobRun run;

        AwaitedRun(JobRun run) {
            this.run = run;
        }
    }

    private final InstantSource clock;
    private final long payloadBytesMax;
    private final Runnable onWait;

    // Guarded by this.
    private final Map<String, AwaitedRun> awaitedRuns = new HashMap<>();
    private int waiterCount;
    private long payloadBytes;

    /**
     * @param payloadBytesMax the limit on the payloads of waiting starts, which stay on the heap until their replies
     * @param onWait called for each wait that begins
     */
    JobWaiters(InstantSource clock, long payloadBytesMax, Runnable onWait) {
        this.clock = clock;
        this.payloadBytesMax = payloadBytesMax;
        this.onWait = onWait;
    }

    /** @throws SynapException TOO_MANY_REQUESTS. A batch can exceed the limits by its size. */
    synchronized void ensureCapacity(int addedPayloadBytes) {
        if (waiterCount >= WAITERS_MAX || (addedPayloadBytes > 0 && payloadBytes >= payloadBytesMax)) {
            throw new SynapException(ErrorCode.TOO_MANY_REQUESTS, "too many requests wait for jobs; retry later");
        }
    }

    /**
     * Answers a request when an open run has ended, or else at the end of its wait. The caller holds the store's lock.
     *
     * @param status the HTTP status, or 0 for the command's default
     */
    void add(AsyncCall call, int status, JobRun run, int addedPayloadBytes) {
        String id = run.id();
        synchronized (this) {
            AwaitedRun awaited = awaitedRuns.computeIfAbsent(id, _ -> new AwaitedRun(run));
            awaited.waiters.put(call, new Waiter(status, addedPayloadBytes));
            waiterCount++;
            payloadBytes += addedPayloadBytes;
        }
        var _ = call.beginWait().thenRun(() -> endWait(call, status, id));
        onWait.run();
    }

    private void endWait(AsyncCall call, int status, String id) {
        JobRun run;
        synchronized (this) {
            AwaitedRun awaited = awaitedRuns.get(id);
            Waiter waiter = awaited == null ? null : awaited.waiters.remove(call);
            if (awaited == null || waiter == null) {
                return;
            }
            release(waiter);
            if (awaited.waiters.isEmpty()) {
                awaitedRuns.remove(id);
            }
            run = awaited.run;
        }
        call.complete(ExtensionReply.of(status, run.json()));
    }

    private synchronized void release(Waiter waiter) {
        waiterCount--;
        payloadBytes -= waiter.payloadBytes();
    }

    /** The types of the runs that have waiters. */
    synchronized Set<String> awaitedTypes() {
        return awaitedRuns.values().stream().map(awaited -> awaited.run.type()).collect(Collectors.toSet());
    }

    /** Answers all waiters with the current state, so that they continue at the next leader. */
    void endAll() {
        endIf(_ -> true);
    }

    /** Answers the waiters of the runs with these ids with the last known state, so that they ask again. */
    void endIf(Predicate<String> ids) {
        List<AwaitedRun> ended;
        synchronized (this) {
            ended = awaitedRuns.values().stream()
                    .filter(awaited -> ids.test(awaited.run.id()))
                    .toList();
            for (AwaitedRun awaited : ended) {
                awaitedRuns.remove(awaited.run.id());
                awaited.waiters.values().forEach(this::release);
            }
        }
        ended.forEach(awaited -> answer(awaited, Optional::empty));
    }

    @Override
    public void onStored(JobRun run, Supplier<Optional<JsonNode>> result) {
        AwaitedRun ended = updateAndRemoveIfEnded(run);
        if (ended != null) {
            answer(ended, result);
        }
    }

    @Override
    public void onRemoved(JobRun run) {
        if (run.isOpen()) {
            onStored(run.ended(JobRun.CANCELLED, "its type was deleted", clock.millis()), Optional::empty);
        }
    }

    private synchronized @Nullable AwaitedRun updateAndRemoveIfEnded(JobRun run) {
        AwaitedRun awaited = awaitedRuns.get(run.id());
        if (awaited == null) {
            return null;
        }
        awaited.run = run;
        if (run.isOpen()) {
            return null;
        }
        awaitedRuns.remove(run.id());
        awaited.waiters.values().forEach(this::release);
        return awaited;
    }

    private static void answer(AwaitedRun awaited, Supplier<Optional<JsonNode>> result) {
        ObjectNode json;
        try {
            json = awaited.run.json(result.get());
        } catch (SynapException | SynapClientException e) {
            awaited.waiters.keySet().forEach(call -> call.fail(e));
            return;
        }
        awaited.waiters.forEach((call, waiter) -> call.complete(ExtensionReply.of(waiter.status(), json)));
    }
}
