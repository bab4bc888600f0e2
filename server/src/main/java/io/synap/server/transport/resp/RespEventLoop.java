package io.synap.server.transport.resp;

import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.protocol.resp.RespParser;
import io.synap.server.core.durability.CommitBarrier;
import io.synap.server.core.durability.ReplicaAckBarrier;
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
 * Parses and executes the RESP requests of all connections of one event loop, and writes their replies. Confined to
 * that event loop. The connections share its reply encoder, command context, command table and {@link ShardAccessor}.
 *
 * <p>The requests of one socket read form a batch, which shares one timestamp, one check of the log and one flush. Each
 * request is first offered to the {@link FastPath}. Otherwise it is parsed, routed by {@link RespClusterRoute}, and
 * executed by {@link RespCommandDispatcher}.
 *
 * <p>A batch ends when the input is used up, a request is incomplete, or the connection becomes blocked. A long
 * pipeline yields to the other connections after a time slice, and large output is flushed in between. The connection
 * buffers the rest of the input and executes it later.
 *
 * <p>The replies are passed to the connection with the log position that they depend on, and are not sent before that
 * position is synced. An unexpected exception discards the replies that were not passed on yet, and the connection then
 * closes.
 */
public final class RespEventLoop {
    /** After this amount of output a batch ends and the output is sent. */
    private static final int OUTPUT_FLUSH_BYTES = 128 * 1024;

    private final RespSharedState shared;
    private final RespSettings settings;
    private final EventExecutor eventLoop;
    private final ShardAccessor access;

    /** Applies the current client's database and permissions to {@link #access} while its commands run. */
    private final RespClientScope scope;

    private final CommitBarrier commitBarrier;
    private final ReplicaAckBarrier replicaAckBarrier;
    private final RespCommandMetrics metrics;
    private final RespCommandCounters counters = new RespCommandCounters();
    private final RespReplyEncoder reply;
    private final FastPath fastPath;
    private final RespCommandDispatcher dispatcher;
    private final ConnectionTimeoutSweeper timeoutSweeper;
    private final ReplyFlushQueue<RespConnection> flushQueue;
    private final RespParserPool parsers;
    private final SlowCommandTimer slowTimer;
    private final ClientPauseGate pauseGate;
    private final RequestTracer tracer;
    /**
     * Forwards connections to the leader. Null on an event loop of another transport, which has no RESP connections.
     */
    private final @Nullable RespLeaderForwarder leaderForwarder;

    private final RespCommandContext call;
    private final AtomicCommandExecutor atomicExecutor;
    private final RespCommandTable commands = new RespCommandTable();
    private RespPushBuffer.@Nullable Factory pushBufferFactory;

    private long commandCount;
    /** The log position of the last write that has been attributed to a client. */
    private long lastRecordedWritePosition;
    /** The log position of the last system record when the latest batch began. */
    private long systemRecordPositionBeforeBatch;
    /** The log position on which the replies of the last batch depend; 0 for none. */
    private long batchAwaitedPosition;

    private boolean executing;

    RespEventLoop(
            RespSharedState shared,
            EventExecutor eventLoop,
            ShardAccessor access,
            ByteBufAllocator allocator,
            RespCommandMetrics metrics,
            @Nullable RespLeaderForwarder leaderForwarder) {
        this.shared = shared;
        this.settings = shared.settings();
        this.eventLoop = eventLoop;
        this.metrics = metrics;
        this.leaderForwarder = leaderForwarder;
        this.access = access;
        this.scope = new RespClientScope(access);
        this.commitBarrier = new CommitBarrier(shared.node(), eventLoop);
        this.replicaAckBarrier = new ReplicaAckBarrier(shared.node(), eventLoop);
        this.tracer = metrics.tracer();
        this.pauseGate = new ClientPauseGate(shared, access, eventLoop);
        this.reply = new RespReplyEncoder(allocator, new ReplySizeLimit(access, leaderForwarder != null));
        reply.setLimit(settings.outputBytesMax());
        reply.countErrorsIn(counters, metrics);
        this.fastPath = new FastPath(access, shared.accessControl(), commands, reply, metrics, counters, settings);
        this.parsers = new RespParserPool(settings.limits());
        this.slowTimer = new SlowCommandTimer(shared, settings.limits(), counters, metrics);
        this.call = new RespCommandContext(this, reply);
        this.atomicExecutor = new AtomicCommandExecutor(this, reply);
        reply.setErrorListener(atomicExecutor::noteError);
        this.dispatcher = new RespCommandDispatcher(this, commands, call);
        shared.handlers().register(this);
        commands.requireComplete();
        this.timeoutSweeper = new ConnectionTimeoutSweeper(this);
        this.flushQueue = new ReplyFlushQueue<>(eventLoop, RespConnection::flushAfterRead);
    }

