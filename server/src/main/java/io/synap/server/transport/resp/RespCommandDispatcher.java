package io.synap.server.transport.resp;

import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.key.ShardRedirectCheck;
import io.synap.server.transport.resp.limit.BufferLimitException;
import io.synap.server.transport.resp.limit.ConnectionBufferAccounting;
import io.synap.server.transport.resp.stats.RespCommandMetrics;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes one parsed command of a RESP connection. Confined to one event loop.
 *
 * <p>A command passes these steps:
 *
 * <ol>
 *   <li>Lookup by name, and the cross-slot check for Redis Cluster clients.
 *   <li>On a follower, forwarding or a MOVED redirect if the command needs the leader.
 *   <li>The checks of arity, access control and subscriber mode.
 *   <li>The checks for reasons to wait: CLIENT PAUSE, a migrating shard, blocked clients that go first, low buffer
 *       memory, a full operation log.
 *   <li>The handler runs, or the command is queued if the client has sent MULTI.
 * </ol>
 *
 * <p>If the command must wait or has used up its time slice, its partial reply is dropped, the connection is blocked,
 * and the same request is dispatched again later.
 *
 * <p>A {@link SynapException} replaces the partial reply with an error reply, and fails an open transaction. An error
 * caused by a leader change is not sent: the command is routed again if that is safe, and otherwise the connection is
 * closed.
 */
final class RespCommandDispatcher {
    private static final Logger LOG = LoggerFactory.getLogger(RespCommandDispatcher.class);

    private final RespCommandTable commands;
    private final RespCommandContext call;
    private final RespReplyEncoder reply;
    private final DataNode node;
    private final ShardAccessor access;
    private final AccessControl accessControl;
    private final RespCommandMetrics metrics;
    private final ClientPauseGate pauseGate;
    private final SlowCommandTimer slowTimer;
    private final ShardRedirectCheck redirectCheck;
    /**
     * The write-ahead log position that must be synced before the last command's reply is sent, accumulated over its
     * earlier time slices.
     */
    private long awaitedPosition;

    RespCommandDispatcher(RespEventLoop loop, RespCommandTable commands, RespCommandContext call) {
        this.commands = commands;
        this.call = call;
        this.reply = call.reply();
        this.node = loop.node();
        this.access = loop.access();
        this.accessControl = loop.shared().accessControl();
        this.metrics = loop.metrics();
        this.pauseGate = loop.pauseGate();
        this.slowTimer = loop.slowTimer();
        this.redirectCheck = new ShardRedirectCheck(node, access);
    }

    /** Executes one command. Returns false if it must wait, and has to be executed again. */
    boolean execute(RespConnection connection, RespArguments arguments) {
        int errorsBefore = reply.errorCount();
        reply.mark();
        RespCommandEntry command = commands.find(arguments);
        slowTimer.beginCommand(connection, command);
        // Clear the shared context of the previous command's progress, the state that a long command keeps between time
        // slices.
        var _ = call.takeProgress();
        access.beginCommand();
        if (connection.progress() == null) {
            connection.client().effects().reset();
        }
        try {
            if (command == null) {
                connection.client().setLastCommand(RespClientState.NO_COMMAND);
                throw RespCommandTable.unknownCommandError(arguments);
            }
            call.begin(connection, arguments, command);
            if (connection.client().isClusterAware() && !call.hasProgress()) {
                CrossSlotCheck.check(connection.client(), command, arguments);
            }
            if (mustRunOnLeader(connection, command, arguments)) {
                findLeaderOrClose(connection, command);
                return false;
            }
            if (mustRestartSlicedWrite(connection, command)) {
                // The catch block below treats this code as a leader change, and routes the command again.
                throw new SynapException(ErrorCode.READ_ONLY);
            }
            checkAllowed(connection, command, arguments);
            if (blockIfMustWait(connection, command, arguments)) {
                return false;
            }
            if (!invokeHandler(connection, command, arguments)) {
                return false;
            }
        } catch (SynapException e) {
            if (e.code() == ErrorCode.NO_PERMISSION && command != null) {
                RespClientState client = connection.client();
                client.identity()
                        .auditRefusal(command.lowerName(), client.authState().host(), e);
                connection.loop().shared().aclLog().recordRefusal(connection, call.name(), /* inScript= */ false, e);
            }
            reply.rewind();
            if (command != null && isRefusedByLeaderChange(connection, command, arguments, e.code())) {
                rerouteOrClose(connection, e.code());
                return false;
            }
            replyErrorAndFailTransaction(connection.client(), command, e);
        } catch (BufferLimitException e) {
            releaseSliceState(connection);
            throw e;
        } catch (RuntimeException e) {
            LOG.error("connection {}: a command failed", connection.client().id(), e);
            reply.rewind();
            replyErrorAndFailTransaction(connection.client(), command, new SynapException(ErrorCode.INTERNAL));
        } finally {
            // The command may have ended before the rate limit check, which normally clears this flag.
            connection.client().setRateLimitCharged(false);
        }
        endCommand(connection, command, arguments, reply.errorCount() != errorsBefore);
        return true;
    }

