package io.synap.server.transport.resp;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.node.ShardTransaction;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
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
 * <p>{@link #execute} appends the reply to the client's output, and {@link #executeAndCaptureReply} returns it to a script.
 * After each command, the caller must check {@link ShardTransaction#abortCause}.
 */
public final class AtomicCommandExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(AtomicCommandExecutor.class);

    /** Commands without keys that use no shard. */
    private static final Set<String> COMMANDS_WITHOUT_SHARDS =
            Set.of("PING", "ECHO", "SELECT", "TIME", "UNWATCH", "ASKING");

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
            return CommandShards.maskOf(spec.keys(), arguments);
        }
        boolean usesNoShard =
                spec.family() == CommandFamily.PUBSUB || COMMANDS_WITHOUT_SHARDS.contains(spec.redisName());
        return usesNoShard ? 0 : access.groups().servedShards();
    }

    /**
     * Executes a command and appends its reply, which can be an error. The client's permissions are checked; quotas and
     * CLIENT PAUSE apply only to the enclosing command.
     *
     * @throws ShardBusyException if a script holds one of its shards, or old stream events must be loaded from
     *     disk; the command has then written no reply, and the caller must roll back
     */
    void execute(RespCaller caller, RespArguments arguments) {
        reply.enterNested();
        try {
            executeOrReplyWithError(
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
            executeOrReplyWithError(caller, command, arguments);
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

    /** Whether a command of a transaction or a script is being executed. */
    public boolean isExecuting() {
        return depth > 0;
    }

    /** Passes an error reply to the innermost command. */
    void noteError(SynapException error) {
        (depth == 0 ? loop.commandContext() : contextsByDepth.get(depth - 1)).recordError(error, isCapturing);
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

    /** Executes a command, and converts a failure to an error reply. */
    private void executeOrReplyWithError(RespCaller caller, RespCommandEntry command, RespArguments arguments) {
        long startNanos = System.nanoTime();
        RespCommandContext call = pushContext();
        RespClientState client = caller.client();
        String enclosingCommand = client.lastCommand();
        int errorsBefore = reply.errorCount();
        int operationsBefore = access.transaction().operationCount();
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
            // EXEC is rolled back before it is retried. A script may retry only this command, if it has written
            // nothing.
            if (e instanceof ShardBusyException
                    && (!isCapturing || access.transaction().operationCount() == operationsBefore)) {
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
            reply.error(e);
        } catch (RuntimeException e) {
            LOG.error("connection {}: a command failed", client.id(), e);
            reply.rewind();
            reply.error(ErrorCode.INTERNAL);
        } finally {
            popContext(call, client, enclosingCommand);
        }
        int resourceIndex = call.countTimed(command, reply.errorCount() != errorsBefore);
        loop.slowTimer().recordNestedCommand(command, resourceIndex, System.nanoTime() - startNanos);
        reply.restoreErrorCount(errorsBefore);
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

    /** Whether a command can change something that a rollback does not restore, such as its connection. */
    private static boolean hasExternalEffect(RespCommandEntry command) {
        CommandSpec spec = command.spec();
        return !spec.keys().hasKeys()
                && !spec.has(RedisCommandFlag.READONLY)
                && !command.writes()
                && !command.publishes()
                && (!COMMANDS_WITHOUT_SHARDS.contains(spec.redisName())
                        || spec.redisName().equals("UNWATCH"));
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
            access.admitTransactionWrite();
            if (isCapturing
                    && !access.transaction().hasWritten()
                    && command.spec().has(RedisCommandFlag.DENYOOM)) {
                // As in Redis, the first write of a script needs free memory. Otherwise one that adds nothing, such as
                // an overwrite, would let all later writes exceed the maximum.
                access.admitEntry(/* bytes= */ 1, /* sparedKey= */ 0, /* sparedLength= */ 0);
            }
        }
        // This begin and commit nest inside the caller's transaction.
        access.begin(shardMaskOf(command.spec(), call.arguments()));
        try {
            if (hasExternalEffect(command)) {
                access.transaction().markExternalEffect();
            }
            call.execute(command);
        } finally {
            access.commit();
        }
    }
}
