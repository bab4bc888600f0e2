package io.synap.jobs;

import io.synap.extension.command.AsyncCall;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Executes the requests that start, complete and await jobs, in the order of their arrival. Thread-safe.
 *
 * <p>Event loops queue the requests. One thread takes all that have arrived during the previous commit, and writes them
 * as one {@link JobBatch}, so they share a transaction and an fsync or a quorum round. If one request makes the server
 * refuse a batch, each half is executed again, until that request fails alone.
 */
final class JobGroupCommit {
    private static final int QUEUED_MAX = 8192;
    private static final int BATCH_MAX = 250;

    /** An upper bound on the items, the steps and the removed events that one request adds to a transaction. */
    private static final int ELEMENTS_PER_REQUEST = 4;

    private static final long IDLE_SECONDS = 30;

    /**
     * Adds a request to a batch, or answers it. Returns false if the batch must be committed first, which an empty batch
     * never needs. An exception fails only this request.
     */
    interface Action extends BiPredicate<JobBatch, AsyncCall> {}

    private record Request(AsyncCall call, Action action) {}

    private final JobStore jobStore;
    private final Function<JobStore.Contents, JobBatch> newBatch;
    private final int batchMax;
    private final ThreadPoolExecutor thread = new ThreadPoolExecutor(
            0,
            1,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(1),
            Thread.ofPlatform().name("synap-jobs-commit").daemon().factory());

    // Guarded by this.
    private final Queue<Request> queued = new ArrayDeque<>();
    private long submittedCount;
    private long executedCount;
    private boolean isDraining;

    JobGroupCommit(JobStore jobStore, JobSettings settings, Function<JobStore.Contents, JobBatch> newBatch) {
        this.jobStore = jobStore;
        this.newBatch = newBatch;
        batchMax = Math.clamp(settings.commandBatchMax() / ELEMENTS_PER_REQUEST, 1, BATCH_MAX);
    }

    /** Returns a handler that queues every request. */
    ExtensionHandler queueing(Action action) {
        return queueingIf(_ -> true, action, _ -> {
            throw new IllegalStateException("the request was not offered");
        });
    }

    /** Returns a handler that queues some requests, and executes the others on a thread of the server. */
    ExtensionHandler queueingIf(
            Predicate<ExtensionRequest> isQueued, Action action, Function<ExtensionRequest, ExtensionReply> otherwise) {
        return new ExtensionHandler() {
            @Override
            public boolean offer(AsyncCall call) {
                boolean isAccepted = isQueued.test(call.request());
                if (isAccepted) {
                    submit(new Request(call, action));
                }
                return isAccepted;
            }

            @Override
            public ExtensionReply handle(ExtensionRequest request) {
                return otherwise.apply(request);
            }
        };
    }

    /** Makes the handlers that block wait for the queued requests, so that a connection's commands keep their order. */
    ExtensionHandler.Registry inOrder(ExtensionHandler.Registry handlers) {
        return (command, handler) -> handlers.add(command, new ExtensionHandler() {
            @Override
            public boolean offer(AsyncCall call) {
                return handler.offer(call);
            }

            @Override
            public ExtensionReply handle(ExtensionRequest request) throws IOException {
                awaitQueued();
                return handler.handle(request);
            }
        });
    }

    /** Waits until the requests that are queued so far have been executed. It does not wait for their jobs. */
    synchronized void awaitQueued() {
        long target = submittedCount;
        try {
            while (executedCount < target) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
    }

    /** Refuses further requests. The queued ones are still executed. */
    synchronized void close() {
        thread.shutdown();
    }

    private synchronized void submit(Request request) {
        if (thread.isShutdown()) {
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        if (queued.size() >= QUEUED_MAX) {
            throw new SynapException(ErrorCode.TOO_MANY_REQUESTS, "too many requests for jobs at once; retry later");
        }
        if (!isDraining) {
            thread.execute(this::drain);
            isDraining = true;
        }
        queued.add(request);
        submittedCount++;
    }

    private void drain() {
        for (List<Request> requests = next(0); requests != null; requests = next(requests.size())) {
            List<Request> taken = requests;
            try {
                jobStore.runLocked(contents -> execute(contents, taken));
            } catch (RuntimeException | Error e) {
                // The store cannot be read, or there is a bug. No client may be left without a reply.
                taken.forEach(request -> request.call().fail(e));
            }
        }
    }

    /** Counts the requests that were executed, and takes the next ones. Returns null if none is queued. */
    private synchronized @Nullable List<Request> next(int executed) {
        executedCount += executed;
        notifyAll();
        List<Request> requests = new ArrayList<>();
        while (requests.size() < batchMax && !queued.isEmpty()) {
            requests.add(queued.remove());
        }
        isDraining = !requests.isEmpty();
        return isDraining ? requests : null;
    }

    private void execute(JobStore.Contents contents, List<Request> requests) {
        for (int from = 0; from < requests.size(); ) {
            JobBatch batch = newBatch.apply(contents);
            int to = from;
            while (to < requests.size() && addOrFail(batch, requests.get(to))) {
                to++;
            }
            Set<AsyncCall> refusedCalls = batch.commit();
            List<Request> refused = requests.subList(from, to).stream()
                    .filter(request -> refusedCalls.contains(request.call()))
                    .toList();
            execute(contents, refused.subList(0, refused.size() / 2));
            execute(contents, refused.subList(refused.size() / 2, refused.size()));
            from = to;
        }
    }

    private static boolean addOrFail(JobBatch batch, Request request) {
        try {
            request.call().ensureNotAbandoned();
            return request.action().test(batch, request.call());
        } catch (RuntimeException e) {
            request.call().fail(e);
            return true;
        }
    }
}
