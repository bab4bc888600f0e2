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

    /** The waiters of one run, with its latest state. Guarded by the outer object. */
    private static final class AwaitedRun {
        /** The HTTP status of each reply. */
        final Map<AsyncCall, Integer> statusByCall = new LinkedHashMap<>();

        JobRun run;

        AwaitedRun(JobRun run) {
            this.run = run;
        }
    }

    private final InstantSource clock;
    private final Runnable onWait;

    // Guarded by this.
    private final Map<String, AwaitedRun> awaitedRuns = new HashMap<>();
    private int waiterCount;

    /** @param onWait called for each wait that begins */
    JobWaiters(InstantSource clock, Runnable onWait) {
        this.clock = clock;
        this.onWait = onWait;
    }

    /** @throws SynapException TOO_MANY_REQUESTS. A batch can exceed the limit by its size. */
    synchronized void ensureCapacity() {
        if (waiterCount >= WAITERS_MAX) {
            throw new SynapException(
                    ErrorCode.TOO_MANY_REQUESTS, WAITERS_MAX + " requests wait for jobs already; retry later");
        }
    }

    /**
     * Answers a request when an open run has ended, or else at the end of its wait. The caller holds the store's lock.
     *
     * @param status the HTTP status, or 0 for the command's default
     */
    void add(AsyncCall call, int status, JobRun run) {
        String id = run.id();
        synchronized (this) {
            awaitedRuns.computeIfAbsent(id, _ -> new AwaitedRun(run)).statusByCall.put(call, status);
            waiterCount++;
        }
        var _ = call.beginWait().thenRun(() -> endWait(call, status, id));
        onWait.run();
    }

    private void endWait(AsyncCall call, int status, String id) {
        JobRun run;
        synchronized (this) {
            AwaitedRun awaited = awaitedRuns.get(id);
            if (awaited == null || awaited.statusByCall.remove(call) == null) {
                return;
            }
            waiterCount--;
            if (awaited.statusByCall.isEmpty()) {
                awaitedRuns.remove(id);
            }
            run = awaited.run;
        }
        call.complete(ExtensionReply.of(status, run.json()));
    }

    /** The types of the runs that have waiters. */
    synchronized Set<String> awaitedTypes() {
        return awaitedRuns.values().stream().map(awaited -> awaited.run.type()).collect(Collectors.toSet());
    }

    /** Answers all waiters with the current state, so that they continue at the next leader. */
    void endAll() {
        List<AwaitedRun> all;
        synchronized (this) {
            all = List.copyOf(awaitedRuns.values());
            awaitedRuns.clear();
            waiterCount = 0;
        }
        all.forEach(awaited -> answer(awaited, Optional::empty));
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
        waiterCount -= awaited.statusByCall.size();
        return awaited;
    }

    private static void answer(AwaitedRun awaited, Supplier<Optional<JsonNode>> result) {
        ObjectNode json;
        try {
            json = awaited.run.json(result.get());
        } catch (SynapException | SynapClientException e) {
            awaited.statusByCall.keySet().forEach(call -> call.fail(e));
            return;
        }
        awaited.statusByCall.forEach((call, status) -> call.complete(ExtensionReply.of(status, json)));
    }
}
