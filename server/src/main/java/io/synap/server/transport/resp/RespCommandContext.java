package io.synap.server.transport.resp;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.ValueType;
import io.synap.protocol.resp.RespArguments;
import io.synap.protocol.resp.RespText;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.node.BlockedClientRegistry;
import io.synap.server.core.node.ShardAccessor;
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
 */
public final class RespCommandContext {
    /** Arguments whose {@link Argument} is reused from call to call; names are among the first ones. */
    private static final int REUSED_ARGUMENTS = 16;

    private final Argument[] reused = new Argument[REUSED_ARGUMENTS];
    private final RespEventLoop loop;
    private final RespReplyEncoder reply;
    private final ShardAccessor access;
    private RespArguments arguments = new RespArguments();
    private @Nullable RespCaller caller;
    private String name = "";
    private boolean atomic;
    private boolean receives;
    private boolean postponed;
    private @Nullable SlicedCommandProgress progress;
    private BlockedClientRegistry.@Nullable Waiter waiter;
    private boolean missed;
    private int named;
    private ResourceAccessFilter allowed = ResourceAccessFilter.ALL;

    RespCommandContext(RespEventLoop loop, RespReplyEncoder reply) {
        this.loop = loop;
        this.reply = reply;
        this.access = loop.access();
        Arrays.setAll(reused, Argument::new);
    }

    /** The argument that the current call has at an index. */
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

    void begin(RespCaller from, RespArguments commandArguments, RespCommandEntry command) {
        allowed =
                ResourceAccessFilter.of(command.spec(), from.client().identity().rights());
        String commandName = command.lowerName();
        caller = from;
        arguments = commandArguments;
        arguments.resetCopies();
        name = commandName;
        postponed = false;
        atomic = access().isInTransaction();
        receives = atomic && command.spec().receives();
        waiter = null;
        progress = atomic ? null : from.progress();
        missed = false;
        named = 0;
        from.client().executing(commandName);
        loop.scope().refresh(from.client());
    }

    /** Tells the transaction of an error reply of this command. */
    void noteError(SynapException error) {
        access.transaction().noteError(error, receives);
    }

    /** A call for the commands within this one. */
    RespCommandContext nested() {
        return new RespCommandContext(loop, reply);
    }

    /** Calls the handler of the command that has started. */
    void execute(RespCommandEntry command) {
        ClientTrackingState tracking = caller().client().tracking();
        // The first slice tracks all keys, and their invalidations wait for the reply.
        if (tracking != null && progress == null) {
            tracking.beforeCommand(this, command);
        }
        if (progress == null) {
            loop.shared().monitors().show(caller(), command, arguments());
        }
        reply.beginCommand();
        try {
            handle(command);
        } finally {
            reply.unbound();
        }
    }

    public RespEventLoop loop() {
        return loop;
    }

