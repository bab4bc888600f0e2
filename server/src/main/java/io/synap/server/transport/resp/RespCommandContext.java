package io.synap.server.transport.resp;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.ValueType;
import io.synap.protocol.resp.RespArguments;
import io.synap.protocol.resp.RespText;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.commandstats.ResourceStatusLabel;
import io.synap.server.core.dispatch.NotFoundMessages;
import io.synap.server.core.node.BlockedClientRegistry;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.transport.resp.codec.ReplyPart;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.codec.StreamedReplyElements;
import io.synap.server.transport.resp.stats.RespCommandMetrics;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The command that is being executed, with its arguments, connection and reply. Confined to one event loop, which
 * reuses it; a handler must not keep it or its arguments after it returns.
 *
 * <p>Arguments are ranges of native memory, and index 0 is the command name. A long command runs in time slices: it is
 * "postponed", its handler returns so that other clients can run, and it is later called again with its
 * {@link #progress}. A room is a stream.
 */
public final class RespCommandContext {
    /**
     * The number of leading arguments whose {@link Argument} object is reused between commands. Key names are among
     * them.
     */
    private static final int REUSED_ARGUMENTS = 16;

    private final Argument[] reusedArguments = new Argument[REUSED_ARGUMENTS];
    private final RespEventLoop loop;
    private final RespReplyEncoder reply;
    private final ShardAccessor access;
    private RespArguments arguments = new RespArguments();
    private @Nullable RespCaller caller;
    private String name = "";
    private boolean atomic;

    /** Whether the command receives queue or stream messages inside a transaction or script. */
    private boolean receivesMessages;

    private boolean isPlainRead;

    /**
     * Whether the handler must be called again. Cleared by {@link #begin}, and overwritten by {@link #ensureLogSpaceOrPostpone} and
     * {@link #postponeIfSliceOver}.
     */
    private boolean postponed;

    private @Nullable SlicedCommandProgress progress;
    private BlockedClientRegistry.@Nullable Waiter waiter;
    private boolean keyMissed;
    private int metricNameIndex;
    private ResourceAccessFilter accessFilter = ResourceAccessFilter.ALL;

    RespCommandContext(RespEventLoop loop, RespReplyEncoder reply) {
        this.loop = loop;
        this.reply = reply;
        this.access = loop.access();
        Arrays.setAll(reusedArguments, Argument::new);
    }

    /** A view of one argument of the current command. */
    private final class Argument implements NativeRange {
        private final int index;

        Argument(int index) {
            this.index = index;
        }

        @Override
        public long address() {
            return RespCommandContext.this.address(index);
        }

        @Override
        public int length() {
            return RespCommandContext.this.length(index);
        }
    }

    /** Resets this context for a command, or for the next time slice of one. */
    void begin(RespCaller commandCaller, RespArguments commandArguments, RespCommandEntry command) {
        accessFilter = ResourceAccessFilter.of(
                command.spec(), commandCaller.client().identity().permissions());
        String commandName = command.lowerName();
        caller = commandCaller;
        arguments = commandArguments;
        arguments.resetCopiedBytes();
        name = commandName;
        postponed = false;
        atomic = access().isInTransaction();
        receivesMessages = atomic && command.spec().isBlockingConsume();
        isPlainRead = command.spec().isPlainRead();
        waiter = null;
        progress = atomic ? null : commandCaller.progress();
        keyMissed = false;
        metricNameIndex = 0;
        commandCaller.client().setLastCommand(commandName);
        loop.scope().refresh(commandCaller.client());
    }

    /** Reports an error reply of this command to the enclosing transaction. */
    void recordError(SynapException error, boolean isInScript) {
        access.transaction().noteError(error, receivesMessages, isInScript);
    }

    /** Creates a context for the commands that run inside a transaction or script. */
    RespCommandContext newNestedContext() {
        return new RespCommandContext(loop, reply);
    }

    /** Executes the command that was passed to {@link #begin}, with client tracking and MONITOR output. */
    void execute(RespCommandEntry command) {
        ClientTrackingState tracking = caller().client().tracking();
        // The first slice tracks all keys, and their invalidations wait for the reply.
        if (tracking != null && progress == null) {
            tracking.beforeCommand(this, command);
        }
        RespMonitorRegistry monitors = loop.shared().monitors();
        boolean isMonitored = !monitors.isEmpty();
        boolean isShownAfterwards = isMonitored && RespMonitorRegistry.showsAfterExecution(command);
        if (isMonitored && !isShownAfterwards && progress == null) {
            monitors.publish(caller(), command, arguments());
        }
        reply.beginCommand();
        try {
            handle(command);
        } catch (ShardBusyException e) {
            // The command is executed again.
            isShownAfterwards = false;
            throw e;
        } finally {
            reply.disableLimit();
            if (isShownAfterwards && !postponed) {
                monitors.publish(caller(), command, arguments());
            }
        }
    }

    public RespEventLoop loop() {
        return loop;
    }

    public RespReplyEncoder reply() {
        return reply;
    }

    /** Whether the command only reads. */
    public boolean isPlainRead() {
        return isPlainRead;
    }

    public ShardAccessor access() {
        return access;
    }

    public RespCaller caller() {
        return Objects.requireNonNull(caller);
    }

    /** Whether the command is a part of a transaction or script. Then it must not wait or continue later. */
    public boolean isAtomic() {
        return atomic;
    }

    /** Returns whether undeclared keys must be in the same slot as the keys among the arguments. */
    public boolean needsOneSlot() {
        return caller().client().isClusterAware() || !access().groups().servesAll();
    }

    public boolean hasConnection() {
        return caller instanceof RespConnection;
    }

    /** @throws SynapException NOT_SUPPORTED if the client uses another transport */
    public RespConnection connection() {
        if (caller instanceof RespConnection connection) {
            return connection;
        }
        throw new SynapException(ErrorCode.NOT_SUPPORTED, "'" + name + "' needs a connection of the Redis protocol");
    }

    public RespArguments arguments() {
        return arguments;
    }

    /** The command's name in error messages; a subcommand follows a bar, as in {@code client|list}. */
    public String name() {
        return name;
    }

    /** Sets the full name of a subcommand. */
    void setSubcommandName(String fullName) {
        name = fullName;
        caller().client().setLastCommand(fullName);
    }

    public int count() {
        return arguments.count();
    }

    public long address(int index) {
        return arguments.address(index);
    }

    public int length(int index) {
        return arguments.length(index);
    }

    /** Returns an argument as a native memory range, which is valid until the next command. */
    public NativeRange argument(int index) {
        return index < REUSED_ARGUMENTS ? reusedArguments[index] : new Argument(index);
    }

    /** An argument that is the name of a key, queue or room. */
    public NativeRange checkedName(int index) {
        // Checks the name's length and the client's permission.
        var _ = checkedKeyAddress(index);
        return argument(index);
    }

    /** Returns whether an argument equals this word, ignoring case. */
    public boolean is(int index, String upperCaseWord) {
        return arguments.is(index, upperCaseWord);
    }

    public boolean beginsWithDigit(int index) {
        int first = length(index) == 0 ? 0 : RawMemory.getByte(address(index));
        return first >= '0' && first <= '9';
    }

    /** Returns an argument decoded as ISO-8859-1, with one character for each byte. */
    public String text(int index) {
        return arguments.latin1(index);
    }

    /** Returns an argument decoded as UTF-8, for values that the other transports treat as text. */
    public String utf8(int index) {
        return new String(arguments.bytes(index), StandardCharsets.UTF_8);
    }

    /** Sets the index of the argument whose value is the resource name in the command's metrics. */
    public void setMetricNameIndex(int index) {
        metricNameIndex = index;
    }

    /** Returns the filter for the resource names that the client may use in this command. */
    public ResourceAccessFilter accessFilter() {
        return accessFilter;
    }

    /**
     * Checks a permission on a name in addition to those that the command needs in general.
     *
     * @throws SynapException NO_PERMISSION
     */
    public void requirePermission(PermissionDomain domain, Permission permission, int index) {
        accessFilter.permissions().require(domain, permission, argument(index));
    }

    /** @throws SynapException NO_PERMISSION if the client may not publish to the channel or room in argument 1 */
    public void requirePublish(boolean toRoom) {
        if (toRoom) {
            requirePermission(PermissionDomain.STREAM, Permission.WRITE, 1);
        }
        accessFilter.require(argument(1));
    }

    /**
     * The address of the name of a key, queue or room.
     *
     * @throws SynapException KEY_TOO_LARGE if it is too long, NO_PERMISSION if the client may not use it in this command
     */
    public long checkedKeyAddress(int index) {
        if (!accessFilter.allowsAllNames()) {
            accessFilter.require(argument(index));
        }
        if (arguments.length(index) > EncodedOperation.KEY_BYTES_MAX) {
            throw new SynapException(ErrorCode.KEY_TOO_LARGE);
        }
        return arguments.address(index);
    }

    /**
     * Returns the shards of the keys from argument {@code first} to {@code last}, inclusive, as a mask in which bit i
     * is shard i. Checks each key as {@link #checkedKeyAddress} does.
     */
    public long shardMaskOf(int first, int last) {
        long shards = 0;
        for (int i = first; i <= last; i++) {
            shards |= 1L << HashSlots.shardOf(checkedKeyAddress(i), length(i));
        }
        return shards;
    }

    /** @throws SynapException NO_PERMISSION if the client may not read this key, which need not be an argument */
    public void requireReadable(NativeRange key) {
        accessFilter.permissions().require(PermissionDomain.KV, Permission.READ, key);
    }

    /** @throws SynapException NOT_INTEGER */
    public long integer(int index) {
        long address = arguments.address(index);
        int length = arguments.length(index);
        if (!RespText.isLong(address, length)) {
            throw new SynapException(ErrorCode.NOT_INTEGER);
        }
        return RespText.toLong(address, length);
    }

    /** Parses an argument as a 64-bit integer, and returns the default value if it is not one. */
    public long integerOr(int index, long defaultValue) {
        long address = arguments.address(index);
        int length = arguments.length(index);
        return RespText.isLong(address, length) ? RespText.toLong(address, length) : defaultValue;
    }

    /** A 32-bit integer. Throws an error if the argument is not one. */
    public int int32(int index) {
        long value = integer(index);
        if (value != (int) value) {
            throw error("value is out of range, value must between -2147483648 and 2147483647");
        }
        return (int) value;
    }

    /** A timeout in milliseconds; 0 means none. Throws an error if the argument is not one. */
    public long timeoutMillis(int index) {
        long timeout = integerOr(index, Long.MIN_VALUE);
        if (timeout == Long.MIN_VALUE) {
            throw error("timeout is not an integer or out of range");
        }
        if (timeout < 0) {
            throw error("timeout is negative");
        }
        return Math.min(timeout, Long.MAX_VALUE - access().now());
    }

    /** Whether two arguments have the same bytes. */
    public boolean argumentsEqual(int left, int right) {
        return length(left) == length(right) && RawMemory.contentEquals(address(left), address(right), length(left));
    }

    /** Returns the state that a command keeps between time slices, and creates it on first use. */
    public SlicedCommandProgress getOrCreateProgress() {
        SlicedCommandProgress current = progress;
        if (current == null) {
            current = new SlicedCommandProgress();
            progress = current;
        }
        return current;
    }

    public boolean hasProgress() {
        return progress != null;
    }

    /** Returns and clears the progress; null if the command is not executed in slices. */
    @Nullable
    SlicedCommandProgress takeProgress() {
        SlicedCommandProgress taken = progress;
        progress = null;
        return taken;
    }

    /**
     * Returns whether the write-ahead log has this much free space. If not, the command is postponed: the handler must
     * return, and is called again when there is space.
     */
    public boolean ensureLogSpaceOrPostpone(long bytes) {
        // A blocked command has already checked the log space before this attempt.
        postponed = waiter == null && !access().hasLogSpace(bytes);
        if (postponed) {
            caller().postponeUntilLogSpace();
        }
        return !postponed;
    }

    /**
     * Counts steps of about a microsecond each, and returns whether the time slice is used up. If so, the handler must
     * return; it is called again later and continues from its {@link #progress}.
     */
    public boolean postponeIfSliceOver(int steps) {
        postponed = !atomic && getOrCreateProgress().isSliceOver(steps);
        if (postponed) {
            caller().postponeToNextSlice();
        }
        return postponed;
    }

    /**
     * Executes a resumable command step by step, and closes it at the end. Other clients are served between slices,
     * unless the command is atomic.
     */
    public void runResumable(ResumableCommand resumableCommand) {
        boolean continuesLater = false;
        try {
            while (!continuesLater && !resumableCommand.step(this)) {
                // For the time slice, four items count as about one microsecond of work.
                continuesLater = postponed || (!atomic && postponeIfSliceOver(ResumableCommand.ITEMS_PER_STEP / 4));
            }
        } finally {
            if (continuesLater) {
                getOrCreateProgress().saveCommand(resumableCommand);
            } else {
                resumableCommand.close();
            }
        }
    }

    /** Calls the handler of a command, and applies its audit rules. */
    void handle(RespCommandEntry command) {
        if (command.isAudited()) {
            RespCommandAuditor.handle(this, command);
        } else {
            invokeHandler(command);
        }
    }

    /** Calls the handler of a command, or continues the steps that it has passed to {@link #runResumable}. */
    void invokeHandler(RespCommandEntry command) {
        ResumableCommand started = progress == null ? null : progress.takeCommand();
        try {
            if (started == null) {
                command.handler().execute(this);
            } else {
                runResumable(started);
            }
        } catch (SynapException e) {
            throw isAboutFirstArgument(e.code()) ? NotFoundMessages.error(e.code(), text(1)) : e;
        }
    }

    /** Whether the first argument names a missing queue or room. Redis has no such errors, so none of its texts changes. */
    private boolean isAboutFirstArgument(ErrorCode code) {
        return count() > 1
                && ((code == ErrorCode.QUEUE_NOT_FOUND && name.startsWith("q"))
                        || (code == ErrorCode.ROOM_NOT_FOUND && name.startsWith("s")));
    }

    /**
     * Ends the reply with streamed elements, and takes over closing them. On a RESP connection they are written as fast
     * as the client reads.
     */
    public void streamReplyElements(StreamedReplyElements elements) {
        if (hasConnection() && !loop.atomicExecutor().isCapturing()) {
            RespReplyEncoder chunk = loop.newReply(reply.isResp3());
            chunk.disableLimit();
            reply.append(new ReplyPart.Streamed(elements, chunk));
        } else if (!atomic) {
            InProcessRespCall.writeAllWithinLimit(elements, reply);
        } else {
            elements.writeAll(reply);
        }
    }

    /**
     * Checks that the complete reply can be delivered. Call this before the write that deletes the returned data.
     *
     * @throws SynapException if the transport cannot deliver the reply
     */
    public void reserveReply() {
        if (caller instanceof InProcessRespCall inProcessCall
                && !loop.atomicExecutor().isCapturing()) {
            inProcessCall.reserveReplyMemory(reply);
        }
    }

    /**
     * Blocks until one of the keys in the arguments {@code firstKey} to {@code lastKey} holds this type, and then calls
     * the handler again. The reply is a null array at the timeout, and at once if the command cannot wait.
     *
     * @param timeoutMillis 0 for none
     */
    public void blockOnKeys(ValueType type, int firstKey, int lastKey, long timeoutMillis) {
        if (!hasConnection() || atomic) {
            reply.nullArray();
        } else if (waiter == null) {
            BlockedPop.await(this, type, firstKey, lastKey, timeoutMillis);
        }
    }

    /**
     * Returns the command's entry in the queue of {@linkplain #blockOnKeys blocked} clients; null on the first call of its
     * handler.
     */
    public BlockedClientRegistry.@Nullable Waiter waiter() {
        return waiter;
    }

    void setWaiter(BlockedClientRegistry.@Nullable Waiter newWaiter) {
        waiter = newWaiter;
    }

    /** Whether the command has to be called again. */
    public boolean isPostponed() {
        return postponed;
    }

    /** Counts the command as a read of a key that does not exist. */
    public void recordMiss() {
        keyMissed = true;
    }

    /** Counts a command that has ended, and that gets a share of its batch's time. */
    void countInBatch(RespCommandEntry command, boolean failed) {
        countCallAndSetResourceName(command, failed);
        if (failed) {
            loop.metrics().recordFailure(command.index());
        } else if (keyMissed) {
            loop.metrics().recordMiss(command.index());
        } else {
            loop.metrics().recordSuccess(command.index());
        }
    }

    /** Counts a command that is timed individually. Returns the result of {@link RespCommandMetrics#countTimed}. */
    int countTimed(RespCommandEntry command, boolean failed) {
        countCallAndSetResourceName(command, failed);
        if (failed && hasConnection()) {
            loop.metrics().recordErrorReply();
        }
        ResourceStatusLabel success = keyMissed ? ResourceStatusLabel.EMPTY : ResourceStatusLabel.SUCCESS;
        return loop.metrics().countTimed(command.index(), failed ? ResourceStatusLabel.ERROR : success);
    }

    private void countCallAndSetResourceName(RespCommandEntry command, boolean failed) {
        if (failed) {
            loop.counters().recordFailure(command.index(), reply.lastErrorCode());
        } else {
            loop.counters().calls[command.index()]++;
        }
        int nameIndex = Math.max(command.spec().metricResourceArgumentIndex(), metricNameIndex);
        if (nameIndex > 0 && nameIndex < arguments.count()) {
            loop.metrics().setResourceName(arguments.address(nameIndex), arguments.length(nameIndex));
        }
    }

    /** Replies with the error if an operation was rejected, and returns whether it was. */
    public boolean replyIfRejected(OperationOutcome outcome) {
        ErrorCode error = outcome.rejection();
        if (error == null) {
            return false;
        }
        if (error.retryIsSafe() && !atomic && access.effects().mayHaveChanged()) {
            // An earlier step has written, so the exit of the request must choose the code.
            throw new SynapException(error);
        }
        if (isAboutFirstArgument(error)) {
            reply.error(NotFoundMessages.error(error, text(1)));
        } else {
            reply.error(error);
        }
        return true;
    }

    public static SynapException error(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }

    public static SynapException syntaxError() {
        return new SynapException(ErrorCode.SYNTAX);
    }

    /**
     * Refuses a command whose reply looks like a message to a subscriber.
     *
     * @throws SynapException if the client has subscriptions and uses RESP2
     */
    void requireNotSubscribed() {
        if (caller().client().isSubscriberMode()) {
            throw error("Can't execute '" + name
                    + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
        }
    }

    /** The error for a wrong number of arguments. */
    public SynapException arityError() {
        return arityError(name);
    }

    static SynapException arityError(String name) {
        return new SynapException(ErrorCode.WRONG_ARITY, "wrong number of arguments for '" + name + "' command");
    }

    /** The error for a deadline that is out of range. */
    public SynapException invalidExpireError() {
        return new SynapException(ErrorCode.INVALID_EXPIRE, "invalid expire time in '" + name + "' command");
    }
}
