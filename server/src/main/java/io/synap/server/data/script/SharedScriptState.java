package io.synap.server.data.script;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.node.DataNode;
import io.synap.server.transport.resp.RespCommandContext;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The script state of all event loops: the cache, the libraries, and the long script. Thread-safe. */
public final class SharedScriptState {

    private final ScriptCache cache = new ScriptCache();
    private final FunctionLibraryStore libraries;

    /** There is at most one, because no script starts while the shard transaction of another is paused. */
    private @Nullable LongRunningScript job;

    private boolean isStopped;
    private volatile ScriptLimits limits = ScriptLimits.DEFAULTS;

    public SharedScriptState(DataNode node) {
        libraries = new FunctionLibraryStore(node.records());
    }

    public ScriptCache cache() {
        return cache;
    }

    public FunctionLibraryStore libraries() {
        return libraries;
    }

    ScriptLimits limits() {
        return limits;
    }

    /** Sets the limits of the scripts that begin later. */
    public void limit(ScriptLimits changed) {
        limits = changed;
    }

    /** Starts a job; false if the server stops. */
    synchronized boolean start(Supplier<LongRunningScript> create) {
        if (isStopped) {
            return false;
        }
        LongRunningScript started = create.get();
        job = started;
        var _ = started.ended().thenRun(() -> remove(started));
        started.schedule();
        return true;
    }

    private synchronized void remove(LongRunningScript ended) {
        if (ended.equals(job)) {
            job = null;
        }
    }

    /** The long function or the long script; null if there is none. */
    synchronized @Nullable LongRunningScript job(boolean isFunction) {
        return job != null && job.function().isEmpty() != isFunction ? job : null;
    }

    /** SCRIPT KILL and FUNCTION KILL. */
    synchronized void kill(RespCommandContext call, boolean functions) {
        call.allowed().rights().requireAll(PermissionDomain.KV, Permission.WRITE);
        LongRunningScript running = job(functions);
        if (running == null) {
            call.reply().error("NOTBUSY No scripts in execution right now.");
        } else if (running.control().stopUnlessWritten(ScriptStopReason.KILL)) {
            call.reply().ok();
        } else {
            call.reply()
                    .error("UNKILLABLE Sorry the script already executed write commands against the dataset. You can"
                            + " either wait the script termination or kill the server in a hard way using the"
                            + " SHUTDOWN NOSAVE command.");
        }
    }

    /** Stops the job unless it has written; completes when its writes are in the log and its shards are free. */
    public synchronized CompletableFuture<Void> stop() {
        isStopped = true;
        if (job == null) {
            return CompletableFuture.completedFuture(null);
        }
        var _ = job.control().stopUnlessWritten(ScriptStopReason.SHUTDOWN);
        return job.ended();
    }
}
