package io.synap.server.transport.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.protocol.resp.RespParser;
import io.synap.protocol.resp.RespText;
import io.synap.server.core.command.LeaderForwardingPolicy.Transport;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.transport.resp.RespRequestRouting.Kind;
import io.synap.server.transport.resp.codec.RespRequestEncoder;
import io.synap.server.transport.resp.relay.BlockingTimeoutRewriter;
import io.synap.server.transport.resp.relay.RelayCheckpoint;
import io.synap.server.transport.resp.relay.RespUpstream;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides where each request of one connection is executed in a cluster. Confined to the connection's event loop.
 *
 * <p>A follower executes subscriptions, blocking XREAD and, with {@code cluster.reads: member}, reads locally. They
 * first wait for a read fence (Raft ReadIndex); one fence covers all input that arrived before it. Other requests are
 * relayed through the "upstream" ({@link RespUpstream}), this client's own connection to the leader. The upstream is
 * "settled" when all relayed requests have their replies. Only then is a request executed locally, which keeps the
 * replies in order.
 *
 * <p>A command about the node itself is executed locally whether or not there is an upstream. While there is one, the
 * connection state, such as the login and the transaction, lives on the leader. Commands that change that state are
 * therefore forwarded, and the leader reports the state in {@link RelayCheckpoint}s between its replies. The upstream
 * is "pinned" while it has state that cannot move to another node, such as MULTI, WATCH or CLIENT REPLY OFF.
 *
 * <p>When the upstream ends, the requests that can safely be retried are put back in front of the input and routed
 * again. If they cannot be retried, or have been retried too often, the connection is closed.
 *
 * <p>On the leader, this class also holds the {@link RelayFrameEncoder} of a relayed connection, and "releases" it when
 * the leader steps down: the unexecuted requests are returned to the follower.
 */
public final class RespClusterRoute implements RespUpstream.Downstream {
    /** The outcome for a request. */
    enum Decision {
        /** The request goes to the local dispatcher, which can still ask for an upstream. */
        DISPATCH,
        FORWARDED,
        WAIT
    }

    /**
     * The connection's part in the relay.
     *
     * <pre>
     * DIRECT     → FORWARDING  a request needs the leader, and the handshake of the upstream succeeds
     * FORWARDING → DIRECT      the upstream ends, or is closed for RESET, a redirect or a RESP2 subscription
     * DIRECT     → RELAYED     the peer is a follower, and completes the handshake of its upstream
     * RELAYED    → RELEASING   this node stops being the leader
     * </pre>
     */
    private enum ConnectionState {
        /** The connection has no upstream, so its state is on this node. */
        DIRECT,
        /** The connection has an upstream, so its state is on the leader. */
        FORWARDING,
        /** The connection is the upstream of a follower, and this node executes its requests. */
        RELAYED,
        /** This former leader executes no further requests, and returns them to the follower. This state is final. */
        RELEASING
    }

    /**
     * The result of the earlier attempts to route the current request.
     *
     * <pre>
     * ROUTABLE     → NEEDS_LEADER  this follower refuses a fenced read with READ_ONLY
     * NEEDS_LEADER → ROUTABLE      the request is forwarded, or this node is elected
     * any          → TIMED_OUT     the request had arrived when a wait for the leader timed out
     * TIMED_OUT    → ROUTABLE      the dispatcher replies NO_LEADER, a later request begins, or this node is elected
     * </pre>
     */
    private enum RequestState {
        /** The request is routed by its {@link Kind}. */
        ROUTABLE,
        /** The request is a read that has to write, so it is forwarded. */
        NEEDS_LEADER,
        /** The request does not wait again, and fails if it needs the leader. */
        TIMED_OUT
    }

    private static final long NOT_FENCED = Long.MIN_VALUE;

    private final RespConnection connection;
    private final RespClientState client;
    private final DataNode node;

    /**
     * This node's shared connections to the leader, which carry read fences and pub/sub traffic; null outside a
     * cluster.
     */
    private final @Nullable MemberLinks links;

    private @Nullable RespUpstream upstream;

    /** Set on the leader, for a connection that a member relays. */
    private @Nullable RelayFrameEncoder frameEncoder;

    /** The CLIENT REPLY mode on the leader, after the last forwarded request. */
    private RespClientState.ReplyMode leaderReplyMode = RespClientState.ReplyMode.ON;

    private RequestState requestState = RequestState.ROUTABLE;

    private int consecutiveRetries;