    void queueFlush(RespConnection connection) {
        flushQueue.add(connection, slowTimer.lastClockReadNanos());
    }

    /** Closes all connections. */
    void stop() {
        pauseGate.stop();
        timeoutSweeper.stop();
    }

    /** Whether nothing may be executed any more, not even commands that are partly executed. */
    boolean isStopped() {
        return timeoutSweeper.isStopped();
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

    public AtomicCommandExecutor atomicExecutor() {
        return atomicExecutor;
    }

    public RespCommandContext commandContext() {
        return call;
    }

    public RespCommandTable commands() {
        return commands;
    }

    RespPushBuffer.Factory pushBufferFactory() {
        return Objects.requireNonNull(pushBufferFactory);
    }

    /** Must be called while the handlers are registered. */
    public void setPushBufferFactory(RespPushBuffer.Factory factory) {
        pushBufferFactory = factory;
    }

    public RespCommandMetrics metrics() {
        return metrics;
    }

    public RespCommandCounters counters() {
        return counters;
    }

    SlowCommandTimer slowTimer() {
        return slowTimer;
    }

    /** Forwards connections to the leader of the cluster. */
    RespLeaderForwarder leaderForwarder() {
        return Objects.requireNonNull(leaderForwarder);
    }

    public ClientPauseGate pauseGate() {
        return pauseGate;
    }

    public DataNode node() {
        return shared.node();
    }

    /** Whether a batch is being executed; other replies must wait for its end. */
    boolean isExecuting() {
        return executing;
    }

    public void setExecuting(boolean value) {
        executing = value;
    }

    /** Returns the time of the current or last batch, in milliseconds. */
    long batchTimeMillis() {
        return access.now();
    }

    /** The number of commands executed here since the start. Another thread may see an earlier value. */
    long commandCount() {
        return commandCount;
    }

    /** A separate reply, to collect results whose number is not known yet. */
    public RespReplyEncoder newReply(boolean resp3) {
        return reply.newSibling(resp3);
    }

    void onConnectionOpened(RespConnection connection) {
        timeoutSweeper.add(connection);
        shared.connectionRegistry().add(connection);
        metrics.connectionOpened();
    }

    void onConnectionClosed(RespConnection connection) {
        pauseGate.remove(connection);
        shared.monitors().remove(connection);
        connection.client().release();
        if (timeoutSweeper.remove(connection)) {
            shared.connectionRegistry().remove(connection);
            metrics.connectionClosed();
        }
    }

    /** Changes the identity, and with it the permissions, of a connection's client. */
    public void changeIdentity(RespConnection connection, ClientIdentity identity) {
        RespClientState client = connection.client();
        shared.monitors().remove(connection);
        client.authState().identity(identity, client.isSubscriber());
        if (scope.isOpen()) {
            scope.refresh(client);
        }
        fastPath.beginBatch(connection.client());
    }

    /** Runs an action on this event loop once the log position is synced. */
    public void whenCommitted(long position, Runnable action) {
        commitBarrier.await(position, action);
    }

    /** Returns the barrier that waits for replicas to acknowledge writes. */
    public ReplicaAckBarrier replicaAckBarrier() {
        return replicaAckBarrier;
    }

    /** The log position of the last write of a connection whose commands are being executed; 0 if it has written nothing. */
    public long lastWritePosition(RespConnection connection) {
        attributeLastWriteTo(connection);
        return connection.client().lastWritePosition();
    }

    long systemRecordPositionBeforeBatch() {
        return systemRecordPositionBeforeBatch;
    }

    /**
     * Attributes the event loop's latest write to this connection, if it was not attributed yet. WAIT uses that log
     * position.
     */
    private void attributeLastWriteTo(RespConnection connection) {
        long last = access.lastWritePosition();
        if (last != lastRecordedWritePosition) {
            lastRecordedWritePosition = last;
            connection.client().recordWrite(last);
        }
    }

    /**
     * Executes the requests in a range of native memory as one batch, and passes the replies to the connection.
     *
     * @return the address of the first byte that is not executed
     */
    long executeBatch(RespConnection connection, long start, long end) {
        long startNanos = System.nanoTime();
        RequestSpan span = tracer.begin(null, startNanos);
        if (span == null) {
            return executeBatch(connection, start, end, startNanos, null);
        }
        try (var _ = RequestLoggingContext.of(new RespBatchSpan(span))) {
            return executeBatch(connection, start, end, startNanos, span);
        }
    }

    /**
     * Executes a batch.
     *
     * @param span null if the batch is not traced; the span is exported only if a request was executed or refused
     */
    private long executeBatch(
            RespConnection connection, long start, long end, long startNanos, @Nullable RequestSpan span) {
        long commandCountBefore = commandCount;
        lastRecordedWritePosition = access.lastWritePosition();
        systemRecordPositionBeforeBatch = node().records().lastWritePosition();
        access.refreshClockAndBudget();
        pauseGate.refresh();
        slowTimer.beginBatch(startNanos, end, span);
        reply.beginBatch(connection.client().isResp3(), settings.outputBytesMax());
        fastPath.beginBatch(connection.client());
        RespBlockReasons blockReasons = connection.blockReasons();
        // Flush earlier while the shared buffer budget is nearly used up.
        int flushThresholdBytes = shared.buffers().isNearlyFull()
                ? ConnectionBufferAccounting.BACKPRESSURE_EXEMPT_BYTES
                : OUTPUT_FLUSH_BYTES;
        long requestAddress = start;
        executing = true;
        try (var _ = scope.enter(connection.client())) {
            connection.appendPushMessages(reply);
            while (requestAddress < end && !blockReasons.isBlocked()) {
                long next = executeNext(connection, requestAddress, end);
                if (next == 0) {
                    break;
                }
                requestAddress = next;
                connection.appendPushMessages(reply);
                if (reply.bytes() >= flushThresholdBytes) {
                    slowTimer.endRun(connection, System.nanoTime());
                    deliverReplies(connection);
                    connection.flush();
                    blockReasons.throttle();
                    if (connection.isBlocked()) {
                        break;
                    }
                }
                if (requestAddress < end
                        && slowTimer.lastClockReadNanos() - startNanos > EventLoopTimeSlices.SLICE_NANOS) {
                    blockReasons.awaitTimeSlice();
                }
            }
            String lastFastCommand = fastPath.takeLastCommand();
            if (lastFastCommand != null) {
                connection.client().setLastCommand(lastFastCommand);
            }
            // A closing connection discards its remaining input.
            if (connection.isClosing()) {
                requestAddress = end;
            }
            deliverReplies(connection);
        } catch (Throwable e) {
            reply.discard();
            throw e;
        } finally {
            executing = false;
        }
        connection.closeIfRequestedDuringBatch();
        int batchCommandCount = (int) (commandCount - commandCountBefore);
        slowTimer.endBatch(connection, batchCommandCount);
        if (span != null && requestAddress > start && !connection.client().carriesHeartbeats()) {
            endSpan(span, connection, batchCommandCount);
        }
        return requestAddress;
    }

    /** Ends the span of a batch that was executed. */
    private void endSpan(RequestSpan span, RespConnection connection, int batchCommandCount) {
        if (batchCommandCount == 1) {
            String command = connection.client().lastCommand();
            span.setCommand(command.equals(RespClientState.NO_COMMAND) ? "" : command);
        } else if (batchCommandCount > 1) {
            span.markBatch(batchCommandCount);
        }
        if (batchAwaitedPosition > node().committedPosition()) {
            span.beginSyncWait();
            commitBarrier.await(batchAwaitedPosition, span::endSyncWait);
        }
        span.end();
    }

    /** Passes the replies so far to the connection, with the log position that must be synced before they are sent. */
    private void deliverReplies(RespConnection connection) {
        attributeLastWriteTo(connection);
        access.endBatch();
        long awaitedPosition = dispatcher.takeAwaitedPosition();
        batchAwaitedPosition = awaitedPosition;
        connection.sendReplyWhenCommitted(reply, awaitedPosition);
        connection.input().requireSync(awaitedPosition);
    }

    /**
     * Runs an attempt to reply to a suspended command, and ends the suspension if it replies.
     *
     * @param awaitedPosition the log position that must be synced before the reply is sent; 0 for none
     */
    boolean tryReplyToSuspended(
            RespConnection connection,
            SuspendedCommand command,
            long awaitedPosition,
            BlockingCommand.Attempt attempt) {
        lastRecordedWritePosition = access.lastWritePosition();
        access.refreshClockAndBudget();
        reply.beginBatch(connection.client().isResp3(), settings.outputBytesMax());
        executing = true;
        try (var _ = scope.enter(connection.client())) {
            reply.mark();
            int errorsBefore = reply.errorCount();
            boolean replied;
            try {
                command.stopwatch.start();
                reply.beginCommand();
                replied = attempt.tryReply(reply, /* timedOut= */ false);
            } catch (ShardBusyException e) {
                throw e;
            } catch (SynapException e) {
                reply.rewind();
                reply.error(dispatcher.errorToReport(connection.client(), e));
                replied = true;
            } finally {
                reply.disableLimit();
                command.stopwatch.stop();
            }
            attributeLastWriteTo(connection);
            access.endBatch();
            if (!replied) {
                access.discardAwaitedPosition();
                reply.discard();
                return false;
            }
            long position = Math.max(awaitedPosition, access.takeAwaitedPosition());
            // The call was counted when the command began.
            if (reply.errorCount() != errorsBefore && command.commandIndex >= 0) {
                counters.failures[command.commandIndex]++;
            }
            connection.client().markActive(batchTimeMillis());
            connection.blockReasons().endSuspension();
            dispatcher.applyReplyModeAndAppendPushes(connection);
            connection.sendReplyWhenCommitted(reply, position);
        } catch (Throwable e) {
            reply.discard();
            throw e;
        } finally {
            executing = false;
        }
        connection.closeIfRequestedDuringBatch();
        return true;
    }

    /** Executes the next slice of a postponed command whose client has disconnected. */
    void continueWithoutClient(RespConnection connection, long start, long end) {
        RespParser parser = connection.input().parser();
        if (parser == null || parser.parse(start, end) == 0) {
            throw new IllegalStateException("the request of a postponed command is missing");
        }
        access.refreshClockAndBudget();
        slowTimer.beginBatch(System.nanoTime(), end, /* span= */ null);
        try (var _ = scope.enter(connection.client())) {
            if (!dispatch(connection, parser.arguments())) {
                parser.keepRequestForRetry();
            }
        }
        reply.discard();
        access.endBatch();
        dispatcher.discardAwaitedPosition();
    }

    /** Executes one request and returns the address after it; 0 if it is incomplete or must wait. */
    private long executeNext(RespConnection connection, long requestAddress, long end) {
        RespParser parser = connection.input().parser();
        if (parser == null) {
            // The fast path is off during CLIENT PAUSE, and when MONITOR or the slow log must see every command.
            if (connection.client().allowsFastPath()
                    && pauseGate.isOpen()
                    && slowTimer.allowsRuns()
                    && connection.route().prepareForFastPath()) {
                long next = tryFastPath(connection, requestAddress, end);
                if (next != FastPath.FALL_BACK) {
                    return next == FastPath.LOG_FULL ? 0 : next;
                }
            }
            parser = parsers.shared();
        }
        // Connections share one parser. If the request is incomplete or must wait, assign() gives the parser to this
        // connection, and hold() keeps the parsed request for the retry.
        long next = parseOrRefuse(parser, connection, requestAddress, end);
        if (next == 0) {
            parsers.assign(parser, connection);
            return 0;
        }
        slowTimer.beginRequest(parser, requestAddress, next);
        if (!connection.isClosing()
                && parser.arguments().count() > 0
                && !routeAndDispatch(connection, parser, requestAddress, next, end)) {
            parser.keepRequestForRetry();
            parsers.assign(parser, connection);
            return 0;
        }
        parsers.reclaim(connection);
        return next;
    }

    private long tryFastPath(RespConnection connection, long requestAddress, long end) {
        try {
            fastPath.prefetch(requestAddress, end);
            long next = fastPath.tryExecute(requestAddress, end);
            if (next > 0) {
                commandCount++;
                slowTimer.recordFastPathCommand(connection, requestAddress);
            } else if (next == FastPath.LOG_FULL) {
                connection.blockReasons().awaitLogSpace();
            }
            return next;
        } catch (SynapException e) {
            // Nothing was changed or written: the general path replies with the error.
            return FastPath.FALL_BACK;
        }
    }

    /**
     * Returns the address after the request, or 0 if it is incomplete. Malformed input is refused, and all remaining
     * input is skipped.
     */
    private long parseOrRefuse(RespParser parser, RespConnection connection, long requestAddress, long end) {
        try {
            return parser.parse(requestAddress, end);
        } catch (SynapException e) {
            parser.reset();
            dispatcher.replyProtocolErrorAndClose(connection, e);
            return end;
        }
    }

    /** Executes a request locally or forwards it to the leader. Returns false if it must wait. */
    private boolean routeAndDispatch(
            RespConnection connection, RespParser request, long requestAddress, long requestEnd, long inputEnd) {
        return switch (connection.route().routeRequest(request, requestAddress, requestEnd, inputEnd)) {
            case DISPATCH -> dispatch(connection, request.arguments());
            case FORWARDED -> true;
            case WAIT -> false;
        };
    }

    private boolean dispatch(RespConnection connection, RespArguments arguments) {
        boolean done = dispatcher.execute(connection, arguments);
        if (!done) {
            slowTimer.endSlice(connection);
        }
        commandCount += done && !connection.client().carriesHeartbeats() ? 1 : 0;
        return done;
    }
}
