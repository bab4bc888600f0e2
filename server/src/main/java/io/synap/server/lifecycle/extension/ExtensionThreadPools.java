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
 * The thread pools of the extensions' handlers. Lines, uploads, reads, changes, streams, slow commands and public
 * routes each have their own, so that one kind cannot hold up another. Threads exist only while they are used.
 * Thread-safe.
 */
final class ExtensionThreadPools {
    /** Requests of one kind that run or wait for a thread. */
    static final int REQUESTS_MAX = 1024;

    private static final long IDLE_SECONDS = 30;

    /** The heap budget for each thread of exports. An export holds about a quarter of this. */
    private static final long EXPORT_BUDGET_BYTES = 4 << 20;

    /** Most of these threads wait for the disk, and one fsync serves them all. */
    private final Pool lines = new Pool("lines", 16, REQUESTS_MAX, "too many requests with log lines at once");

    private final Pool reads = new Pool("reads", 4, REQUESTS_MAX, "too many requests that read logs at once");
    private final Pool changes = new Pool("changes", 8, REQUESTS_MAX, "too many changes of projects at once");
    private final Pool streams;
    /** Most of these threads wait for another server. */
    private final Pool slow =
            new Pool("slow", 32, 512, "too many slow requests, such as those to an AI model, at once");
    /** Clients without a login must not hold up those with one. */
    private final Pool guests = new Pool("guests", 8, 128, "too many requests for shared reports at once");

    private final Pool uploads;

    private volatile boolean closed;

    private static final class Pool {
        final ThreadPoolExecutor threads;

        final FairRequestQueue waiting;

        final String refusal;

        Pool(String name, int threadsMax, int requestsMax, String refusal) {
            this(name, threadsMax, 0, requestsMax, refusal);
        }

        Pool(String name, int threadsMax, int reservedThreads, int requestsMax, String refusal) {
            this.refusal = refusal;
            waiting = new FairRequestQueue(threadsMax, reservedThreads, requestsMax);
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
        int exports = Math.clamp(heapBytes / EXPORT_BUDGET_BYTES, 4, 16);
        streams = new Pool("streams", exports, exports / 2, 64, "too many exports at once");
        uploads = new Pool("uploads", uploadsMax, uploadsMax, "too many uploads at once (logs.uploads_max)");
    }

    private Pool poolOf(CommandSpec command) {
        if (!command.routes().isEmpty() && command.routes().getFirst().body() == CommandRoute.Body.STREAM) {
            return uploads;
        }
        if (command.has(RedisCommandFlag.NO_AUTH)) {
            return guests;
        }
        if (command.waits()) {
            return command.has(CommandTrait.SLOW) ? slow : streams;
        }
        return command.permission() == Permission.WRITE ? lines : command.writes() ? changes : reads;
    }

    /** Never waits. The result fails with a SynapException, unless the failure is a defect. */
    <T> CompletableFuture<T> run(CommandSpec command, String project, Callable<T> handler) {
        Pool pool = poolOf(command);

        CompletableFuture<T> result = new CompletableFuture<>();
        boolean waits = pool.waiting.offer(project, () -> {
            try {
                result.complete(call(pool, project, handler));
            } catch (Throwable failed) { // the caller must get an answer after an Error too
                result.completeExceptionally(reason(failed));
            }
        });
        if (!waits) {
            return refusal(pool);
        }
        dispatch(pool);
        return result;
    }

    /** Starts the requests that may run. After the close, they only answer with SHUTTING_DOWN. */
    private void dispatch(Pool pool) {
        for (Runnable next; (next = closed ? pool.waiting.pollAny() : pool.waiting.poll()) != null; ) {
            try {
                pool.threads.execute(next);
            } catch (RejectedExecutionException stopped) {
                next.run();
            }
        }
    }

    boolean isStarving(CommandSpec command) {
        return poolOf(command).waiting.isStarving();
    }

    private <T> CompletableFuture<T> refusal(Pool pool) {
        (pool == uploads ? LimitHitCounter.LOG_UPLOADS : LimitHitCounter.LOG_REQUESTS).reached();
        return CompletableFuture.failedFuture(
                new SynapException(ErrorCode.TOO_MANY_REQUESTS, pool.refusal + "; retry later"));
    }

    /** The slot is free before the client has the answer. */
    private <T> T call(Pool pool, String project, Callable<T> handler) throws Exception {
        try {
            if (closed) {
                throw new SynapException(ErrorCode.SHUTTING_DOWN);
            }
            return handler.call();
        } finally {
            pool.waiting.ended(project);
            if (!closed) {
                dispatch(pool);
            }
        }
    }

    private Throwable reason(Throwable failed) {
        return switch (failed) {
            case SynapException cut
            when closed && cut.code() == ErrorCode.MALFORMED -> new SynapException(ErrorCode.SHUTTING_DOWN);
            case SynapException known -> known;
            case SynapClientException refused -> ofClient(refused);
            case IOException _ when closed -> new SynapException(ErrorCode.SHUTTING_DOWN);
            case SocketTimeoutException late ->
                new SynapException(ErrorCode.REQUEST_TIMEOUT, String.valueOf(late.getMessage()));
            case IOException unread ->
                new SynapException(ErrorCode.MALFORMED, "the body cannot be read: " + unread.getMessage());
            default -> failed;
        };
    }

    private static Throwable ofClient(SynapClientException refused) {
        SynapException known = StorageErrorMapper.of(refused);
        return known.code() == ErrorCode.INTERNAL ? refused : known;
    }

    /** Refuses what has not started and ends what can take long. Other handlers are interrupted after this time. */
    void close(Duration grace) {
        closed = true;
        List<Pool> all = List.of(lines, changes, reads, guests, uploads, streams, slow);
        all.forEach(pool -> pool.threads.shutdown());
        all.forEach(this::dispatch);
        List.of(uploads, streams, slow)
                .forEach(pool -> pool.threads.shutdownNow().forEach(Runnable::run));
        long deadline = System.nanoTime() + grace.toNanos();
        for (Pool pool : all) {
            if (!awaitEnd(pool.threads, Duration.ofNanos(deadline - System.nanoTime()))) {
                pool.threads.shutdownNow().forEach(Runnable::run);
            }
        }
    }

    static boolean awaitEnd(ExecutorService threads, Duration wait) {
        try {
            return threads.awaitTermination(wait.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