    /** The input up to this offset had arrived before the last fence, and nothing was forwarded since. */
    private long fencedInputOffset = NOT_FENCED;

    /** The leader's time at the last fence. Local reads are executed at this time. */
    private long fenceMillis;

    /**
     * The input up to this offset has timed out waiting for a leader. Its requests fail together, not after one timeout
     * each.
     */
    private long timedOutInputOffset = Long.MIN_VALUE;

    /** The time at which the next buffered request began to block on a former leader; empty if it did not block. */
    private OptionalLong blockedSinceNanos = OptionalLong.empty();

    /** A protocol error that has to follow the replies of the upstream. */
    private @Nullable SynapException pendingProtocolError;

    RespClusterRoute(RespConnection connection, RespClientState client, DataNode node) {
        this.connection = connection;
        this.client = client;
        this.node = node;
        LeaderTracker leaderTracker = node.leaderTracker();
        this.links = leaderTracker == null ? null : leaderTracker.links();
    }

    /** Whether members have links to the leader, which they need to serve subscriptions and reads. */
    boolean hasMemberLinks() {
        return links != null && links.isEnabled();
    }

    private ConnectionState connectionState() {
        if (frameEncoder != null) {
            return frameEncoder.isReleasing() ? ConnectionState.RELEASING : ConnectionState.RELAYED;
        }
        return upstream == null ? ConnectionState.DIRECT : ConnectionState.FORWARDING;
    }

    // Routing of individual requests.

    /**
     * Returns whether the {@link FastPath} may execute the next request without a routing decision. Also resets the
     * previous request's follower-read state.
     */
    boolean prepareForFastPath() {
        if (links == null) {
            return true;
        }
        resetFollowerReadState();
        ConnectionState state = connectionState();
        return (state == ConnectionState.DIRECT || state == ConnectionState.RELAYED)
                && (!node.isNonLeaderMember() || client.allowsStaleReads());
    }

    /** Revokes the previous request's permission to run on this follower, which {@link #permitLocalExecution} granted. */
    private void resetFollowerReadState() {
        if (client.runsOnNonLeader()) {
            client.setRunsOnMember(false);
            // The previous request ran at the timestamp of its fence, so restore the current time.
            connection.loop().access().refreshClockAndBudget();
        }
    }

    /** Returns whether the upstream has requests in flight. Another thread may see a stale value. */
    boolean hasForwardedRequestsInFlight() {
        RespUpstream currentUpstream = upstream;
        return currentUpstream != null && !currentUpstream.isSettled();
    }

    /**
     * Routes the request between the addresses {@code start} and {@code end}; {@code inputEnd} is the end of all
     * buffered input.
     */
    Decision routeRequest(RespParser request, long start, long end, long inputEnd) {
        // Nothing is routed on a standalone server, or for a command that is continuing in a later time slice.
        if (links == null || connection.progress() != null) {
            return Decision.DISPATCH;
        }
        resetFollowerReadState();
        boolean isFollower = node.isNonLeaderMember();
        if (frameEncoder != null && isFollower) {
            frameEncoder.release();
        }
        ConnectionState state = connectionState();
        if (state == ConnectionState.RELEASING) {
            return blockOnUpstream();
        }
        if (state != ConnectionState.FORWARDING && !isFollower) {
            if (requestState != RequestState.ROUTABLE) {
                requestState = RequestState.ROUTABLE;
            }
            return Decision.DISPATCH;
        }
        // All received bytes minus those after this request give the request's end offset in the client's input stream.
        long requestEnd = client.bytesIn() - (inputEnd - end);
        if (requestEnd <= timedOutInputOffset) {
            requestState = RequestState.TIMED_OUT;
        } else if (requestState == RequestState.TIMED_OUT) {
            requestState = RequestState.ROUTABLE;
        }
        // A follower without member links serves no reads. The dispatcher opens an upstream if necessary.
        return state == ConnectionState.DIRECT && !links.isEnabled()
                ? Decision.DISPATCH
                : routeByKind(request, start, end, requestEnd, links);
    }

