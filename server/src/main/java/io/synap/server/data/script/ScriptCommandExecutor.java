package io.synap.server.data.script;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.transport.resp.CrossSlotCheck;
import io.synap.server.transport.resp.RespCaller;
import io.synap.server.transport.resp.RespClientState;
import io.synap.server.transport.resp.RespCommandEntry;
import io.synap.server.transport.resp.RespEventLoop;
import io.synap.server.transport.resp.codec.RespPrefixedException;
import io.synap.server.transport.resp.stats.SlowLog;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Executes the {@code redis.call} commands of one script in its shard transaction, after the checks that Redis applies
 * to scripts. Methods that return a {@code long} return the native address of a RESP reply. Confined to one event loop,
 * which reuses it.
 *
 * <p>A command that meets a limit that only Synap has stops the script, so that {@code pcall} cannot catch the error.
 */
final class ScriptCommandExecutor implements ScriptCommandHost {

    private static final String NON_LOCAL_KEY_ERROR =
            "ERR Script attempted to access a non local key in a cluster node";

    /**
     * Further commands that Redis refuses in scripts. They are listed here because the catalogue has no flags for
     * commands with subcommands.
     */
    private static final Set<String> NOSCRIPT_COMMANDS =
            Set.of("client", "config", "script", "function", "monitor", "waitaof");

    private final RespEventLoop loop;
    private final ShardAccessor access;
    private final ScriptOutputBuffer replyBuffer = new ScriptOutputBuffer();

    private final ScriptExecutionControl control;

    /** The arguments of the EVAL or FCALL request. Their memory is valid only until the script first yields. */
    private @Nullable RespArguments request;

    private @Nullable RespCaller caller;

    private @Nullable HistoryMissException pendingMiss;
    private @Nullable String lastError;

    private boolean readOnly;
    private boolean hasWritten;

    private boolean requiresSingleSlot;

    /** The hash slot of all keys used so far, as combined by {@link CrossSlotCheck#merge}. */
    private int slot;

    private int database;

    ScriptCommandExecutor(RespEventLoop loop, ScriptExecutionControl control) {
        this.control = control;
        this.loop = loop;
        this.access = loop.access();
    }

    /**
     * Resets this executor for a script.
     *
     * @param declaredSlot the hash slot of the declared keys
     * @param oneSlot whether all commands of the script must use one slot
     */
    void resetForScript(
            RespCaller scriptCaller,
            ScriptInvocation invocation,
            boolean isReadOnly,
            int declaredSlot,
            boolean oneSlot) {
        request = invocation.arguments();
        slot = declaredSlot;
        requiresSingleSlot = oneSlot;
        caller = scriptCaller;
        readOnly = isReadOnly;
        hasWritten = false;
        pendingMiss = null;
        lastError = null;
        database = scriptCaller.client().database();
    }

    /**
     * Returns and clears the cache miss for which the script has yielded: a command needs stream events that must be
     * loaded from disk. Returns null if the script was preempted instead.
     */
    @Nullable
    HistoryMissException takePendingCacheMiss() {
        HistoryMissException miss = pendingMiss;
        pendingMiss = null;
        return miss;
    }

    /** Copies the EVAL or FCALL arguments, truncated as in the slow log, before a suspended script is resumed. */
    List<byte[]> truncatedRequestCopy() {
        return SlowLog.truncateArguments(Objects.requireNonNull(request));
    }

    private RespCaller caller() {
        return Objects.requireNonNull(caller);
    }

    @Override
    public long call(RespArguments arguments, boolean resp3) {
        RespCommandEntry command = loop.commands().find(arguments);
        if (command == null) {
            return refuse(null, "ERR Unknown Redis command called from script");
        }
        if (!command.acceptsArgumentCount(arguments.count())) {
            return refuse(command, "ERR Wrong number of args calling Redis command from script");
        }
        if (command.spec().has(RedisCommandFlag.NOSCRIPT)
                || (!command.spec().keys().hasKeys() && NOSCRIPT_COMMANDS.contains(command.lowerName()))) {
            return refuse(command, "ERR This Redis command is not allowed from script");
        }
        boolean writes = command.writes() || command.publishes();
        if (writes && readOnly) {
            return refuse(command, "ERR Write commands are not allowed from read-only scripts.");
        }
        if (caller().client().isClusterAware()) {
            int commandSlot = CrossSlotCheck.slotOf(command, arguments);
            if (commandSlot == CrossSlotCheck.SEVERAL) {
                return refuse(command, NON_LOCAL_KEY_ERROR);
            }
            if (requiresSingleSlot && CrossSlotCheck.merge(slot, commandSlot) == CrossSlotCheck.SEVERAL) {
                return refuse(command, "ERR Script attempted to access keys that do not hash to the same slot");
            }
            slot = CrossSlotCheck.merge(slot, commandSlot);
        }
        // From its first write on, SCRIPT KILL cannot stop the script. tryBeginWriting returns false if it was already
        // stopped.
        if (writes && !hasWritten && !control.tryBeginWriting()) {
            return refuse(command, "ERR the script was stopped");
        }
        hasWritten |= writes;
        long replyAddress = executeAndCaptureReply(command, arguments, resp3);
        if (replyAddress != POSTPONED && RawMemory.getByte(replyAddress) == '-') {
            replyAddress = rewriteError(replyAddress);
        }
        SynapException cause = access.transaction().abortCause();
        return cause == null ? replyAddress : stopScript(cause);
    }

