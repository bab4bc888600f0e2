package io.synap.server.transport.resp;

import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.protocol.resp.RespParser;
import io.synap.server.core.durability.ReplicaAckBarrier;
import io.synap.server.core.durability.WalSyncBarrier;
import io.synap.server.core.logging.RequestLoggingContext;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.socket.ReplyFlushQueue;
import io.synap.server.core.tracing.RequestSpan;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.transport.resp.codec.ReplySizeLimit;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.limit.ConnectionBufferAccounting;
import io.synap.server.transport.resp.limit.RespSettings;
import io.synap.server.transport.resp.stats.RespBatchSpan;
import io.synap.server.transport.resp.stats.RespCommandCounters;
import io.synap.server.transport.resp.stats.RespCommandMetrics;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads, executes and answers the requests of all connections of one event loop. Confined to that event loop.
 *
 * <p>The requests of one read of a socket are a batch: they share one time, one check of the log and one flush.
 */
public final class RespEventLoop {
    /** After this amount of output a batch ends and the output is sent. */
    private static final int SLICE_BYTES = 128 * 1024;

    private final RespSharedState shared;
    private final RespSettings settings;
    private final EventExecutor eventLoop;
    private final ShardAccessor access;
    private final RespClientScope scope;
    private final WalSyncBarrier gate;
    private final ReplicaAckBarrier replicas;
    private final RespCommandMetrics metrics;
    private final RespCommandCounters counts = new RespCommandCounters();
    private final RespReplyEncoder reply;
    private final FastPath fastPath;
    private final RespCommandDispatcher dispatcher;
    private final ConnectionTimeoutSweeper connections;
    private final ReplyFlushQueue<RespConnection> flushes;
    private final RespParserPool parsers;
    private final SlowCommandTimer slow;
    private final ClientPauseGate pauses;
    private final RequestTracer tracing;
    /** Null on an event loop of another transport, which has no connections. */
    private final @Nullable RespLeaderForwarder tunnels;

    private final RespCommandContext call;
    private final AtomicCommandExecutor atomic;
    private final RespCommandTable commands = new RespCommandTable();
    private RespPushBuffer.@Nullable Factory pushBuffers;

    private long commandCount;
    /** The log position of the last write that belongs to a connection's client. */
    private long noted;
    /** The log position on which the replies of the last batch depend; 0 for none. */
    private long batchAwaited;

    private boolean executing;

    RespEventLoop(
            RespSharedState shared,
            EventExecutor eventLoop,
            ShardAccessor access,
            ByteBufAllocator allocator,
            RespCommandMetrics metrics,
            @Nullable RespLeaderForwarder tunnels) {
        this.shared = shared;
        this.settings = shared.settings();
        this.eventLoop = eventLoop;
        this.metrics = metrics;
        this.tunnels = tunnels;
        this.access = access;
        this.scope = new RespClientScope(access);
        this.gate = new WalSyncBarrier(shared.node(), eventLoop);
        this.replicas = new ReplicaAckBarrier(shared.node(), eventLoop);
        this.tracing = metrics.tracing();
        this.pauses = new ClientPauseGate(shared, access, eventLoop);
        this.reply = new RespReplyEncoder(allocator, new ReplySizeLimit(access, tunnels != null));
        reply.limit(settings.outputBytesMax());
        reply.countErrorsIn(counts, metrics);
        this.fastPath = new FastPath(access, shared.control(), commands, reply, metrics, counts, settings);
        this.parsers = new RespParserPool(settings.limits());
        this.slow = new SlowCommandTimer(shared, settings.limits(), counts);
        this.call = new RespCommandContext(this, reply);
        this.atomic = new AtomicCommandExecutor(this, reply);
        reply.onError(atomic::noteError);
        this.dispatcher = new RespCommandDispatcher(this, commands, call);
        shared.handlers().register(this);
        commands.requireComplete();
        this.connections = new ConnectionTimeoutSweeper(this);
        this.flushes = new ReplyFlushQueue<>(eventLoop, RespConnection::flushAfterRead);
    }

    void queueFlush(RespConnection connection) {
        flushes.add(connection, slow.lastLook());
    }

    /** Closes all connections. */
    void stop() {
        pauses.stop();
        connections.stop();
    }

    /** Whether nothing may be executed any more, not even commands that are partly executed. */
    boolean isStopped() {
        return connections.isStopped();
    }

    public RespSharedState shared() {
        return shared;
    }

    public RespSettings settings() {
        return settings;
    }

    public EventExecutor eventLoop() {
        return eventLoop;
    }

    public ShardAccessor access() {
        return access;
    }

    public RespClientScope scope() {
        return scope;
    }

    public AtomicCommandExecutor atomic() {
        return atomic;
    }

    public RespCommandContext call() {
        return call;
    }

    public RespCommandTable commands() {
        return commands;
    }

    RespPushBuffer.Factory pushBuffers() {
        return Objects.requireNonNull(pushBuffers);
    }

