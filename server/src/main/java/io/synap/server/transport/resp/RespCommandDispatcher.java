package io.synap.server.transport.resp;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.RedisClusterAddress;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.key.ShardRedirectCheck;
import io.synap.server.transport.resp.limit.BufferLimitException;
import io.synap.server.transport.resp.limit.ConnectionBufferAccounting;
import io.synap.server.transport.resp.stats.RespCommandMetrics;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes single commands: finds the command, checks whether the client may execute it now, and writes its reply. Confined
 * to one event loop.
 */
final class RespCommandDispatcher {
    private static final Logger LOG = LoggerFactory.getLogger(RespCommandDispatcher.class);

    private final RespCommandTable commands;
    private final RespCommandContext call;
    private final RespReplyEncoder reply;
    private final DataNode node;
    private final ShardAccessor access;
    private final AccessControl control;
    private final RespCommandMetrics metrics;
    private final ClientPauseGate pauses;
    private final SlowCommandTimer slow;
    private final ShardRedirectCheck shards;
    /** The log position on which earlier slices of the last command depend. */
    private long awaited;

    RespCommandDispatcher(RespEventLoop loop, RespCommandTable commands, RespCommandContext call) {
        this.commands = commands;
        this.call = call;
        this.reply = call.reply();
        this.node = loop.node();
        this.access = loop.access();
        this.control = loop.shared().control();
        this.metrics = loop.metrics();
        this.pauses = loop.pauses();
        this.slow = loop.slow();
        this.shards = new ShardRedirectCheck(node, access);
    }

    /** Executes one command. Returns false if it must wait, and has to be executed again. */
    boolean execute(RespConnection connection, RespArguments arguments) {
        int errors = reply.errors();
        reply.mark();
        RespCommandEntry command = commands.find(arguments);
        slow.beginCommand(connection, command);
        var _ = call.takeProgress();
        access.beginCommand();
        try {
            if (command == null) {
                connection.client().executing(RespClientState.NO_COMMAND);
                throw RespCommandTable.unknown(arguments);
            }
            call.begin(connection, arguments, command);
            if (connection.client().isClusterAware() && !call.hasProgress()) {
                CrossSlotCheck.check(connection.client(), command, arguments);
            }
            if (isForLeader(connection, command, arguments)) {
                forward(connection, command);
                return false;
            }
            if (mustRestartAtNextLeader(connection, command)) {
                throw new SynapException(ErrorCode.READ_ONLY);
            }
            check(connection, command, arguments);
            if (mustWait(connection, command, arguments)) {
                return false;
            }
            if (!complete(connection, command, arguments)) {
                return false;
            }
        } catch (SynapException error) {
            if (error.code() == ErrorCode.NO_PERMISSION && command != null) {
                RespClientState client = connection.client();
                client.identity().refused(command.lowerName(), client.who().host(), error);
                connection.loop().shared().aclLog().refused(connection, call.name(), false, error);
            }
            reply.rewind();
            if (command != null && isForNextLeader(connection, command, arguments, error.code())) {
                retryAtNextLeader(connection, error.code());
                return false;
            }
            refuse(connection.client(), command, error);
        } catch (BufferLimitException limit) {
            endProgress(connection);
            throw limit;
        } catch (RuntimeException fault) {
            LOG.error("connection {}: a command failed", connection.client().id(), fault);
            reply.rewind();
            refuse(connection.client(), command, new SynapException(ErrorCode.INTERNAL));
        } finally {
            // The command may not have reached the rate limit.
            connection.client().rateLimitCharged(false);
        }
        end(connection, command, arguments, reply.errors() != errors);
        return true;
    }

    private void end(
            RespConnection connection, @Nullable RespCommandEntry command, RespArguments arguments, boolean failed) {
        endProgress(connection);
        connection.route().endRequest();
        RespClientState client = connection.client();
        if (command == null) {
            metrics.invalid();
        } else if ((failed || !command.isQueued(client)) && !client.carriesHeartbeats()) {
            call.count(command, failed);
            if (command.accepts(arguments.count())) {
                slow.endCommand(connection, command, arguments);
            }
        }
        ClientTrackingState tracking = client.tracking();
        if (tracking != null && client.transaction() == null) {
            tracking.endCommand();
        }
        if (!connection.stops().has(RespBlockReasons.SUSPENDED)) {
            endReply(connection);
        }
    }

    /** Replies with an error. A transaction fails if one of its commands is refused. */
    private void refuse(RespClientState client, @Nullable RespCommandEntry command, SynapException reason) {
        SynapException error = reason.code() == ErrorCode.CROSS_SLOT ? CrossSlotCheck.refusal() : reason;
        MultiExecTransaction transaction = client.transaction();
        if (command != null && command.isExec()) {
            MultiExecTransaction.abort(client, reply, error);
            return;
        }
        if (transaction != null) {
            transaction.fail();
        }
        reply.error(error);
    }

