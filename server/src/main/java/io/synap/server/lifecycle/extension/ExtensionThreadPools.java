package io.synap.server.lifecycle.extension;

import io.synap.client.error.SynapClientException;
import io.synap.extension.command.StorageErrorMapper;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.LimitHitCounter;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The thread pools of the extensions' handlers. Log ingestion, uploads, reads, configuration changes, exports, slow
 * commands and public routes each have their own pool (a bulkhead), so that one kind cannot delay another. Idle threads
 * time out. Thread-safe.
 */
final class ExtensionThreadPools {
    private static final int EXPORT_THREADS_MIN = 4;
    private static final int EXPORT_THREADS_MAX = 16;
    private static final int EXPORT_REQUESTS_MAX = 64;

    /** The maximum number of running and queued requests of one kind. */
    static final int REQUESTS_MAX = 1024;

    private static final long IDLE_SECONDS = 30;

    /**
     * The heap budget per export thread, which determines the size of that pool. One export uses about a quarter of it.
     */
    private static final long EXPORT_BUDGET_BYTES = 4 << 20;

    /** The pool for log ingestion. It has many threads, because most of them wait for the same fsync. */
    private final Pool ingest = new Pool("lines", 16, REQUESTS_MAX, "too many requests with log lines at once");

    private final Pool reads = new Pool("reads", 4, REQUESTS_MAX, "too many requests that read logs at once");
    private final Pool configChanges = new Pool("changes", 8, REQUESTS_MAX, "too many changes of projects at once");
    private final Pool exportPool;
    /** The pool for commands that mostly wait for another server, such as an AI provider. */
    private final Pool slow =
            new Pool("slow", 32, 512, "too many slow requests, such as those to an AI model, at once");
    /** The pool for unauthenticated clients, which must not delay authenticated clients. */
    private final Pool anonymous = new Pool("guests", 8, 128, "too many requests for shared reports at once");

    private final Pool uploads;

    private volatile boolean closed;

    /** A thread pool with a queue that shares the threads fairly among log projects. */
    private static final class Pool {
        final ThreadPoolExecutor threads;

        final FairRequestQueue queue;

        final String refusalMessage;

        Pool(String name, int threadsMax, int requestsMax, String refusalMessage) {
            this(name, threadsMax, 0, requestsMax, refusalMessage);
        }

        Pool(String name, int threadsMax, int reservedThreads, int requestsMax, String refusalMessage) {
            this.refusalMessage = refusalMessage;
            queue = new FairRequestQueue(threadsMax, reservedThreads, requestsMax);
            threads = new ThreadPoolExecutor(
                    threadsMax,
                    threadsMax,
                    IDLE_SECONDS,
                    TimeUnit.SECONDS,
                    new LinkedBlockingQueue<>(requestsMax),
                    Thread.ofPlatform()
                            .name("synap-logs-" + name + "-", 1)
                            .daemon()
                            .factory());
            threads.allowCoreThreadTimeOut(true);
        }
    }

    ExtensionThreadPools(int uploadsMax, long heapBytes) {
        int exportThreads = Math.clamp(heapBytes / EXPORT_BUDGET_BYTES, EXPORT_THREADS_MIN, EXPORT_THREADS_MAX);
        exportPool =
                new Pool("streams", exportThreads, exportThreads / 2, EXPORT_REQUESTS_MAX, "too many exports at once");
        uploads = new Pool("uploads", uploadsMax, uploadsMax, "too many uploads at once (logs.uploads_max)");
    }

    private Pool poolOf(CommandSpec command) {
        if (!command.routes().isEmpty() && command.routes().getFirst().body() == CommandRoute.Body.STREAM) {
            return uploads;
        }
        if (command.has(RedisCommandFlag.NO_AUTH)) {
            return anonymous;
        }
        if (command.mayBlock()) {
            return command.has(CommandTrait.SLOW) ? slow : exportPool;
        }
        // Ingestion needs the WRITE permission. Writes with any other permission change the configuration.
        return command.permission() == Permission.WRITE ? ingest : command.writes() ? configChanges : reads;
    }