    private Decision routeByKind(RespParser request, long start, long end, long requestEnd, MemberLinks memberLinks) {
        RespCommandEntry command = connection.loop().commands().find(request.arguments());
        Kind kind = requestState == RequestState.NEEDS_LEADER ? Kind.OTHER : classify(command, request.arguments());
        // The output is paused until the leader has registered a subscription change. Only further subscriber commands
        // may run meanwhile.
        if (connection.output().isPaused() && kind != Kind.SUBSCRIBE && kind != Kind.UNFENCED) {
            return blockOnUpstream();
        }
        RespUpstream currentUpstream = upstream;
        if (currentUpstream != null) {
            if (mustUseUpstream(currentUpstream, kind) && currentUpstream.hasCapacity()) {
                return forward(currentUpstream, command, request, start, end);
            }
            if (!currentUpstream.isSettled() || !currentUpstream.hasCapacity()) {
                return blockOnUpstream();
            }
            // These requests run without an upstream: RESET discards its state, a Redis Cluster client gets a redirect,
            // and a RESP2 subscriber sends only commands that run here.
            if (kind == Kind.RESET
                    || kind == Kind.CLUSTER_OTHER
                    || (kind == Kind.SUBSCRIBE
                            && !client.isResp3()
                            && !currentUpstream.hasFlag(RelayCheckpoint.PINNED))) {
                closeUpstream();
            }
        }
        if (kind == Kind.SUBSCRIBE && SentinelSubscriptionPolicy.matches(client, request.arguments())) {
            // A fence would wait for the next leader, so the subscription would miss the announcement of that leader.
            return permitLocalExecution(Kind.UNFENCED, requestEnd, memberLinks);
        }
        return switch (kind) {
            case NODE, CLUSTER_READ, CLUSTER_OTHER, OTHER -> Decision.DISPATCH;
            case UNFENCED, RESET -> permitLocalExecution(kind, requestEnd, memberLinks);
            case SUBSCRIBE, BLOCKING_READ, READ ->
                requestState == RequestState.TIMED_OUT
                        ? Decision.DISPATCH
                        : permitLocalExecution(kind, requestEnd, memberLinks);
        };
    }

    /**
     * Forwards a request to the leader. CLIENT PAUSE, CLIENT LIST and MONITOR of this node also cover forwarded
     * requests.
     */
    private Decision forward(
            RespUpstream currentUpstream,
            @Nullable RespCommandEntry command,
            RespParser request,
            long start,
            long end) {
        if (command != null) {
            if (connection.loop().pauseGate().blockIfPaused(connection, command, request.arguments())) {
                return Decision.WAIT;
            }
            client.setLastCommand(command.lowerName());
            connection.loop().shared().monitors().publish(connection, command, request.arguments());
        }
        fencedInputOffset = NOT_FENCED;
        requestState = RequestState.ROUTABLE;
        if (hasSkippedReplyLocally()) {
            // A local command has consumed CLIENT REPLY SKIP, but the leader still has it pending. This PING consumes
            // it there, so that the leader does not drop a reply that the client expects.
            currentUpstream.sendEncoded(RespRequestEncoder.encode(List.of("PING")));
        }
        // A command that has already blocked on a former leader is sent with only its remaining timeout.
        if (command != null && blockedSinceNanos.isPresent()) {
            currentUpstream.sendNonRetryable(
                    BlockingTimeoutRewriter.encode(command.lowerName(), request.arguments(), blockedMillis()));
        } else {
            currentUpstream.send(request, start, end, command != null && command.isRetryable());
        }
        clearBlockedSince();
        // Applies CLIENT REPLY on this node too, because it also affects locally executed commands.
        if (command != null
                && request.arguments().count() == 3
                && command.isClientSubcommand("REPLY", request.arguments())) {
            var _ = client.applyClientReplyCommand(request.arguments());
        }
        var _ = client.advanceReplyMode();
        leaderReplyMode = client.replyMode();
        return Decision.FORWARDED;
    }