    private void endCommand(
            RespConnection connection, @Nullable RespCommandEntry command, RespArguments arguments, boolean failed) {
        releaseSliceState(connection);
        connection.route().clearBlockedSince();
        RespClientState client = connection.client();
        if (command == null) {
            metrics.recordErrorReply();
        } else if ((failed || !command.isQueued(client)) && !client.carriesHeartbeats()) {
            if (!command.acceptsArgumentCount(arguments.count()) || slowTimer.tryAddToRun(connection, command)) {
                call.countInBatch(command, failed);
            } else {
                slowTimer.endCommand(connection, command, arguments, call.countTimed(command, failed));
            }
        }
        // CLIENT CACHING applies to one command, or to a whole transaction.
        ClientTrackingState tracking = client.tracking();
        if (tracking != null && client.transaction() == null) {
            tracking.endCommand();
        }
        if (!connection.blockReasons().has(RespBlockReasons.SUSPENDED)) {
            applyReplyModeAndAppendPushes(connection);
        } else if (command != null && !client.carriesHeartbeats()) {
            Objects.requireNonNull(connection.blockReasons().suspension()).commandIndex = command.index();
        }
    }

    /** Replies with an error. A transaction fails if one of its commands is refused. */
    private void replyErrorAndFailTransaction(
            RespClientState client, @Nullable RespCommandEntry command, SynapException reason) {
        SynapException error =
                reason.code() == ErrorCode.CROSS_SLOT ? CrossSlotCheck.crossSlotError() : errorToReport(client, reason);
        MultiExecTransaction transaction = client.transaction();
        if (command != null && command.isExec()) {
            MultiExecTransaction.discardAndReplyWithError(client, reply, error);
            return;
        }
        if (transaction != null) {
            transaction.markFailedAndRelease();
        }
        reply.error(error);
    }

    /** Returns the error for a client's current command, which does not say "not executed" after a change. */
    SynapException errorToReport(RespClientState client, SynapException error) {
        SynapException addressed = error instanceof ShardNotServedException notServed
                ? notServed.withAddress(client.memberAddresses())
                : error;
        return client.effects().errorToReport(addressed, node.leaderTracker() != null);
    }

    /** Replies to malformed input with an error, and closes the connection. */
    void replyProtocolErrorAndClose(RespConnection connection, SynapException malformed) {
        metrics.recordErrorReply();
        if (connection.route().hasForwardedRequestsInFlight()) {
            connection.route().deferProtocolError(malformed);
            return;
        }
        reply.error(malformed);
        if (malformed.code() == ErrorCode.WRONG_PROTOCOL) {
            metrics.wrongProtocol();
            connection
                    .loop()
                    .shared()
                    .wrongProtocolLog()
                    .logRefusal(connection.client().id(), connection.client().address());
            connection.closeWhenSent();
        } else {
            connection.closeAfterProtocolError(malformed);
        }
    }

    private static void findLeaderOrClose(RespConnection connection, RespCommandEntry command) {
        boolean redirected = shouldRedirect(connection, command);
        // MULTI, WATCH and tracking state cannot move to the leader, so such a connection is closed.
        if (!redirected && connection.client().hasLocalState()) {
            connection.abort();
        } else {
            connection.route().blockUntilLeaderFound(redirected);
        }
    }

    /**
     * Returns whether a forwarded write that runs in time slices must restart because this node is no longer the
     * leader. Its final step would be refused anyway, and the forwarding follower waits only briefly to get its
     * unexecuted requests back.
     */
    private boolean mustRestartSlicedWrite(RespConnection connection, RespCommandEntry command) {
        SlicedCommandProgress progress = connection.progress();
        return progress != null
                && progress.isRetryable()
                && command.writes()
                && connection.client().isForwarded()
                && node.isNonLeaderMember();
    }

    /**
     * Routes the command again. Closes the connection instead if the command may have had effects, or if this node
     * cannot serve clients as a follower.
     */
    private void rerouteOrClose(RespConnection connection, ErrorCode refusal) {
        SlicedCommandProgress progress = connection.progress();
        boolean hasSideEffects = connection.client().effects().mayHaveChanged()
                || (progress != null && !progress.isRetryable())
                || connection.client().hasLocalState();
        releaseSliceState(connection);
        if (hasSideEffects || !connection.route().hasMemberLinks()) {
            connection.abort();
        } else {
            connection.route().rerouteAfterDelay(refusal);
        }
    }

