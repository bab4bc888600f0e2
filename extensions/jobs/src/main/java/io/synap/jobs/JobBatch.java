package io.synap.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.error.SynapClientException;
import io.synap.extension.command.AsyncCall;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.StorageErrorMapper;
import io.synap.extension.storage.CompactedTable;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The starts and completions of jobs that share one transaction, which also trims the history. No two of them concern
 * the same run. Confined to the thread that holds the job store's lock.
 */
final class JobBatch {
    /** A batch takes no further request once its payloads and results have this size. */
    private static final int BYTES_MAX = 512 << 10;

    /** @param onPublished answers the request, or begins its wait */
    record Start(AsyncCall call, UnpublishedJob job, Consumer<JobRun> onPublished) {}

    /**
     * @param run the completed run
     * @param inSteps executes the request without a transaction
     */
    record Completion(
            AsyncCall call, JobRun run, String receipt, Optional<JsonNode> result, Supplier<ExtensionReply> inSteps) {}

    private final JobStore.Contents contents;
    private final JobRunHistory runs;
    private final Map<JobType, List<Start>> starts = new LinkedHashMap<>();
    private final Map<JobType, List<Completion>> completions = new LinkedHashMap<>();
    private final Set<AsyncCall> calls = new LinkedHashSet<>();
    private final Set<String> runIds = new HashSet<>();
    private long bytes;

    /** The smallest capacity of the started types, and how much of it the starts use, in jobs. */
    private long capacity = Long.MAX_VALUE;

    private long usedCapacity;

    JobBatch(JobStore.Contents contents, JobRunHistory runs) {
        this.contents = contents;
        this.runs = runs;
    }

    JobStore.Contents contents() {
        return contents;
    }

    boolean isEmpty() {
        return calls.isEmpty();
    }

    /** Whether the batch changes this run, so that the cache does not have its latest state. */
    boolean changes(String runId) {
        return runIds.contains(runId);
    }

    /**
     * Adds a start. Returns false if the batch must be committed first.
     *
     * @throws SynapException QUEUE_FULL
     */
    boolean add(JobType type, Start start) {
        if (bytes >= BYTES_MAX || (!starts.containsKey(type) && !checkCapacity(type)) || usedCapacity >= capacity) {
            return false;
        }
        int bodyBytes = start.job().body().length();
        usedCapacity += Math.ceilDiv(bodyBytes, JobRunHistory.SCHEDULED_BYTES_MAX);
        starts.computeIfAbsent(type, _ -> new ArrayList<>()).add(start);
        include(start.call(), start.job().run(), bodyBytes);
        return true;
    }

    /** Returns false if the type is full, but the batch may free capacity. */
    private boolean checkCapacity(JobType type) {
        try {
            capacity = Math.min(capacity, runs.ensureCapacity(contents, type));
            return true;
        } catch (SynapException e) {
            if (completions.isEmpty()) {
                throw e;
            }
            return false;
        }
    }

    /** Adds a completion. Returns false if the batch must be committed first. */
    boolean add(JobType type, Completion completion, int resultBytes) {
        if (bytes >= BYTES_MAX || changes(completion.run().id())) {
            return false;
        }
        completions.computeIfAbsent(type, _ -> new ArrayList<>()).add(completion);
        include(completion.call(), completion.run(), resultBytes);
        return true;
    }

    private void include(AsyncCall call, JobRun run, int addedBytes) {
        calls.add(call);
        runIds.add(run.id());
        bytes += addedBytes;
    }

    /**
     * Writes the batch and answers its requests. Returns those that were not executed and may succeed in a smaller
     * batch. A batch with one request returns none.
     */
    Set<AsyncCall> commit() {
        if (isEmpty()) {
            return Set.of();
        }
        Optional<List<List<Long>>> messageIds;
        try {
            messageIds = contents.tryCommit(toTransaction());
        } catch (SynapClientException e) {
            return onFailure(StorageErrorMapper.of(e));
        } catch (SynapException e) {
            return onFailure(e);
        }
        if (messageIds.isEmpty()) {
            return onRefusal(CompactedTable.leaderChanged());
        }
        completions.forEach(this::onCompleted);
        Iterator<List<Long>> idsByType = messageIds.get().iterator();
        starts.forEach((type, started) -> onPublished(type, started, idsByType.next()));
        completions.keySet().forEach(type -> runs.enforceLimitsAfterCommit(contents, type));
        return Set.of();
    }

    private JobTransaction toTransaction() {
        JobTransaction transaction = new JobTransaction();
        completions.forEach((type, completed) -> {
            for (Completion completion : completed) {
                JobRun run = completion.run();
                transaction.put(run).acknowledge(type, completion.receipt());
                completion.result().ifPresent(result -> transaction.put(new JobStore.Result(run.id(), result)));
            }
            int count = completed.size();
            List<JobRun> ended = completed.stream().map(Completion::run).toList();
            transaction.put(JobRunTracker.checkpointWith(contents, ended, count, /* removed= */ 0));
            transaction.remove(runs.excessRuns(contents, type, JobStore.Group.ENDED, count).stream()
                    .limit(count)
                    .toList());
        });
        starts.forEach((type, started) -> {
            JobRunHistory.storeTypeIfNeeded(contents, type, transaction);
            transaction.publish(started.stream().map(Start::job).toList());
        });
        return transaction;
    }

    private Set<AsyncCall> onFailure(SynapException error) {
        ErrorCode.Kind kind = error.code().kind();
        if (kind == ErrorCode.Kind.INVALID
                || kind == ErrorCode.Kind.REJECTED
                || error.code() == ErrorCode.OUT_OF_MEMORY) {
            return onRefusal(error);
        }
        // No single request has caused this, and the code tells each client whether the batch may have been written.
        calls.forEach(call -> call.fail(error));
        return Set.of();
    }

    /** Handles a transaction that has changed nothing. */
    private Set<AsyncCall> onRefusal(SynapException error) {
        if (calls.size() > 1) {
            return calls;
        }
        starts.values().forEach(started -> started.getFirst().call().fail(error));
        // The steps work when memory is full, and report why a receipt is invalid.
        completions.values().stream().map(List::getFirst).forEach(completion -> {
            try {
                completion.call().complete(completion.inSteps().get());
            } catch (RuntimeException e) {
                completion.call().fail(e);
            }
        });
        return Set.of();
    }

    private void onCompleted(JobType type, List<Completion> completed) {
        for (Completion completion : completed) {
            completion.call().markChanged();
            runs.notifyFinished(type, completion.run());
            completion.call().complete(ExtensionReply.of(completion.run().json()));
        }
    }

    private void onPublished(JobType type, List<Start> started, List<Long> messageIds) {
        List<JobRun> unpublished =
                started.stream().map(start -> start.job().run()).toList();
        List<JobRun> published = runs.onPublished(contents, type, unpublished, messageIds);
        for (int i = 0; i < published.size(); i++) {
            started.get(i).call().markChanged();
            started.get(i).onPublished().accept(published.get(i));
        }
    }
}
