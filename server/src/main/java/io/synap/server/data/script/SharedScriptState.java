package io.synap.server.data.script;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.node.DataNode;
import io.synap.server.transport.resp.RespCommandContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The script state that all event loops share: the cache, the libraries, and the long-running scripts. Thread-safe. */
public final class SharedScriptState {
    /** The length of a script's start in which {@link #declaresNoWrites} looks for the end of a shebang. */
    private static final int SHEBANG_CHARS_MAX = 256;

    private final ScriptCache cache = new ScriptCache();
    private final FunctionLibraryStore libraries;

    /**
     * At most one for each event loop, because no script starts while the shard transaction of another is paused. There are several only
     * if scripts run in parallel.
     */
    private final List<LongRunningScript> longRunning = new ArrayList<>();

    private boolean isStopped;
    private volatile ScriptLimits limits = ScriptLimits.DEFAULTS;
    private volatile boolean allowsUndeclaredKeys = true;

    public SharedScriptState(DataNode node) {
        libraries = new FunctionLibraryStore(node.records());
    }

    public ScriptCache cache() {
        return cache;
    }

    public FunctionLibraryStore libraries() {
        return libraries;
    }

    /** Whether the script or function in argument 1 of EVAL, EVALSHA or FCALL has the flag {@code no-writes}. */
    public boolean declaresNoWrites(CommandSpec command, RespArguments arguments) {
        if (command.redisName().equals("EVAL")) {
            return LuaScript.declaresNoWrites(arguments.latin1Prefix(1, SHEBANG_CHARS_MAX));
        }
        Set<ScriptFlag> flags;
        if (command.redisName().equals("FCALL")) {
            FunctionLibraryStore.ResolvedFunction resolved =
                    libraries.find(arguments.latin1Prefix(1, RespFunctionCommands.NAME_BYTES_MAX));
            flags = resolved == null ? null : resolved.function().flags();
        } else {
            LuaScript script = cache.find(
                    arguments.latin1Prefix(1, ScriptCache.DIGEST_BYTES + 1).toLowerCase(Locale.ROOT));
            flags = script == null ? null : script.flags();
        }
        return flags != null && flags.contains(ScriptFlag.NO_WRITES);
    }

    ScriptLimits limits() {
        return limits;
    }

    /** Sets the limits of the scripts that begin later. */
    public void setLimits(ScriptLimits newLimits) {
        limits = newLimits;
    }

    boolean allowsUndeclaredKeys() {
        return allowsUndeclaredKeys;
    }

    /** See {@code scripts.undeclared_keys}. It must not change while a script runs. */
    public void allowUndeclaredKeys(boolean allowed) {
        allowsUndeclaredKeys = allowed;
    }

    /** Creates and schedules a long-running script. Returns false if the server is stopping. */
    synchronized boolean start(Supplier<LongRunningScript> factory) {
        if (isStopped) {
            return false;
        }
        LongRunningScript started = factory.get();
        longRunning.add(started);
        var _ = started.ended().thenRun(() -> remove(started));
        started.schedule();
        return true;
    }

    private synchronized void remove(LongRunningScript ended) {
        longRunning.remove(ended);
    }

    /** Returns the long-running functions if {@code functions} is true, otherwise the long-running scripts. */
    synchronized List<LongRunningScript> longRunning(boolean functions) {
        return longRunning.stream()
                .filter(script -> script.function().isEmpty() != functions)
                .toList();
    }

    /** SCRIPT KILL and FUNCTION KILL. */
    synchronized void kill(RespCommandContext call, boolean functions) {
        call.accessFilter().permissions().requireAll(PermissionDomain.KV, Permission.WRITE);
        List<LongRunningScript> running = longRunning(functions);
        boolean isAnyStopped = false;
        for (LongRunningScript script : running) {
            isAnyStopped |= script.control().stopUnlessWritten(ScriptStopReason.KILL);
        }
        if (running.isEmpty()) {
            call.reply().error("NOTBUSY No scripts in execution right now.");
        } else if (isAnyStopped) {
            call.reply().ok();
        } else {
            call.reply()
                    .error("UNKILLABLE Sorry the script already executed write commands against the dataset. You can"
                            + " either wait the script termination or kill the server in a hard way using the"
                            + " SHUTDOWN NOSAVE command.");
        }
    }

    /**
     * Stops the long-running scripts that have not written. Completes when all writes are in the log and all shards are
     * unlocked.
     */
    public synchronized CompletableFuture<Void> stop() {
        isStopped = true;
        for (LongRunningScript script : longRunning) {
            var _ = script.control().stopUnlessWritten(ScriptStopReason.SHUTDOWN);
        }
        return CompletableFuture.allOf(
                longRunning.stream().map(LongRunningScript::ended).toArray(CompletableFuture<?>[]::new));
    }
}