    /** Returns whether this is an error that a node gives while it changes role or after it has stepped down. */
    static boolean isRoleChangeError(ErrorCode refusal) {
        return refusal == ErrorCode.STARTING || refusal == ErrorCode.READ_ONLY;
    }

    /** Calls the handler; false if it has to be called again. */
    private boolean invokeHandler(RespConnection connection, RespCommandEntry command, RespArguments arguments) {
        MultiExecTransaction transaction = connection.client().transaction();
        try {
            if (node.leaderTracker() != null && !call.hasProgress() && command.needsSubscribers()) {
                // A newly elected leader delays pub/sub commands until it knows the other members' subscribers.
                connection.loop().pushBufferFactory().ensureSubscribersKnown();
            }
            if (transaction != null && command.isQueued(connection.client())) {
                transaction.enqueue(call, command);
                reply.simple("QUEUED");
                return true;
            }
            if (node.longScriptLocks().isAnyHeld()) {
                // Check the script locks of all shards before the command changes any key.
                node.longScriptLocks()
                        .ensureFree(CommandShards.maskOf(command.spec().keys(), arguments));
            }
            call.execute(command);
        } catch (ShardBusyException e) {
            boolean hasSideEffects = command.writes() && call.hasProgress();
            // The command fails instead of waiting if the shard has been busy for too long and nothing was written yet,
            // or if a retry from the start would repeat a change.
            if ((e.isOverdue() && !hasSideEffects) || (access.hasChanged() && !call.hasProgress())) {
                throw e;
            }
            reply.rewind();
            if (call.hasProgress()) {
                connection.input().postpone(call.getOrCreateProgress());
            }
            connection.blockReasons().awaitScript(e, hasSideEffects);
            return false;
        } catch (ShardNotServedException e) {
            redirectCheck.ensureRetryable(command.spec(), arguments, call.hasProgress(), e);
            reply.rewind();
            connection.blockReasons().awaitShard();
            return false;
        }
        if (reply.bytes() > ConnectionBufferAccounting.BACKPRESSURE_EXEMPT_BYTES
                && mustRetryReadForMemory(connection, command)) {
            reply.rewind();
            connection.blockReasons().awaitMemory();
            return false;
        }
        if (call.isPostponed()) {
            reply.rewind();
            connection.input().postpone(call.getOrCreateProgress());
        }
        return !call.isPostponed();
    }

    /**
     * Returns whether a read has produced a large reply for which there is no memory, so that it must be retried later.
     */
    private boolean mustRetryReadForMemory(RespConnection connection, RespCommandEntry command) {
        return command.spec().isPlainRead()
                && connection.input().progress() == null
                && !connection.blockReasons().isBlocked()
                && reply.bytesSinceMark() > ConnectionBufferAccounting.BACKPRESSURE_EXEMPT_BYTES
                && !connection.buffers().tryAdmitLargeReply();
    }

    /** Whether memory for the reply must be there before the command, or its next slice, is executed. */
    private static boolean needsReplyMemoryInAdvance(
            RespConnection connection, RespCommandEntry command, RespArguments arguments) {
        SlicedCommandProgress progress = connection.input().progress();
        return progress != null
                ? progress.partialReplyBytes() > ConnectionBufferAccounting.BACKPRESSURE_EXEMPT_BYTES
                : command.writesAndReturnsData(arguments) && !command.isQueued(connection.client());
    }

    /**
     * Returns whether the cluster leader must execute the command. In that case the leader also checks the client's
     * permissions.
     *
     * @throws SynapException NO_LEADER if there is no leader, MOVED if the client should connect to the leader itself
     */
    private boolean mustRunOnLeader(RespConnection connection, RespCommandEntry command, RespArguments arguments) {
        RespClientState client = connection.client();
        // The command stays here if this node is not a follower, it has already started, it will fail for its arity or
        // a missing login, routing has allowed it on this follower, or it needs no leader.
        if (!node.isNonLeaderMember()
                || connection.input().progress() != null
                || !command.acceptsArgumentCount(arguments.count())
                || !client.identity().isValid()
                || client.runsOnNonLeader()
                || !(RespRequestRouting.needsLeader(node, client, command, arguments)
                        || connection.route().needsUpstream(command, arguments))) {
            return false;
        }
        if (connection.route().takeLeaderWaitTimedOut()) {
            if (command.lowerName().equals("multi")) {
                // MULTI must not fail, or the commands that follow could be executed outside a transaction.
                return false;
            }
            throw new SynapException(ErrorCode.NO_LEADER);
        }
        LeaderTracker leaderTracker = node.leaderTracker();
        LeaderTracker.Server leader = leaderTracker == null ? null : leaderTracker.otherLeader();
        if (leader != null && shouldRedirect(connection, command)) {
            int slot = Math.max(0, ShardRedirectCheck.firstSlot(command.spec().keys(), arguments));
            throw new SynapException(
                    ErrorCode.MOVED, slot + " " + client.memberAddresses().of(leader));
        }
        return true;
    }

