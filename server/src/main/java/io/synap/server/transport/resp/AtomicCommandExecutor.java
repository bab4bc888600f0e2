package io.synap.server.transport.resp;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.node.ShardTransaction;
import io.synap.server.core.node.TransactionDryRun;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.key.RespKeyArguments;
import io.synap.server.transport.resp.key.ShardRedirectCheck;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the individual commands of a MULTI/EXEC transaction or a Lua script. The caller has started the shard
 * transaction that makes them atomic. Confined to one event loop.
 *
 * <p>There are three entry points: {@link #execute} appends the reply to the client's output, {@link #executeAndCaptureReply} returns
 * it to a script, and {@link #checkInDryRun} tests a queued command in a dry run before EXEC executes anything.
 */
public final class AtomicCommandExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(AtomicCommandExecutor.class);

    /** Commands without keys that use no shard. */
    private static final Set<String> COMMANDS_WITHOUT_SHARDS =
            Set.of("PING", "ECHO", "SELECT", "TIME", "UNWATCH", "ASKING");

    /**
     * The writes that a script may still execute after one of its reads has failed, so that it can restore elements
     * that it has removed.
     */
    private static final Set<String> COMPENSATING_WRITES =
            Set.of("LPUSH", "RPUSH", "SADD", "ZADD", "QPUBLISH", "QNACK");

    /** The capacity to which the buffer for captured replies shrinks after a large reply. */
    private static final int RETAINED_BYTES_MAX = 64 * 1024;

    private final RespEventLoop loop;
    private final ShardAccessor access;
    private final RespReplyEncoder reply;
    /** One context per nesting level, because a transaction can contain a script. */
    private final List<RespCommandContext> contextsByDepth = new ArrayList<>();

    private final NativeBuffer capturedReply = NativeBuffer.uncounted(1024);
    private int depth;
    private int capturedLength;
    private boolean isCapturing;

    AtomicCommandExecutor(RespEventLoop loop, RespReplyEncoder reply) {
        this.loop = loop;
        this.access = loop.access();
        this.reply = reply;
    }

    /**
     * Returns the shards that a command is known to use; bit i is shard i. A command without keys may use all local
     * shards.
     */
    long shardMaskOf(CommandSpec spec, RespArguments arguments) {
        if (spec.keys().hasKeys()) {
            return ShardRedirectCheck.shardsOf(spec.keys(), arguments);
        }
        boolean usesNoShard =
                spec.family() == CommandFamily.PUBSUB || COMMANDS_WITHOUT_SHARDS.contains(spec.redisName());
        return usesNoShard ? 0 : access.groups().servedShards();
    }

    /**
     * Executes a command and appends its reply, which can be an error. The client's permissions are checked; quotas and
     * CLIENT PAUSE apply only to the enclosing command.
     *
     * @return false if the command was refused because its reply is too large
     * @throws ShardBusyException if a script holds one of its shards, or old stream events must be loaded from
     *     disk; the command has then changed and written nothing
     */
    boolean execute(RespCaller caller, RespArguments arguments) {
        reply.enterNested();
        try {
            return executeOrReplyWithError(
                    caller, Objects.requireNonNull(loop.commands().find(arguments)), arguments);
        } finally {
            reply.leaveNested();
        }
    }

    /**
     * Like {@link #execute}, but returns the native address of the reply, which is valid until the next call; see
     * {@link #capturedLength}.
     *
     * @param resp3 whether to encode the reply as RESP3
     */
    public long executeAndCaptureReply(
            RespCaller caller, RespCommandEntry command, RespArguments arguments, boolean resp3) {
        boolean wasResp3 = reply.isResp3();
        reply.setProtocol(resp3);
        reply.enterNested();
        isCapturing = true;
        try {
            var _ = executeOrReplyWithError(caller, command, arguments);
            // The mark is the start of this command's reply. Copy the reply, which rewind() then removes from the
            // client's output.
            long bytes = reply.bytesSinceMark();
            capturedLength = Math.toIntExact(bytes);
            capturedReply.releaseIfLargerThan(Math.max(RETAINED_BYTES_MAX, capturedLength));
            reply.copySinceMark(capturedReply.ensureCapacity(bytes, 0));
            return capturedReply.address();
        } finally {
            reply.rewind();
            reply.leaveNested();
            reply.setProtocol(wasResp3);
            isCapturing = false;
        }
    }

    /**
     * Passes a queued command to a dry run. It leaves no reply, and is not counted, tracked or monitored. SELECT takes
     * effect.
     *
     * @throws SynapException if the dry run rejects the command
     */
    void checkInDryRun(RespCaller caller, RespArguments arguments, TransactionDryRun dryRun) {
        RespCommandEntry command = Objects.requireNonNull(loop.commands().find(arguments));
        CommandSpec spec = command.spec();
        // Record each key of the command in the dry run. The fold's accumulator is unused.
        var _ = RespKeyArguments.foldKeys(spec.keys(), arguments, 0, 0, (none, words, key) -> {
            dryRun.recordName(spec, words.address(key), words.length(key));
            return none;
        });
        // SELECT always runs, so that the following commands are checked against the right database.
        if (TransactionDryRun.needsDryRun(access, spec, arguments.totalLengthFrom(1))
                || needsRoomPermissionCheck(caller.client(), spec, arguments)
                || spec.redisName().equals("SELECT")) {
            var _ = dryRun.dryRunCommand(spec, () -> runWithoutReply(caller, command, arguments));
        }
        dryRun.endCommand(spec);
    }

    /**
     * Returns whether one of the command's keys is a room (a stream), for which the client's permissions need a
     * separate check.
     */
    private boolean needsRoomPermissionCheck(RespClientState client, CommandSpec spec, RespArguments arguments) {
        if (!TransactionDryRun.needsDryRunIfKeyIsRoom(spec, client.identity().permissions())) {
            return false;
        }
        access.selectDatabase(client.database());
        return RespKeyArguments.keys(spec.keys(), arguments, 0).stream()
                .anyMatch(key -> access.rooms().roomExists(arguments.address(key), arguments.length(key)));
    }

    private void runWithoutReply(RespCaller caller, RespCommandEntry command, RespArguments arguments) {
        RespCommandContext call = pushContext();
        String enclosingCommand = caller.client().lastCommand();
        int errorsBefore = reply.errorCount();
        reply.enterNested();
        try {
            call.begin(caller, arguments, command);
            reply.beginCommand();
            call.handle(command);
        } finally {
            reply.disableLimit();
            reply.rewind();
            reply.leaveNested();
            reply.restoreErrorCount(errorsBefore);
            popContext(call, caller.client(), enclosingCommand);
        }
    }

    /** Whether a command of a transaction or a script is being executed. */
    public boolean isExecuting() {
        return depth > 0;
    }

    /** Passes an error reply to the innermost command. */
    void noteError(SynapException error) {
        (depth == 0 ? loop.commandContext() : contextsByDepth.get(depth - 1)).recordError(error);
    }

    /** Whether the reply of the command is for a script. */
    public boolean isCapturing() {
        return isCapturing;
    }

    /** Shrinks the buffer for captured replies at the end of a script, which invalidates the last captured reply. */
    public void shrinkCaptureBuffer() {
        capturedReply.releaseIfLargerThan(RETAINED_BYTES_MAX);
    }

    public int capturedLength() {
        return capturedLength;
    }

    /**
     * Executes a command, and converts a failure to an error reply. Returns false if the reply exceeded the size limit.
     */
    private boolean executeOrReplyWithError(RespCaller caller, RespCommandEntry command, RespArguments arguments) {
        boolean replyFits = true;
        RespCommandContext call = pushContext();
        RespClientState client = caller.client();
        String enclosingCommand = client.lastCommand();
        int errorsBefore = reply.errorCount();
        int operationsBefore = access.transaction().operationCount();
        access.transaction().beginCommand();
        try {
            call.begin(caller, arguments, command);
            checkAndExecute(call, command);
            // A script's reply is copied, including large values that a client would get by reference, so its whole
            // size must be within the limit.
            if (isCapturing && reply.bytesSinceMark() > reply.limit()) {
                reply.sizeLimit.onExceeded();
            }
        } catch (SynapException e) {
            reply.rewind();
            // The command has written nothing, so the caller can retry it when the shard is free.
            if (e instanceof ShardBusyException && access.transaction().operationCount() == operationsBefore) {
                throw e;
            }
            if (e.code() == ErrorCode.NO_PERMISSION) {
                client.identity()
                        .auditRefusal(command.lowerName(), client.authState().host(), e);
                if (caller instanceof RespConnection connection) {
                    // The command comes from a script if it is nested inside another command of EXEC, or if no MULTI is
                    // open.
                    boolean inScript = depth > 1 || client.transaction() == null;
                    loop.shared().aclLog().recordRefusal(connection, call.name(), inScript, e);
                }
            }
            if (isCapturing && isFailedRead(command.spec(), e)) {
                access.transaction().noteFailedScriptRead(e);
            }
            reply.error(e);
            replyFits = e.code() != ErrorCode.REPLY_TOO_LARGE;
        } catch (RuntimeException e) {
            LOG.error("connection {}: a command failed", client.id(), e);
            reply.rewind();
            reply.error(ErrorCode.INTERNAL);
        } finally {
            popContext(call, client, enclosingCommand);
        }
        call.recordMetrics(command, reply.errorCount() != errorsBefore);
        reply.restoreErrorCount(errorsBefore);
        return replyFits;
    }

    /**
     * Returns whether an error kept a script from getting the data that it asked for. The script may then execute only
     * {@link #COMPENSATING_WRITES}.
     */
    private static boolean isFailedRead(CommandSpec spec, SynapException error) {
        boolean readsOnly = spec.has(RedisCommandFlag.READONLY);
        return error.code() == ErrorCode.REPLY_TOO_LARGE
                || ((readsOnly || spec.returnsData()) && ShardTransaction.blocksLaterWrites(error, !readsOnly));
    }

    private RespCommandContext pushContext() {
        if (depth == contextsByDepth.size()) {
            contextsByDepth.add(loop.commandContext().newNestedContext());
        }
        return contextsByDepth.get(depth++);
    }

    private void popContext(RespCommandContext call, RespClientState client, String enclosingCommand) {
        depth--;
        client.setLastCommand(enclosingCommand);
        // Release the state that a long command keeps between its time slices.
        SlicedCommandProgress progress = call.takeProgress();
        if (progress != null) {
            progress.end();
        }
    }

    /** Whether a command can change something that is not in a shard, such as its connection. */
    static boolean hasEffectsOutsideShards(CommandSpec spec) {
        return !spec.keys().hasKeys()
                && !spec.has(RedisCommandFlag.READONLY)
                && !COMMANDS_WITHOUT_SHARDS.contains(spec.redisName());
    }

    private void checkAndExecute(RespCommandContext call, RespCommandEntry command) {
        if (!command.acceptsArgumentCount(call.count())) {
            throw call.arityError();
        }
        loop.shared()
                .accessControl()
                .recheckPermissions(command.spec(), call.caller().client());
        if (command.writes()) {
            access.requireCanLogWrite();
            access.admitTransactionWrite(command.spec().has(RedisCommandFlag.DENYOOM));
            if (isCapturing && !COMPENSATING_WRITES.contains(command.spec().redisName())) {
                access.transaction().ensureNoFailedScriptRead();
            }
            if (isCapturing && !access.transaction().hasWritten()) {
                // A script passes admission control at its first write. As in Redis, DENYOOM marks commands that are
                // refused when memory is full.
                access.admitScript(command.spec().has(RedisCommandFlag.DENYOOM));
            }
        }
        // This begin and commit nest inside the caller's transaction.
        access.begin(shardMaskOf(command.spec(), call.arguments()));
        try {
            if (hasEffectsOutsideShards(command.spec())) {
                access.transaction().markExternalEffect();
            }
            call.execute(command);
        } finally {
            access.commit();
        }
    }
}