    /** Must be called while the handlers are registered. */
    public void pushBuffers(RespPushBuffer.Factory factory) {
        pushBuffers = factory;
    }

    public RespCommandMetrics metrics() {
        return metrics;
    }

    RespCommandCounters counts() {
        return counts;
    }

    public SlowCommandTimer slow() {
        return slow;
    }

    /** Forwards connections to the leader of the cluster. */
    RespLeaderForwarder tunnels() {
        return Objects.requireNonNull(tunnels);
    }

    public ClientPauseGate pauses() {
        return pauses;
    }

    public DataNode node() {
        return shared.node();
    }

    /** Whether a batch is being executed; other replies must wait for its end. */
    boolean isExecuting() {
        return executing;
    }

    public void executing(boolean commands) {
        executing = commands;
    }

    /** The time of the current or last batch. */
    long now() {
        return access.now();
    }

    /** The number of commands executed here since the start. Another thread may see an earlier value. */
    long commandCount() {
        return commandCount;
    }

    /** A separate reply, to collect results whose number is not known yet. */
    public RespReplyEncoder newReply(boolean resp3) {
        return reply.sibling(resp3);
    }

    void opened(RespConnection connection) {
        connections.add(connection);
        shared.clients().add(connection);
        metrics.connectionOpened();
    }

    void closed(RespConnection connection) {
        pauses.forget(connection);
        shared.monitors().end(connection);
        connection.client().release();
        if (connections.remove(connection)) {
            shared.clients().remove(connection);
            metrics.connectionClosed();
        }
    }

    /** The client is someone else from now on, with other rights. */
    public void identified(RespConnection connection, ClientIdentity identity) {
        RespClientState client = connection.client();
        shared.monitors().end(connection);
        client.who().identity(identity, client.isSubscriber());
        if (scope.isOpen()) {
            scope.refresh(client);
        }
        fastPath.beginBatch(connection.client());
    }

    /** Runs an action on this event loop once the log position is synced. */
    public void onceSynced(long position, Runnable action) {
        gate.await(position, action);
    }

    /** Waits for copies of writes. */
    public ReplicaAckBarrier replicas() {
        return replicas;
    }

    /** The log position of the last write of a connection whose commands are being executed; 0 if it has written nothing. */
    public long lastWrite(RespConnection connection) {
        noteWrites(connection);
        return connection.client().lastWrite();
    }

    private void noteWrites(RespConnection connection) {
        long last = access.lastWrite();
        if (last != noted) {
            noted = last;
            connection.client().wrote(last);
        }
    }

    /**
     * Executes the requests in a range of native memory as one batch, and passes the replies to the connection.
     *
     * @return the address of the first byte that is not executed
     */
    long execute(RespConnection connection, long start, long end) {
        long began = System.nanoTime();
        RequestSpan span = tracing.begin(null, began);
        if (span == null) {
            return execute(connection, start, end, began, null);
        }
        try (var _ = RequestLoggingContext.of(new RespBatchSpan(span))) {
            return execute(connection, start, end, began, span);
        }
    }

    /** @param span null if the batch is not traced; it is only sent if the batch has executed or refused something */
    private long execute(RespConnection connection, long start, long end, long began, @Nullable RequestSpan span) {
        long before = commandCount;
        noted = access.lastWrite();
        access.tick();
        pauses.refresh();
        slow.begin(began, end);
        reply.begin(connection.client().isResp3(), settings.outputBytesMax());
        fastPath.beginBatch(connection.client());
        RespBlockReasons stops = connection.stops();
        int sliceBytes = shared.buffers().isNearlyFull() ? ConnectionBufferAccounting.SPARED_BYTES : SLICE_BYTES;
        long at = start;
        executing = true;
        try (var _ = scope.enter(connection.client())) {
            connection.appendMessages(reply);
            while (at < end && !stops.any()) {
                long next = step(connection, at, end);
                if (next == 0) {
                    break;
                }
                at = next;
                connection.appendMessages(reply);
                if (reply.bytes() >= sliceBytes) {
                    slow.endRun(connection, System.nanoTime());
                    endBatch(connection);
                    connection.flush();
                    stops.throttle();
                    if (connection.isBlocked()) {
                        break;
                    }
                }
                if (at < end && slow.lastLook() - began > EventLoopTimeSlices.SLICE_NANOS) {
                    stops.awaitTurn();
                }
            }
            String fast = fastPath.takeLast();
            if (fast != null) {
                connection.client().executing(fast);
            }
            if (connection.isClosing()) {
                at = end;
            }
            endBatch(connection);
        } catch (Throwable fault) {
            reply.discard();
            throw fault;
        } finally {
            executing = false;
        }
        connection.afterBatch();
        long ended = System.nanoTime();
        slow.endRun(connection, ended);
        int commands = (int) (commandCount - before);
        if (span != null && at > start && !connection.client().carriesHeartbeats()) {
            endSpan(span, connection, commands);
        }
        metrics.batch(commands, ended - began, span);
        return at;
    }

