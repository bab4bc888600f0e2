package io.synap.server.data.script;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.core.dispatch.RedisCommandBridge;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.node.ShardTransaction;
import io.synap.server.transport.resp.CrossSlotCheck;
import io.synap.server.transport.resp.RespCaller;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandEntry;
import io.synap.server.transport.resp.RespCommandHandler;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Runs scripts and functions on one event loop, and passes long ones to a {@link LongRunningScript}. Confined to that loop. */
final class ScriptRunner {

    private final SharedScriptState scripts;
    private final RandomGenerator random;
    private @Nullable LuaInterpreter interpreter;
    private @Nullable ScriptCommandExecutor commandExecutor;

    /** Compiles code while a script is suspended. */
    private @Nullable LuaInterpreter compiler;

    ScriptRunner(SharedScriptState scripts, RandomGenerator random) {
        this.random = random;
        this.scripts = scripts;
    }

    /** Returns an idle interpreter: the main one, or the compiler while the main one has a suspended script. */
    LuaInterpreter interpreter() {
        if (interpreter == null) {
            interpreter = new LuaInterpreter();
        }
        if (!interpreter.isSuspended()) {
            return interpreter;
        }
        if (compiler == null) {
            compiler = new LuaInterpreter();
        }
        return compiler;
    }

    /** Checks the permissions on the declared keys before anything else, as Redis does. */
    static RespCommandHandler withKeyAuthorization(RespCommandHandler handler) {
        return call -> {
            long keysToCheck = call.accessFilter().allowsAllNames()
                    ? 0
                    : Math.min(call.integerOr(2, 0), call.count() - ScriptInvocation.FIRST_KEY);
            for (int i = 0; i < keysToCheck; i++) {
                // Reading a key throws if the client may not access it.
                var _ = call.checkedKeyAddress(ScriptInvocation.FIRST_KEY + i);
            }
            handler.execute(call);
        };
    }

    /** Validates and returns the {@code numkeys} argument of EVAL or FCALL. */
    static int checkKeyCount(RespCommandContext call, long count) {
        if (count > call.count() - ScriptInvocation.FIRST_KEY) {
            throw RespCommandContext.error("Number of keys can't be greater than number of args");
        }
        if (count < 0) {
            throw RespCommandContext.error("Number of keys can't be negative");
        }
        return (int) count;
    }

    /**
     * Runs a script or function in a shard transaction, and writes its reply. If the script yields, the command is
     * suspended and replies later.
     *
     * @param function empty for a script
     * @param flags null for a script without a shebang
     * @param isReadCommand whether the command is one of the forms that end with _RO
     */
    void run(
            RespCommandContext call,
            LuaScript script,
            String function,
            @Nullable Set<ScriptFlag> flags,
            int keyCount,
            boolean isReadCommand) {
        long shardMask = 0;
        int slot = CrossSlotCheck.NONE;
        for (int i = ScriptInvocation.FIRST_KEY; i < ScriptInvocation.FIRST_KEY + keyCount; i++) {
            slot = HashSlots.slotOf(call.checkedKeyAddress(i), call.length(i));
            shardMask |= 1L << HashSlots.shardOfSlot(slot);
        }
        boolean readOnly = isReadCommand || (flags != null && flags.contains(ScriptFlag.NO_WRITES));
        if (flags != null) {
            checkFlags(call, flags, isReadCommand);
        }
        // If the write-ahead log is full, the command is postponed and runs again later.
        if (!readOnly && !call.ensureLogSpaceOrPostpone(RespCommandEntry.logBytes(call.arguments()))) {
            return;
        }
        ScriptInvocation invocation = new ScriptInvocation(
                script, function, call.arguments(), keyCount, call.reply().isResp3(), random.nextLong());
        ShardAccessor access = call.access();
        boolean mayYield = !access.isInTransaction();
        beginTransaction(call, shardMask);
        LuaInterpreter activeInterpreter = interpreter();
        // In EXEC or transaction.run, the enclosing transaction rolls back.
        boolean ownsJournal = !access.transaction().isReversible();
        boolean keepsWrites = false;
        access.openJournal();
        try {
            if (!scripts.allowsUndeclaredKeys()) {
                restrictToDeclaredShards(access, shardMask, readOnly);
            }
            if (commandExecutor == null) {
                commandExecutor = new ScriptCommandExecutor(call.loop(), activeInterpreter.control());
            }
            if (flags != null && flags.contains(ScriptFlag.ALLOW_OOM)) {
                // Lets even the script's first write exceed the memory limit.
                access.transaction().markAdmitted();
            }
            boolean oneSlot = flags != null && !flags.contains(ScriptFlag.ALLOW_CROSS_SLOT_KEYS);
            commandExecutor.resetForScript(call.caller(), invocation, readOnly, slot, oneSlot);
            if (!activeInterpreter.run(invocation, commandExecutor, mayYield, scripts.limits())) {
                ScriptCommandExecutor executor = commandExecutor;
                if (scripts.start(() -> new LongRunningScript(call, activeInterpreter, executor, function))) {
                    return;
                }
                // The server is stopping, so the script runs to its end without yielding.
                access.transaction().setSuspensionAllowed(false);
                var _ = activeInterpreter.resume(false);
            }
            if (!abortIfStopped(access.transaction(), activeInterpreter)) {
                requireDeliverable(access.transaction(), call.caller(), activeInterpreter.result());
                keepsWrites = true;
            }
        } finally {
            call.loop().atomicExecutor().shrinkCaptureBuffer();
            if (!activeInterpreter.isSuspended()) {
                access.transaction().restrictTo(ShardTransaction.ALL_SHARDS);
                commit(access, ownsJournal && !keepsWrites);
            }
        }
        writeReply(
                call.reply(),
                activeInterpreter.result(),
                Objects.requireNonNull(commandExecutor).lastError());
    }