    /** Returns the time since the current request began to block on a former leader; 0 if it did not block. */
    long blockedMillis() {
        return blockedSinceNanos.isEmpty()
                ? 0
                : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - blockedSinceNanos.getAsLong());
    }

    /** Called when the current request has been forwarded, executed or refused. */
    void clearBlockedSince() {
        blockedSinceNanos = OptionalLong.empty();
    }

    /** Returns whether a local command has consumed a CLIENT REPLY SKIP that is still pending on the leader. */
    private boolean hasSkippedReplyLocally() {
        return leaderReplyMode == RespClientState.ReplyMode.SKIP
                && client.replyMode() != RespClientState.ReplyMode.SKIP;
    }

    private Kind classify(@Nullable RespCommandEntry command, RespArguments arguments) {
        if (command == null) {
            return Kind.OTHER;
        }
        Kind kind = RespRequestRouting.classify(node, client, command, arguments);
        return kind == Kind.NODE && unblocksOnLeader(command, arguments) ? Kind.OTHER : kind;
    }

    /**
     * Returns whether a request must use the existing upstream. The upstream's flags are current only when it is
     * settled, so most kinds wait for that first.
     */
    private boolean mustUseUpstream(RespUpstream currentUpstream, Kind kind) {
        boolean pinned = currentUpstream.hasFlag(RelayCheckpoint.PINNED);
        return switch (kind) {
            case OTHER -> true;
            case RESET -> false;
            // The leader must see even a node-local command during MULTI, where it queues or refuses it, and in RESP2
            // subscriber mode, where it refuses it.
            case NODE ->
                currentUpstream.isSettled()
                        && (currentUpstream.hasFlag(RelayCheckpoint.IN_TRANSACTION)
                                || (currentUpstream.hasFlag(RelayCheckpoint.LISTENING) && !client.isResp3()));
            // A read that follows an in-flight write is forwarded too, so that a pipeline does not stall.
            case READ -> pinned || !currentUpstream.isSettled();
            case BLOCKING_READ, CLUSTER_READ, CLUSTER_OTHER -> pinned && currentUpstream.isSettled();
            case SUBSCRIBE, UNFENCED ->
                pinned
                        && currentUpstream.isSettled()
                        && (!client.isSubscriber() || currentUpstream.hasFlag(RelayCheckpoint.IN_TRANSACTION));
        };
    }

    /**
     * Lets a request run on this follower, after a read fence if it needs one.
     *
     * @param requestEnd the request's end offset in the client's input stream
     */
    private Decision permitLocalExecution(Kind kind, long requestEnd, MemberLinks memberLinks) {
        if (kind != Kind.UNFENCED && kind != Kind.RESET && client.identity().isValid()) {
            if (requestEnd > fencedInputOffset || node.role() == ReplicationRole.LOADING) {
                blockUntilReadFence(memberLinks);
                return Decision.WAIT;
            }
            connection.loop().access().setReadTime(fenceMillis);
            if (kind == Kind.BLOCKING_READ) {
                // The read can block for long, so the requests behind it need a fresh fence.
                fencedInputOffset = NOT_FENCED;
            }
        }
        client.setRunsOnMember(true);
        return Decision.DISPATCH;
    }

    private void blockUntilReadFence(MemberLinks memberLinks) {
        long receivedBytes = client.bytesIn();
        connection.blockReasons().add(RespBlockReasons.AWAITING_LEADER);
        var _ = memberLinks
                .fence()
                .whenCompleteAsync(
                        (time, failure) -> {
                            if (failure == null) {
                                fencedInputOffset = receivedBytes;
                                fenceMillis = time;
                            }
                            if (failure != null && upstream != null) {
                                connection.closeWhenSent();
                            }
                            resumeRouting(failure != null);
                        },
                        connection.loop().eventLoop());
    }

    private Decision blockOnUpstream() {
        connection.blockReasons().add(RespBlockReasons.AWAITING_UPSTREAM);
        return Decision.WAIT;
    }

    /** Whether a command about this node has to open an upstream. */
    boolean needsUpstream(RespCommandEntry command, RespArguments arguments) {
        return upstream == null && !client.hasLocalState() && unblocksOnLeader(command, arguments);
    }

    /**
     * Returns whether the request is a CLIENT UNBLOCK for a local connection whose command is blocked on the leader.
     */
    private boolean unblocksOnLeader(RespCommandEntry command, RespArguments arguments) {
        if (!command.isClientSubcommand("UNBLOCK", arguments)
                || arguments.count() < 3
                || !RespText.isLong(arguments.address(2), arguments.length(2))) {
            return false;
        }
        RespConnection target = connection
                .loop()
                .shared()
                .connectionRegistry()
                .byId(RespText.toLong(arguments.address(2), arguments.length(2)));
        return target != null && target.route().hasForwardedRequestsInFlight();
    }

    /** Holds back the output until the leader has registered a subscription change. */
    void holdOutputUntil(CompletionStage<?> registered) {
        connection.output().pause();
        var _ = registered.whenCompleteAsync(
                (_, failure) -> {
                    if (failure == null) {
                        connection.output().unpause();
                        resume();
                    } else {
                        connection.abort();
                    }
                },
                connection.loop().eventLoop());
    }

    /** Ends the connection with a protocol error, after the replies of the upstream. */
    void deferProtocolError(SynapException error) {
        pendingProtocolError = error;
        connection.blockReasons().add(RespBlockReasons.AWAITING_LEADER);
    }

    void endBatch() {
        if (upstream != null) {
            upstream.flushBatch();
        }
    }

    // The follower's side: the life cycle of the upstream.

    /**
     * Blocks the connection while a leader is found and an upstream is opened. A former leader returns a relayed
     * request to its follower instead.
     *
     * @param waitOnly true to open no upstream, because the client will get a MOVED redirect
     */
    void blockUntilLeaderFound(boolean waitOnly) {
        if (frameEncoder != null) {
            frameEncoder.release();
            var _ = blockOnUpstream();
        } else {
            connection.blockReasons().add(RespBlockReasons.AWAITING_LEADER);
            connection.loop().leaderForwarder().open(connection, waitOnly);
        }
    }

    /** Routes the current request again after a short delay, because this node has refused it in its current role. */
    void rerouteAfterDelay(ErrorCode refusal) {
        requestState = client.runsOnNonLeader() && refusal == ErrorCode.READ_ONLY
                ? RequestState.NEEDS_LEADER
                : RequestState.ROUTABLE;
        // The wait for a shard serves only as a short delay here.
        connection.blockReasons().awaitShard();
    }

    /** Ends the wait for the leader, and routes the waiting request again. */
    void resumeRouting(boolean leaderTimedOut) {
        timedOutInputOffset = leaderTimedOut ? client.bytesIn() : Long.MIN_VALUE;
        connection.blockReasons().resumeAfter(RespBlockReasons.AWAITING_LEADER);
    }

    /** Returns whether the current request has timed out waiting for a leader, and leaves that state. */
    boolean takeLeaderWaitTimedOut() {
        boolean timedOut = requestState == RequestState.TIMED_OUT;
        if (timedOut) {
            requestState = RequestState.ROUTABLE;
        }
        return timedOut;
    }

    void attachUpstreamAndResume(RespUpstream opened) {
        closeUpstream();
        upstream = opened;
        leaderReplyMode = client.replyMode();
        resumeRouting(false);
    }

    void setUpstreamReading(boolean enabled) {
        if (upstream != null) {
            // Reading also pauses while a local command is suspended, so that its reply cannot land inside a partly
            // relayed push message.
            upstream.setReading(enabled
                    && !(hasUpstreamFlag(RelayCheckpoint.PINNED)
                            && connection.blockReasons().has(RespBlockReasons.SUSPENDED)));
        }
    }

    /** Whether the last checkpoint of the upstream had one of these flags. Another thread may see an earlier state. */
    boolean hasUpstreamFlag(int flags) {
        RespUpstream currentUpstream = upstream;
        return currentUpstream != null && currentUpstream.hasFlag(flags);
    }

    /** Returns whether local push messages must wait, because a relayed reply has only partly been written. */
    boolean hasPartlyRelayedReply() {
        return upstream != null && upstream.isInReply();
    }

    long inFlightRequestBytes() {
        return upstream == null ? 0 : upstream.inFlightBytes();
    }

    @Override
    public void write(ByteBuf output) {
        connection.output().push(output);
    }

    @Override
    public void resume() {
        connection.blockReasons().resumeAfter(RespBlockReasons.AWAITING_UPSTREAM);
    }

    @Override
    public void failed(Throwable cause) {
        connection.failed(cause);
    }

    /**
     * Adopts the connection state that the leader reports, and sends the push messages or protocol error that waited
     * for the leader's replies.
     */
    @Override
    public void onCheckpoint(RelayCheckpoint checkpoint) {
        consecutiveRetries = 0;
        RelayCheckpoint.Session session = checkpoint.session();
        if (session != null) {
            client.restore(session);
            if (hasUpstreamFlag(RelayCheckpoint.LOGGED_IN) || !session.login().equals(client.credentials())) {
                repeatLoginLocally(session.login().getFirst(), session.login().getLast());
            }
        }
        if (!hasForwardedRequestsInFlight() && !hasUpstreamFlag(RelayCheckpoint.PINNED | RelayCheckpoint.RELEASED)) {
            // The leader's reply mode must be ON, because any other mode would pin the upstream. This undoes a CLIENT
            // REPLY that the leader has refused or discarded.
            client.setReplyMode(RespClientState.ReplyMode.ON);
            leaderReplyMode = RespClientState.ReplyMode.ON;
        }
        if (client.isSubscriber() || connection.loop().shared().monitors().contains(connection)) {
            connection.pushBuffer().writeTo(connection.output());
        }
        if (pendingProtocolError != null && !hasForwardedRequestsInFlight()) {
            connection
                    .output()
                    .error(pendingProtocolError.code().respPrefix() + " " + pendingProtocolError.getMessage());
            SynapException error = pendingProtocolError;
            closeUpstream();
            connection.closeAfterProtocolError(error);
        }
    }

    /** Repeats a login that the leader has accepted, for the requests that are executed here. */
    private void repeatLoginLocally(String user, String password) {
        RespEventLoop loop = connection.loop();
        client.rememberCredentials(user, password);
        connection.blockReasons().add(RespBlockReasons.LOGGING_IN);
        MemberLinks memberLinks = Objects.requireNonNull(links);
        // Wait until this follower has the leader's account changes, then verify the password.
        var _ = (memberLinks.isEnabled() ? memberLinks.fence() : memberLinks.accountsCaughtUp())
                .thenComposeAsync(
                        _ -> loop.shared()
                                .accessControl()
                                .authenticator()
                                .verifyAuth(user, password, client.authState().host()),
                        loop.eventLoop())
                .whenCompleteAsync(
                        (identity, failure) -> {
                            if (failure != null) {
                                connection.closeWhenSent();
                            } else if (client.credentials().equals(List.of(user, password))) {
                                loop.changeIdentity(connection, identity);
                                connection.blockReasons().resumeAfter(RespBlockReasons.LOGGING_IN);
                            }
                        },
                        loop.eventLoop());
    }

    /**
     * Restores the CLIENT REPLY mode from the last checkpoint, and requeues the unanswered requests.
     *
     * @param requests null if they cannot safely be retried, which closes the connection
     */
    @Override
    public void onUpstreamEnded(@Nullable Collection<ByteBuf> requests) {
        if (hasUpstreamFlag(RelayCheckpoint.REPLY_OFF)) {
            client.setReplyMode(RespClientState.ReplyMode.OFF);
        } else {
            boolean skips = hasUpstreamFlag(RelayCheckpoint.REPLY_SKIP)
                    && (hasForwardedRequestsInFlight() || !hasSkippedReplyLocally());
            client.setReplyMode(skips ? RespClientState.ReplyMode.SKIP : RespClientState.ReplyMode.ON);
        }
        if (upstream != null && hasForwardedRequestsInFlight()) {
            blockedSinceNanos = upstream.blockedSinceNanos();
        }
        upstream = null;
        if (requests == null
                || pendingProtocolError != null
                || (!requests.isEmpty() && !Transport.RESP.allowsRetryAfter(consecutiveRetries++))) {
            connection.closeWhenSent();
            return;
        }
        if (!requests.isEmpty()) {
            connection.input().prepend(requests);
        }
    }

    /** Closes the upstream. */
    void closeUpstream() {
        if (upstream != null) {
            upstream.close();
            upstream = null;
        }
    }

    // The leader's side of a relayed connection.

    /** Accepts the connection as the upstream of a member. */
    public void acceptRelay(RespClientState.ReplyMode replyMode) {
        frameEncoder = new RelayFrameEncoder(connection, replyMode);
        connection.output().frameWith(frameEncoder);
    }

    boolean isRelayed() {
        return frameEncoder != null;
    }

    /** Called when this node steps down. A blocked command continues on the next leader with its remaining timeout. */
    void onStepDown() {
        // MULTI, WATCH, tracking state and a forwarded connection without frames cannot move to the next leader.
        if (client.hasLocalState() || (client.isForwarded() && frameEncoder == null)) {
            connection.closeWhenSent();
            return;
        }
        if (frameEncoder != null) {
            frameEncoder.release();
        }
        SuspendedCommand blocked = connection.blockReasons().suspension();
        if (blocked != null && blocked.request != null) {
            blockedSinceNanos = OptionalLong.of(blocked.blockedSinceNanos);
            connection.blockReasons().endSuspension();
            connection.input().prepend(List.of(Unpooled.wrappedBuffer(blocked.request)));
        } else if (blocked != null && frameEncoder != null && blocked.awaitsOtherClients()) {
            // A WAIT cannot move to the next leader, because its log position is local to this node. It replies as if
            // it had timed out.
            var _ = blocked.unblock(false);
        }
        connection.resume();
    }
}