    /** Ends the span of a batch that was executed. */
    private void endSpan(RequestSpan span, RespConnection connection, int commands) {
        if (commands == 1) {
            String command = connection.client().lastCommand();
            span.command(command.equals(RespClientState.NO_COMMAND) ? "" : command);
        } else if (commands > 1) {
            span.batch(commands);
        }
        if (batchAwaited > node().synced()) {
            span.awaitsSync();
            gate.await(batchAwaited, span::synced);
        }
        span.end();
    }

    private void endBatch(RespConnection connection) {
        noteWrites(connection);
        access.endBatch();
        long awaited = dispatcher.takeAwaited();
        batchAwaited = awaited;
        connection.deliver(reply, awaited);
        connection.input().awaits(awaited);
    }

    /**
     * Lets an attempt answer a suspended command, and ends the suspension if it does.
     *
     * @param awaited the log position that must be synced before the answer is sent; 0 for none
     */
    boolean answer(RespConnection connection, long awaited, BlockingCommand.Attempt attempt) {
        noted = access.lastWrite();
        access.tick();
        reply.begin(connection.client().isResp3(), settings.outputBytesMax());
        executing = true;
        try (var _ = scope.enter(connection.client())) {
            reply.mark();
            boolean answered;
            try {
                reply.beginCommand();
                answered = attempt.answer(reply, false);
            } catch (ShardBusyException busy) {
                throw busy;
            } catch (SynapException error) {
                reply.rewind();
                reply.error(error);
                answered = true;
            } finally {
                reply.unbound();
            }
            noteWrites(connection);
            access.endBatch();
            long position = Math.max(awaited, access.takeAwaited());
            if (!answered) {
                reply.discard();
                return false;
            }
            connection.client().active(now());
            connection.stops().endSuspension();
            dispatcher.endReply(connection);
            connection.deliver(reply, position);
        } catch (Throwable fault) {
            reply.discard();
            throw fault;
        } finally {
            executing = false;
        }
        connection.afterBatch();
        return true;
    }

    /** Executes the next slice of a postponed command whose client has disconnected. */
    void continueWithoutClient(RespConnection connection, long start, long end) {
        RespParser started = connection.input().parser();
        if (started == null || started.parse(start, end) == 0) {
            throw new IllegalStateException("the request of a postponed command is missing");
        }
        access.tick();
        slow.begin(System.nanoTime(), end);
        try (var _ = scope.enter(connection.client())) {
            if (!dispatch(connection, started.arguments())) {
                started.hold();
            }
        }
        reply.discard();
        access.endBatch();
        var _ = dispatcher.takeAwaited();
    }

    /** Executes one request and returns the address after it; 0 if it is incomplete or must wait. */
    private long step(RespConnection connection, long at, long end) {
        RespParser parser = connection.input().parser();
        if (parser == null) {
            if (connection.client().isPlain()
                    && pauses.isOpen()
                    && slow.allowsRuns()
                    && connection.route().allowsFastPath()) {
                long next = fast(connection, at, end);
                if (next != FastPath.NOT_FAST) {
                    return next == FastPath.LOG_FULL ? 0 : next;
                }
            }
            parser = parsers.common();
        }
        long next = parse(parser, connection, at, end);
        if (next == 0) {
            parsers.keep(parser, connection);
            return 0;
        }
        slow.next(parser, at, next);
        if (!connection.isClosing() && parser.arguments().count() > 0 && !route(connection, parser, at, next, end)) {
            parser.hold();
            parsers.keep(parser, connection);
            return 0;
        }
        parsers.takeBack(connection);
        return next;
    }

    private long fast(RespConnection connection, long at, long end) {
        try {
            fastPath.lookAhead(at, end);
            long next = fastPath.execute(at, end);
            if (next > 0) {
                commandCount++;
                slow.fast(connection, at);
            } else if (next == FastPath.LOG_FULL) {
                connection.stops().awaitLog();
            }
            return next;
        } catch (SynapException refused) {
            // Nothing was changed or written: the general path replies with the error.
            return FastPath.NOT_FAST;
        }
    }

    private long parse(RespParser parser, RespConnection connection, long at, long end) {
        try {
            return parser.parse(at, end);
        } catch (SynapException malformed) {
            parser.reset();
            dispatcher.refuseMalformed(connection, malformed);
            return end;
        }
    }

    /** Returns false if the request must wait. */
    private boolean route(RespConnection connection, RespParser request, long at, long next, long end) {
        return switch (connection.route().decide(request, at, next, end)) {
            case DISPATCH -> dispatch(connection, request.arguments());
            case FORWARDED -> true;
            case WAIT -> false;
        };
    }

    private boolean dispatch(RespConnection connection, RespArguments arguments) {
        boolean done = dispatcher.execute(connection, arguments);
        commandCount += done && !connection.client().carriesHeartbeats() ? 1 : 0;
        return done;
    }
}