    /** Queues a handler without blocking. The result fails with a SynapException, unless the cause is a bug. */
    <T> CompletableFuture<T> run(CommandSpec command, String project, Callable<T> handler) {
        Pool pool = poolOf(command);

        CompletableFuture<T> result = new CompletableFuture<>();
        boolean queued = pool.queue.offer(project, () -> {
            try {
                result.complete(call(pool, project, handler));
            } catch (Throwable failure) { // The result must complete even after an Error.
                result.completeExceptionally(mapFailure(failure));
            }
        });
        if (!queued) {
            return refuse(pool);
        }
        dispatch(pool);
        return result;
    }

    /** Starts the queued requests that may run. After {@link #close}, they fail with SHUTTING_DOWN. */
    private void dispatch(Pool pool) {
        for (Runnable next; (next = closed ? pool.queue.pollAny() : pool.queue.poll()) != null; ) {
            try {
                pool.threads.execute(next);
            } catch (RejectedExecutionException e) {
                // The pool has been shut down, so running the task only fails it with SHUTTING_DOWN.
                next.run();
            }
        }
    }

    /** Returns whether a project is waiting for this command's pool without having any of its threads. */
    boolean isStarving(CommandSpec command) {
        return poolOf(command).queue.isStarving();
    }

    private <T> CompletableFuture<T> refuse(Pool pool) {
        (pool == uploads ? LimitHitCounter.LOG_UPLOADS : LimitHitCounter.LOG_REQUESTS).recordHit();
        return CompletableFuture.failedFuture(
                new SynapException(ErrorCode.TOO_MANY_REQUESTS, pool.refusalMessage + "; retry later"));
    }

    /** Runs the handler, and frees its slot before the client gets the response. */
    private <T> T call(Pool pool, String project, Callable<T> handler) throws Exception {
        try {
            if (closed) {
                throw new SynapException(ErrorCode.SHUTTING_DOWN);
            }
            return handler.call();
        } finally {
            pool.queue.release(project);
            if (!closed) {
                dispatch(pool);
            }
        }
    }

    /**
     * Converts a handler's failure to the client's error. During shutdown, an interrupted body read is reported as
     * SHUTTING_DOWN.
     */
    private Throwable mapFailure(Throwable failure) {
        return switch (failure) {
            case SynapException truncated
            when closed && truncated.code() == ErrorCode.MALFORMED -> new SynapException(ErrorCode.SHUTTING_DOWN);
            case IOException _ when closed -> new SynapException(ErrorCode.SHUTTING_DOWN);
            case SocketTimeoutException timeout ->
                new SynapException(ErrorCode.REQUEST_TIMEOUT, String.valueOf(timeout.getMessage()));
            case IOException readFailure ->
                new SynapException(ErrorCode.MALFORMED, "the body cannot be read: " + readFailure.getMessage());
            default -> mapStorageFailure(failure);
        };
    }

    /** Converts the failure of an in-process call to the client's error. Other failures stay. */
    private static Throwable mapStorageFailure(Throwable failure) {
        if (failure instanceof SynapClientException clientFailure) {
            SynapException error = StorageErrorMapper.of(clientFailure);
            return error.code() == ErrorCode.INTERNAL ? clientFailure : error;
        }
        return failure instanceof SynapException error ? StorageErrorMapper.withoutRedirect(error) : failure;
    }

    /**
     * Refuses queued requests and interrupts long-running handlers. The other handlers are interrupted after the grace
     * period.
     */
    void close(Duration grace) {
        closed = true;
        List<Pool> pools = List.of(ingest, configChanges, reads, anonymous, uploads, exportPool, slow);
        pools.forEach(pool -> pool.threads.shutdown());
        pools.forEach(this::dispatch);
        List.of(uploads, exportPool, slow)
                .forEach(pool -> pool.threads.shutdownNow().forEach(Runnable::run));
        long deadline = System.nanoTime() + grace.toNanos();
        for (Pool pool : pools) {
            if (!awaitTermination(pool.threads, Duration.ofNanos(deadline - System.nanoTime()))) {
                pool.threads.shutdownNow().forEach(Runnable::run);
            }
        }
    }

    static boolean awaitTermination(ExecutorService threads, Duration timeout) {
        try {
            return threads.awaitTermination(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