    /** Replies to input that is no request, and ends the connection. */
    void refuseMalformed(RespConnection connection, SynapException malformed) {
        metrics.invalid();
        if (connection.route().isForwarding()) {
            connection.route().refuseLater(malformed);
            return;
        }
        reply.error(malformed);
        if (malformed.code() == ErrorCode.WRONG_PROTOCOL) {
            metrics.wrongProtocol();
            connection
                    .loop()
                    .shared()
                    .wrongProtocolLog()
                    .refused(connection.client().id(), connection.client().address());
            connection.closeWhenSent();
        } else {
            connection.refuseRest();
        }
    }

    private static void forward(RespConnection connection, RespCommandEntry command) {
        boolean redirected = isRedirected(connection, command);
        if (!redirected && connection.client().hasLocalState()) {
            connection.abort();
        } else {
            connection.route().findLeader(redirected);
        }
    }

    /** The last step of such a write would be refused. A member that relays it does not wait that long for its requests. */
    private boolean mustRestartAtNextLeader(RespConnection connection, RespCommandEntry command) {
        SlicedCommandProgress started = connection.progress();
        return started != null
                && started.isRepeatable()
                && command.writes()
                && connection.client().isForwarded()
                && node.isBehindLeader();
    }

    private void retryAtNextLeader(RespConnection connection, ErrorCode refusal) {
        SlicedCommandProgress started = connection.progress();
        boolean hasBegun = access.hasChanged()
                || (started != null && !started.isRepeatable())
                || connection.client().hasLocalState();
        endProgress(connection);
        if (hasBegun || !connection.route().isEnabled()) {
            connection.abort();
        } else {
            connection.route().retry(refusal);
        }
    }

    static boolean isRoleChange(ErrorCode refusal) {
        return refusal == ErrorCode.STARTING || refusal == ErrorCode.READ_ONLY;
    }

    /** Calls the handler; false if it has to be called again. */
    private boolean complete(RespConnection connection, RespCommandEntry command, RespArguments arguments) {
        MultiExecTransaction transaction = connection.client().transaction();
        try {
            if (node.leadership() != null && !call.hasProgress() && command.needsSubscribers()) {
                connection.loop().pushBuffers().ensureSubscribersKnown();
            }
            if (transaction != null && command.isQueued(connection.client())) {
                transaction.add(call, command);
                reply.simple("QUEUED");
                return true;
            }
            if (node.longScriptLocks().isAnyHeld()) {
                // Before the command has changed any of its keys.
                node.longScriptLocks()
                        .ensureFree(ShardRedirectCheck.shardsOf(command.spec().keys(), arguments));
            }
            call.execute(command);
        } catch (ShardBusyException busy) {
            boolean hasBegun = command.writes() && call.hasProgress();
            if ((busy.isOverdue() && !hasBegun) || (access.hasChanged() && !call.hasProgress())) {
                throw busy;
            }
            reply.rewind();
            if (call.hasProgress()) {
                connection.input().postpone(call.progress());
            }
            connection.stops().awaitScript(busy, hasBegun);
            return false;
        } catch (ShardNotServedException away) {
            shards.ensureWaits(command.spec().keys(), arguments, call.hasProgress(), away);
            reply.rewind();
            connection.stops().awaitShard();
            return false;
        }
        if (reply.bytes() > ConnectionBufferAccounting.SPARED_BYTES && isReadAgain(connection, command)) {
            reply.rewind();
            connection.stops().awaitMemory();
            return false;
        }
        if (call.isPostponed()) {
            reply.rewind();
            connection.input().postpone(call.progress());
        }
        return !call.isPostponed();
    }

    /** Whether a read has a large reply for which there is no memory. */
    private boolean isReadAgain(RespConnection connection, RespCommandEntry command) {
        return command.spec().has(RedisCommandFlag.READONLY)
                && command.spec().family() != CommandFamily.SCRIPT
                && connection.input().progress() == null
                && !connection.stops().any()
                && reply.bytesSinceMark() > ConnectionBufferAccounting.SPARED_BYTES
                && !connection.buffers().mayGrow();
    }

    /** Whether memory for the reply must be there before the command, or its next slice, is executed. */
    private static boolean needsMemory(RespConnection connection, RespCommandEntry command, RespArguments arguments) {
        SlicedCommandProgress started = connection.input().progress();
        return started != null
                ? started.gatheredBytes() > ConnectionBufferAccounting.SPARED_BYTES
                : command.changesAndReturns(arguments) && !command.isQueued(connection.client());
    }