    /**
     * Returns whether the client is redirected to the leader instead of forwarded. As in Redis Cluster, pub/sub and
     * CLIENT commands belong to no slot.
     */
    private static boolean shouldRedirect(RespConnection connection, RespCommandEntry command) {
        return connection.client().isClusterAware()
                && (!(command.spec().has(RedisCommandFlag.PUBSUB)
                                || command.lowerName().equals("client"))
                        || connection.client().hasLocalState());
    }

    /**
     * Returns whether a leader change caused the refusal. The server retries such a command, because clients would not.
     */
    private boolean isRefusedByLeaderChange(
            RespConnection connection, RespCommandEntry command, RespArguments arguments, ErrorCode refusal) {
        RespClientState client = connection.client();
        // As in Redis, PING is refused while data is loading, but a health check must not fail during a leadership
        // transfer.
        boolean isLeadershipTransfer =
                refusal == ErrorCode.STARTING && connection.loop().shared().isSteppingDown();
        return isLeadershipTransfer
                || (isRoleChangeError(refusal)
                        && (client.runsOnNonLeader()
                                || RespRequestRouting.needsLeader(node, client, command, arguments)));
    }

    /** Throws if the number of arguments is wrong, or if the client may not execute the command. */
    private void checkAllowed(RespConnection connection, RespCommandEntry command, RespArguments arguments) {
        if (!command.acceptsArgumentCount(arguments.count())) {
            throw call.arityError();
        }
        RespClientState client = connection.client();

        if (connection.input().progress() == null) {
            accessControl.check(command.spec(), client);
        } else {
            accessControl.recheckPermissions(command.spec(), client);
        }
        if (client.isSubscriberMode() && command.isRefusedToSubscribers()) {
            call.requireNotSubscribed();
        }
        // Refuses a forwarded command that would act on this leader although the client meant its own node. Outside a
        // transaction, only a forwarded connection without frames carries such commands.
        if (client.isForwarded()
                && (client.transaction() != null
                        ? command.changesNode(
                                        arguments, connection.loop().shared().handlers())
                                || (client.origin() == null && command.isClientSubcommand("UNBLOCK", arguments))
                        : command.lowerName().equals("shutdown"))) {
            throw RespCommandContext.error("'" + command.lowerName()
                    + "' would address the leader instead of this member; send it "
                    + (client.transaction() != null ? "outside the transaction" : "on a separate connection"));
        }
    }

    /**
     * Blocks the connection and returns true if the command must wait for CLIENT PAUSE, a shard migration, blocked
     * clients, reply memory or log space.
     */
    private boolean blockIfMustWait(RespConnection connection, RespCommandEntry command, RespArguments arguments) {
        if (connection.input().progress() == null && pauseGate.blockIfPaused(connection, command, arguments)) {
            return true;
        }
        if (connection.input().progress() == null
                && redirectCheck.mustWait(command.spec().keys(), arguments)) {
            connection.blockReasons().awaitShard();
            return true;
        }
        if (connection.input().progress() == null && BlockedPop.yieldToWaiters(connection, command, arguments)) {
            return true;
        }
        if (connection.buffers().isMemoryLow()
                && needsReplyMemoryInAdvance(connection, command, arguments)
                && !connection.buffers().tryAdmitLargeReply()) {
            connection.blockReasons().awaitMemory();
            return true;
        }
        if (command.writes() && !access.hasLogSpace(RespCommandEntry.logBytes(arguments))) {
            connection.blockReasons().awaitLogSpace();
            return true;
        }
        return false;
    }

    /** Releases the state of a time-sliced command, and carries over its log position and elapsed time. */
    private void releaseSliceState(RespConnection connection) {
        SlicedCommandProgress ended = call.takeProgress();
        if (ended != null) {
            awaitedPosition = Math.max(awaitedPosition, ended.awaitedPosition());
            slowTimer.setEarlierSliceNanos(ended.elapsedNanos());
            connection.input().endProgress(ended);
        }
    }

    /** Drops the reply if the client has turned replies off; messages that arrived during the command follow it. */
    void applyReplyModeAndAppendPushes(RespConnection connection) {
        if (connection.client().advanceReplyMode()) {
            reply.rewind();
        }
        connection.appendPushMessages(reply);
    }

    /** The log position that must be synced before the replies since the last call are sent; 0 for none. */
    long takeAwaitedPosition() {
        long position = Math.max(awaitedPosition, access.takeAwaitedPosition());
        awaitedPosition = 0;
        return position;
    }

    /** Replaces {@link #takeAwaitedPosition} for replies that are not sent. */
    void discardAwaitedPosition() {
        access.discardAwaitedPosition();
        awaitedPosition = 0;
    }
}