    private long stopScript(SynapException cause) {
        control.refusal = RespPrefixedException.prefixOf(cause) + " " + cause.getMessage();
        var _ = control.stop(ScriptStopReason.REFUSED);
        pendingMiss = null;
        return encodeCountedError(control.refusal);
    }

    /** Counts a command that is not executed in the statistics of INFO, and returns its error reply. */
    private long refuse(@Nullable RespCommandEntry command, String error) {
        if (command != null) {
            loop.counters().rejections[command.index()]++;
        }
        loop.counters().recordError(error);
        return encodeCountedError(error);
    }

    private long encodeCountedError(String error) {
        lastError = error;
        return encodeErrorReply(error);
    }

    /** Returns the last error that a command of the script has received, which INFO has counted; null for none. */
    @Nullable
    String lastError() {
        return lastError;
    }

    /**
     * Executes a command and returns its reply, or {@link #POSTPONED} if stream events must first be loaded from disk.
     * The client's database is restored afterwards, because SELECT in a script applies only to that script.
     */
    private long executeAndCaptureReply(RespCommandEntry command, RespArguments arguments, boolean resp3) {
        RespClientState client = caller().client();
        int clientDatabase = client.database();
        client.selectDatabase(database);
        control.setInCommand(true);
        boolean canSuspend = control.canSuspendInCommand(access.transaction().allowsSuspension());
        access.historyReader().beginScriptCommand(canSuspend);
        try {
            return loop.atomicExecutor().executeAndCaptureReply(caller(), command, arguments, resp3);
        } catch (HistoryMissException e) {
            // Unless the script is suspended, the caller rolls back, loads the events and runs the script again.
            if (!access.historyReader().suspendsScript()) {
                throw e;
            }
            pendingMiss = e;
            return POSTPONED;
        } finally {
            access.historyReader().endScriptCommand();
            control.setInCommand(false);
            database = client.database();
            client.selectDatabase(clientDatabase);
            access.selectDatabase(clientDatabase);
        }
    }

    /**
     * Rewrites redirection and permission errors. A client must not see a redirection, because it would follow it and
     * run the script again.
     */
    private long rewriteError(long replyAddress) {
        // Strip the leading '-' and the trailing CRLF.
        String line = new String(
                RawMemory.toArray(replyAddress + 1, loop.atomicExecutor().capturedLength() - 3),
                StandardCharsets.ISO_8859_1);
        if (line.startsWith("MOVED ") || line.startsWith("CROSSSLOT ") || line.startsWith("TRYAGAIN ")) {
            return encodeCountedError(NON_LOCAL_KEY_ERROR);
        }
        if (line.startsWith("NOPERM ")) {
            return encodeCountedError("ERR ACL failure in script: " + line.substring("NOPERM ".length()));
        }
        lastError = line;
        return replyAddress;
    }

    @Override
    public long checkAcl(RespArguments arguments) {
        RespCommandEntry command = loop.commands().find(arguments);
        if (command == null) {
            return encodeErrorReply("ERR Invalid command passed to redis.acl_check_cmd()");
        }
        ClientIdentity identity = caller().client().identity();
        ResourceAccessFilter filter = ResourceAccessFilter.of(command.spec(), identity.permissions());
        boolean isAllowed = AccessControl.isPermitted(command.spec(), identity)
                && command.resourceNameIndexes(arguments).stream()
                        .allMatch(argumentIndex ->
                                filter.contains(arguments.address(argumentIndex), arguments.length(argumentIndex)));
        if (command.publishesToRoom()) {
            isAllowed &= filter.permissions()
                    .allows(PermissionDomain.STREAM, Permission.WRITE, arguments.address(1), arguments.length(1));
        }
        return encodeReplyLine(isAllowed ? ":1" : ":0");
    }

    private long encodeErrorReply(String message) {
        return encodeReplyLine("-" + message);
    }

    private long encodeReplyLine(String text) {
        return replyBuffer.clear().put(text + "\r\n").address();
    }
}