    /**
     * Whether the leader of the cluster has to execute the command. It also checks the permissions of the client.
     *
     * @throws SynapException if there is no leader, or if the client should find the leader itself
     */
    private boolean isForLeader(RespConnection connection, RespCommandEntry command, RespArguments arguments) {
        RespClientState client = connection.client();
        if (!node.isBehindLeader()
                || connection.input().progress() != null
                || !command.accepts(arguments.count())
                || !client.identity().isValid()
                || client.runsOnMember()
                || !(needsLeader(client, command, arguments)
                        || connection.route().needsUpstream(command, arguments))) {
            return false;
        }
        if (connection.route().takeLeaderMissing()) {
            if (command.lowerName().equals("multi")) {
                // Otherwise the commands that follow could be executed on their own.
                return false;
            }
            throw new SynapException(ErrorCode.NO_LEADER);
        }
        LeaderTracker leadership = node.leadership();
        LeaderTracker.Server leader = leadership == null ? null : leadership.otherLeader();
        if (leader != null && isRedirected(connection, command)) {
            int slot = Math.max(0, ShardRedirectCheck.firstSlot(command.spec().keys(), arguments));
            throw new SynapException(ErrorCode.MOVED, slot + " " + RedisClusterAddress.of(leader));
        }
        return true;
    }

    /** Whether the client finds the leader itself. As in Redis Cluster, channels and connections belong to no slot. */
    private static boolean isRedirected(RespConnection connection, RespCommandEntry command) {
        return connection.client().isClusterAware()
                && (!(command.spec().has(RedisCommandFlag.PUBSUB)
                                || command.lowerName().equals("client"))
                        || connection.client().hasLocalState());
    }

    /** Whether the leadership has ended while a command began. Clients would not repeat it after an error. */
    private boolean isForNextLeader(
            RespConnection connection, RespCommandEntry command, RespArguments arguments, ErrorCode refusal) {
        RespClientState client = connection.client();
        // PING needs data in the sense of Redis, and a health check must pass a handover.
        boolean isBrief =
                refusal == ErrorCode.STARTING && connection.loop().shared().isHandingOver();
        return isBrief || (isRoleChange(refusal) && (client.runsOnMember() || needsLeader(client, command, arguments)));
    }

    private boolean needsLeader(RespClientState client, RespCommandEntry command, RespArguments arguments) {
        if (command.lowerName().equals("multi") || command.turnsTrackingOn(arguments) || command.awaitsReplicas()) {
            return !client.isClusterAware() && LeaderForwardingPolicy.forwards(node, client);
        }
        return command.isAboutUsers(arguments)
                ? LeaderForwardingPolicy.forwards(node, client)
                : LeaderForwardingPolicy.isForLeader(node, command.spec(), client);
    }

    /** Whether the client may execute the command with this number of arguments. */
    private void check(RespConnection connection, RespCommandEntry command, RespArguments arguments) {
        if (!command.accepts(arguments.count())) {
            throw call.arity();
        }
        RespClientState client = connection.client();

        if (connection.input().progress() == null) {
            control.check(command.spec(), client);
        } else {
            control.checkAgain(command.spec(), client);
        }
        if (client.isSubscriberMode() && command.isRefusedToSubscribers()) {
            call.requireNotSubscribed();
        }
        // Outside a transaction, such commands come only from members of earlier versions and through tunnels.
        if (client.isForwarded()
                && (client.transaction() != null
                        ? command.changesNode(
                                        arguments, connection.loop().shared().handlers())
                                || (client.origin() == null && command.isClient("UNBLOCK", arguments))
                        : command.lowerName().equals("shutdown"))) {
            throw RespCommandContext.error("'" + command.lowerName()
                    + "' would address the leader instead of this member; send it "
                    + (client.transaction() != null ? "outside the transaction" : "on a separate connection"));
        }
    }

    /** Whether a pause or the move of a shard holds the command, or the log or its reply has no space; then the connection waits. */
    private boolean mustWait(RespConnection connection, RespCommandEntry command, RespArguments arguments) {
        if (connection.input().progress() == null && pauses.holds(connection, command)) {
            return true;
        }
        if (connection.input().progress() == null
                && shards.mustWait(command.spec().keys(), arguments)) {
            connection.stops().awaitShard();
            return true;
        }
        if (connection.input().progress() == null && BlockedPop.holds(connection, command, arguments)) {
            return true;
        }
        if (connection.buffers().isMemoryLow()
                && needsMemory(connection, command, arguments)
                && !connection.buffers().mayGrow()) {
            connection.stops().awaitMemory();
            return true;
        }
        if (command.writes() && !access.hasLogSpace(RespCommandEntry.logBytes(arguments))) {
            connection.stops().awaitLog();
            return true;
        }
        return false;
    }

    private void endProgress(RespConnection connection) {
        SlicedCommandProgress ended = call.takeProgress();
        if (ended != null) {
            awaited = Math.max(awaited, ended.awaited());
            slow.tookBefore(ended.nanos());
            connection.input().endProgress(ended);
        }
    }

    /** Drops the reply if the client has turned replies off; messages that arrived during the command follow it. */
    void endReply(RespConnection connection) {
        if (connection.client().mutesReply()) {
            reply.rewind();
        }
        connection.appendMessages(reply);
    }

    /** The log position that must be synced before the replies since the last call are sent; 0 for none. */
    long takeAwaited() {
        long position = Math.max(awaited, access.takeAwaited());
        awaited = 0;
        return position;
    }
}