    private static void restrictToDeclaredShards(ShardAccessor access, long shardMask, boolean readOnly) {
        if (!readOnly) {
            // Deleting a stream also deletes its Kafka-style consumer groups, so lock their shards before the script
            // starts.
            access.rooms().lockExclusiveGroupShards();
        }
        access.transaction().restrictTo(shardMask);
    }

    /** Aborts the transaction if the script that has just ended was stopped, and returns whether it was. */
    static boolean abortIfStopped(ShardTransaction transaction, LuaInterpreter interpreter) {
        if (interpreter.control().stopReason() == null) {
            return false;
        }
        transaction.abort(RedisCommandBridge.errorOf(errorLine(interpreter.result())));
        return true;
    }

    /**
     * Checks that the caller can receive the result of a script with effects, which may have deleted what it returns.
     *
     * @throws SynapException if it cannot; the transaction is then aborted
     */
    static void requireDeliverable(ShardTransaction transaction, RespCaller caller, ScriptOutputBuffer result) {
        if (!transaction.hasEffects()) {
            return;
        }
        try {
            caller.checkScriptReply(result.address(), result.length());
        } catch (SynapException e) {
            result.clear();
            transaction.abort(e);
            throw e;
        }
    }

    /** Ends the script's level of the shard transaction. */
    static void commit(ShardAccessor access, boolean rollsBack) {
        try {
            if (rollsBack) {
                access.rollBack();
            }
        } finally {
            access.commit();
        }
    }

    /**
     * Locks the shards of the declared keys. If undeclared keys are allowed, only one script runs at a time: two
     * scripts could deadlock on each other's shards.
     *
     * @throws ShardBusyException while another script is suspended
     */
    private void beginTransaction(RespCommandContext call, long declaredShards) {
        ShardAccessor access = call.access();
        if (scripts.allowsUndeclaredKeys()) {
            access.begin(declaredShards, /* mayExpand= */ true);
            return;
        }
        // An enclosing transaction has already checked for suspended scripts. It may have written since, so it must not
        // be made to retry here.
        if (!access.isInTransaction()) {
            call.loop().node().longScriptLocks().ensureNonePaused();
        }
        access.begin(declaredShards);
    }

    private static void checkFlags(RespCommandContext call, Set<ScriptFlag> flags, boolean isReadCommand) {
        if (flags.contains(ScriptFlag.NO_CLUSTER) && call.loop().node().leaderTracker() != null) {
            throw RespCommandContext.error("Can not run script on cluster, 'no-cluster' flag is set.");
        }
        if (flags.contains(ScriptFlag.NO_WRITES)) {
            return;
        }
        if (isReadCommand) {
            throw RespCommandContext.error("Can not execute a script with write flag using *_ro command.");
        }
        call.access().requireCanLogWrite();
        if (!flags.contains(ScriptFlag.ALLOW_OOM)) {
            // Fail before the script starts if even a minimal write would exceed the memory limit.
            call.access().admitEntry(/* bytes= */ 1, /* sparedKey= */ 0, /* sparedLength= */ 0);
        }
    }

    /** @param commandError the last error of the script's commands, which is not counted again if the script ends with it */
    static void writeReply(RespReplyEncoder reply, ScriptOutputBuffer result, @Nullable String commandError) {
        // The script's memory limit has already bounded the size of the result.
        reply.disableLimit();
        if (RawMemory.getByte(result.address()) == '-') {
            String error = errorLine(result);
            if (commandError != null && error.startsWith(commandError)) {
                reply.repeatError(error);
            } else {
                reply.error(error);
            }
        } else {
            reply.writeRaw(result.address(), result.length());
        }
        result.clear();
    }

    /** Returns an error reply without its leading '-' and its trailing CRLF. */
    private static String errorLine(ScriptOutputBuffer result) {
        return new String(RawMemory.toArray(result.address() + 1, result.length() - 3), StandardCharsets.ISO_8859_1);
    }
}