    public RespReplyEncoder reply() {
        return reply;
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

    /** Whether keys that the arguments do not name must have the slot of those that they name. */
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
    void name(String full) {
        name = full;
        caller().client().executing(full);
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

    /** An argument as a range; valid until the next call. */
    public NativeRange argument(int index) {
        return index < REUSED_ARGUMENTS ? reused[index] : new Argument(index);
    }

    /** An argument that is the name of a key, queue or room. */
    public NativeRange nameAt(int index) {
        var _ = key(index);
        return argument(index);
    }

    /** Whether an argument is this word, in any case. */
    public boolean is(int index, String upper) {
        return arguments.is(index, upper);
    }

    public boolean beginsWithDigit(int index) {
        int first = length(index) == 0 ? 0 : RawMemory.getByte(address(index));
        return first >= '0' && first <= '9';
    }

    /** An argument of ASCII characters; each other byte becomes one character. */
    public String text(int index) {
        return arguments.latin1(index);
    }

    /** An argument that other transports have as text too. */
    public String utf8(int index) {
        return new String(arguments.bytes(index), StandardCharsets.UTF_8);
    }

    /** Sets which argument has the name that the metrics count the command by. */
    public void about(int index) {
        named = index;
    }

    /** The names that the client may use in the command. */
    public ResourceAccessFilter allowed() {
        return allowed;
    }

    /**
     * Checks a permission on a name in addition to those that the command needs in general.
     *
     * @throws SynapException NO_PERMISSION
     */
    public void require(PermissionDomain domain, Permission permission, int index) {
        allowed.rights().require(domain, permission, argument(index));
    }

    /** @throws SynapException NO_PERMISSION if the client may not publish to the channel or room in argument 1 */
    public void requirePublish(boolean toRoom) {
        if (toRoom) {
            require(PermissionDomain.STREAM, Permission.WRITE, 1);
        }
        allowed.require(argument(1));
    }

    /**
     * The address of the name of a key, queue or room.
     *
     * @throws SynapException KEY_TOO_LARGE if it is too long, NO_PERMISSION if the client may not use it in this command
     */
    public long key(int index) {
        if (!allowed.isAll()) {
            allowed.require(argument(index));
        }
        if (arguments.length(index) > EncodedOperation.KEY_BYTES_MAX) {
            throw new SynapException(ErrorCode.KEY_TOO_LARGE);
        }
        return arguments.address(index);
    }

    /** The shards of the names between two arguments, inclusive; bit i is shard i. It checks each name as {@link #key} does. */
    public long shardsOf(int first, int last) {
        long shards = 0;
        for (int i = first; i <= last; i++) {
            shards |= 1L << HashSlots.shardOf(key(i), length(i));
        }
        return shards;
    }

    /** @throws SynapException NO_PERMISSION if the client may not read this key, which need not be an argument */
    public void requireReadable(NativeRange key) {
        allowed.rights().require(PermissionDomain.KV, Permission.READ, key);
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

    /** A 64-bit integer, or the other value if the argument is not one. */
    public long integerOr(int index, long otherwise) {
        long address = arguments.address(index);
        int length = arguments.length(index);
        return RespText.isLong(address, length) ? RespText.toLong(address, length) : otherwise;
    }

    /** A 32-bit integer. Throws an error if the argument is not one. */
    public int smallInteger(int index) {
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
    public boolean same(int left, int right) {
        return length(left) == length(right) && RawMemory.same(address(left), address(right), length(left));
    }

    /** The progress of a command that is executed in slices. */
    public SlicedCommandProgress progress() {
        SlicedCommandProgress known = progress;
        if (known == null) {
            known = new SlicedCommandProgress();
            progress = known;
        }
        return known;
    }

    boolean hasProgress() {
        return progress != null;
    }

    /** Returns the progress and removes it here; null if the command is not executed in slices. */
    @Nullable
    SlicedCommandProgress takeProgress() {
        SlicedCommandProgress taken = progress;
        progress = null;
        return taken;
    }

    /** Whether the log has space for this size. If not, the handler must return, and is called again. */
    public boolean hasLogSpace(long bytes) {
        // A command that has waited checks before each attempt.
        postponed = waiter == null && !access().hasLogSpace(bytes);
        if (postponed) {
            caller().awaitLog();
        }
        return !postponed;
    }

    /**
     * Counts steps of about a microsecond each, and returns whether other connections have their turn. Then the command
     * must return, and is called again to continue with its {@link #progress}.
     */
    public boolean isSliceOver(int steps) {
        postponed = !atomic && progress().isSliceOver(steps);
        if (postponed) {
            caller().awaitTurn();
        }
        return postponed;
    }

    /** Executes the rest of the command in steps, and closes them. Other clients are served in between, unless it is atomic. */
    public void run(ResumableCommand steps) {
        boolean continues = false;
        try {
            while (!continues && !steps.step(this)) {
                continues = postponed || (!atomic && isSliceOver(ResumableCommand.ITEMS / 4));
            }
        } finally {
            if (continues) {
                progress().keep(steps);
            } else {
                steps.close();
            }
        }
    }

    /** Calls the handler of a command, or continues the steps that it has passed to {@link #run}. */
    void handle(RespCommandEntry command) {
        ResumableCommand started = progress == null ? null : progress.takeSteps();
        if (started == null) {
            command.handler().execute(this);
        } else {
            run(started);
        }
    }

    /** Ends the reply with elements, and closes them. A connection gets them as fast as its client reads. */
    public void stream(StreamedReplyElements elements) {
        if (hasConnection() && !loop.atomic().isCapturing()) {
            RespReplyEncoder chunk = loop.newReply(reply.isResp3());
            chunk.unbound();
            reply.append(new ReplyPart.Streamed(elements, chunk));
        } else if (!atomic) {
            InProcessRespCall.writeLimited(elements, reply);
        } else {
            elements.writeAll(reply);
        }
    }

    /**
     * Called when the reply is complete, before the write that removes what it returns.
     *
     * @throws SynapException if the transport cannot deliver it
     */
    public void reserveReply() {
        if (caller instanceof InProcessRespCall local && !loop.atomic().isCapturing()) {
            local.reserve(reply);
        }
    }

    /**
     * Waits until one of the keys between two arguments has this type, and then calls the handler again. The reply is a null array at the
     * timeout, and at once if the command cannot wait.
     *
     * @param timeoutMillis 0 for none
     */
    public void block(ValueType type, int firstKey, int lastKey, long timeoutMillis) {
        if (!hasConnection() || atomic) {
            reply.nullArray();
        } else if (waiter == null) {
            BlockedPop.await(this, type, firstKey, lastKey, timeoutMillis);
        }
    }

    /** The place of the command among those that {@link #block}; null when its handler is called for the first time. */
    public BlockedClientRegistry.@Nullable Waiter waiter() {
        return waiter;
    }

    void waiter(BlockedClientRegistry.@Nullable Waiter place) {
        waiter = place;
    }

    /** Whether the command has to be called again. */
    public boolean isPostponed() {
        return postponed;
    }

    /** Counts the command as a read of a key that does not exist. */
    public void missed() {
        missed = true;
    }

    /** Counts the command in the metrics when it has ended. */
    void count(RespCommandEntry command, boolean failed) {
        loop.counts().calls[command.index()]++;
        loop.counts().failures[command.index()] += failed ? 1 : 0;
        RespCommandMetrics metrics = loop.metrics();
        int about = Math.max(command.spec().namedAt(), named);
        if (about > 0 && about < arguments.count()) {
            metrics.about(arguments.address(about), arguments.length(about));
        }
        if (failed) {
            metrics.failed(command.index());
        } else if (missed) {
            metrics.missed(command.index());
        } else {
            metrics.done(command.index());
        }
    }

    /** Replies with the error if an operation was rejected, and returns whether it was. */
    public boolean rejected(OperationOutcome outcome) {
        ErrorCode error = outcome.rejection();
        if (error == null) {
            return false;
        }
        reply.error(error);
        return true;
    }

    public static SynapException error(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }

    public static SynapException syntax() {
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
    public SynapException arity() {
        return arity(name);
    }

    static SynapException arity(String name) {
        return new SynapException(ErrorCode.WRONG_ARITY, "wrong number of arguments for '" + name + "' command");
    }

    /** The error for a deadline that is out of range. */
    public SynapException invalidExpire() {
        return new SynapException(ErrorCode.INVALID_EXPIRE, "invalid expire time in '" + name + "' command");
    }
}
