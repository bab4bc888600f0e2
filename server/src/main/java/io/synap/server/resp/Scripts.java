package io.synap.server.resp;

import io.synap.server.node.Node;
import io.synap.server.script.Libraries;
import io.synap.server.script.ScriptCache;
import io.synap.server.script.ScriptLimits;
import io.synap.server.script.Stop;
import io.synap.server.security.Domain;
import io.synap.server.security.Permission;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** What the event loops share about scripts: the cache, the libraries, and the workers of long scripts. Thread-safe. */
final class Scripts {
    static final int WORKERS = 4;

    private static final int JOBS_MAX = 1000;
    private static final long JOB_BYTES_MAX = 64L << 20;

    /** How long a server that stops waits for the scripts that have written. */
    private static final int STOP_SECONDS_MAX = 10;

    private final ScriptCache cache = new ScriptCache();
    private final Libraries libraries;
    private final ThreadPoolExecutor workers = new ThreadPoolExecutor(
            WORKERS,
            WORKERS,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(JOBS_MAX),
            Thread.ofPlatform().name("synap-script-", 0).daemon().factory());

    /** Those that run or wait for a worker. */
    private final List<ScriptJob> jobs = new ArrayList<>();

    private long jobBytes;
    private boolean isStopped;
    private volatile ScriptLimits limits = ScriptLimits.DEFAULTS;

    Scripts(Node node) {
        libraries = new Libraries(node.records());
        workers.allowCoreThreadTimeOut(true);
    }

    ScriptCache cache() {
        return cache;
    }

    Libraries libraries() {
        return libraries;
    }

    ScriptLimits limits() {
        return limits;
    }

    void limit(ScriptLimits changed) {
        limits = changed;
    }

    /**
     * Starts a job, unless there are too many.
     *
     * @param mayWait false for one that holds shards, because the jobs before it could be waiting for them
     * @param bytes the size of its arguments
     */
    synchronized boolean start(boolean mayWait, long bytes, Supplier<ScriptJob> create) {
        if (isStopped || jobs.size() >= (mayWait ? JOBS_MAX : WORKERS) || jobBytes > JOB_BYTES_MAX) {
            return false;
        }
        ScriptJob job = create.get();
        jobs.add(job);
        jobBytes += bytes;
        var _ = job.ended().thenRun(() -> remove(job, bytes));
        workers.execute(job);
        return true;
    }

    private synchronized void remove(ScriptJob job, long bytes) {
        jobs.remove(job);
        jobBytes -= bytes;
    }

    /** The long scripts or the long functions, oldest first. */
    synchronized List<ScriptJob> jobs(boolean functions) {
        return jobs.stream()
                .filter(job -> job.invocation().function().isEmpty() != functions)
                .toList();
    }

    /** SCRIPT KILL and FUNCTION KILL. */
    void kill(Call call, boolean functions) {
        call.allowed().rights().requireAll(Domain.KV, Permission.WRITE);
        List<ScriptJob> running = jobs(functions);
        boolean killed = false;
        for (ScriptJob job : running) {
            killed |= job.stopUnlessWritten(Stop.KILL);
        }
        if (killed) {
            call.reply().ok();
        } else if (running.isEmpty()) {
            call.reply().error("NOTBUSY No scripts in execution right now.");
        } else {
            call.reply()
                    .error("UNKILLABLE Sorry the script already executed write commands against the dataset. You can"
                            + " either wait the script termination or kill the server in a hard way using the"
                            + " SHUTDOWN NOSAVE command.");
        }
    }

    /** Ends all jobs; completes when their writes are in the log and their shards are free. */
    CompletableFuture<Void> stop() {
        List<ScriptJob> running;
        synchronized (this) {
            isStopped = true;
            running = List.copyOf(jobs);
        }
        workers.shutdown();
        for (ScriptJob job : running) {
            if (!job.stopUnlessWritten(Stop.SHUTDOWN)) {
                var _ = job.ended()
                        .copy()
                        .orTimeout(STOP_SECONDS_MAX, TimeUnit.SECONDS)
                        .exceptionally(_ -> {
                            job.stop(Stop.SHUTDOWN);
                            return null;
                        });
            }
        }
        return CompletableFuture.allOf(running.stream().map(ScriptJob::ended).toArray(CompletableFuture<?>[]::new));
    }
}
