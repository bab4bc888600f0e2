package io.synap.server.transport.websocket;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.server.control.account.ConnectionCommandDescriptors;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.command.RequestRoute;
import io.synap.server.core.dispatch.CommandEnvelope;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.dispatch.LeaderRequiredException;
import io.synap.server.core.dispatch.RequestCancellation;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.hook.HookSession;
import io.synap.server.core.logging.RequestIdGenerator;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.Authenticator;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.transport.websocket.ForwardedRequestHeader.ReplyHeader;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to execute a command that arrived in a WebSocket message. It executes the command locally or passes it to
 * the {@link ShardGroupForwarder}, and sends the reply. Confined to its event loop.
 *
 * <p>The connection is either a client's own, or a <em>forwarding link</em> that another node has opened for one of its
 * clients. On a link, {@code linkServer()} is not null, each request has a forwarding header, and a request that cannot
 * run here may be returned to the sender.
 *
 * <p>The <em>path subscription</em> is the subscription that the WebSocket's URL has opened; it can have commands of
 * its own. A <em>resubscription</em> is an internal repeat of a subscribe request after a failover.
 */
final class WebSocketCommandCall extends WebSocketCall {
    /** The limit of forwarding attempts for a request. Each retry follows a shard migration. */
    private static final int ATTEMPTS_MAX = 100;

    private final SubprotocolCodec.Request request;
    private final IdempotencySessionId session;
    private final long requestNumber;

    /** The header with which another node has forwarded the request; null if it came directly from a client. */
    private final @Nullable ForwardedRequestHeader forwardingHeader;

    /** If this call is a cancel of a forwarded request, the number of that request; otherwise 0. */
    long cancelTargetNumber;

    /** If this call is a cancel, whether another node has already cancelled its target. */
    boolean isTargetCancelled;

    /** The remaining time to route this request to the node that executes it. All attempts share this timeout. */
    long routingNanosLeft = ForwardedRequest.ROUTING_TIMEOUT_NANOS;

    /** The shard by which a follower sends the request, or {@link ShardGroupTopology#LEADER}. */
    int routingShard = ShardGroupTopology.LEADER;

    private int attempts;

    /** The number of times that the request was in flight on a leader that was lost. */
    private int failoverRetries;

    /** The position from which the subscription resumes; null unless this call resumes one. */
    private @Nullable SubscriptionProgress resumePosition;

    /**
     * The epoch of the transaction that the request belongs to, which tells whether a failover has aborted it. It is
     * {@link ConnectionTransactions#NONE} outside a transaction, and negative before {@link #joinTransactionOrThrowIfAborted}.
     */
    private long transactionEpoch = -1;

    private boolean resubscription;
    /**
     * Whether the request has a sequence number in an idempotency session, by which the leader deduplicates retries.
     */
    private boolean hasSequenceNumber;

    private boolean awaitsEarlierRequests;

    /** Whether the command is specific to the connection's path subscription. */
    private boolean forPathSubscription;

    private JsonObjectReader payload = JsonObjectReader.of(null);

    /** The result of {@link #shards()}; null until it is needed. */
    private @Nullable CommandShards shards;

    /**
     * Whether this is a short command of the hivellm/synap-compatible API: it has no reply, and an error is sent as an
     * event.
     */
    private boolean isShortCommand;

    private DurabilityRequirement durability = DurabilityRequirement.DEFAULT;

    private @Nullable SynapException error;

    /**
     * Creates the first attempt of a request.
     *
     * @param session the idempotency session that the connection named last
     * @param requestNumber the position of the request on its connection, from 1
     */
    WebSocketCommandCall(
            WebSocketConnection connection,
            SubprotocolCodec.Request request,
            IdempotencySessionId session,
            long requestNumber,
            @Nullable ForwardedRequestHeader forwardingHeader) {
        super(connection);
        this.request = request;
        this.session = session;
        this.requestNumber = requestNumber;
        this.forwardingHeader = forwardingHeader;
        if (forwardingHeader != null) {
            waitedMillis = forwardingHeader.waitedMillis();
            failoverRetries = forwardingHeader.retry() ? 1 : 0;
            resumePosition = forwardingHeader.progress();
            // Mark a replayed login as part of the link's setup.
            setForwardingHandshake(forwardingHeader.isLogin());
            subscriptionName(forwardingHeader.subscription().isEmpty() ? null : forwardingHeader.subscription());
        }
    }

    /** Counts the time since the arrival of the request towards its timeouts. */
    WebSocketCommandCall withArrivalTime(long arrivalNanos) {
        queuedNanos = startNanos() - arrivalNanos;
        waitedMillis += TimeUnit.NANOSECONDS.toMillis(queuedNanos);
        return this;
    }

    /** A new attempt of the same request. */
    WebSocketCommandCall newAttempt() {
        WebSocketCommandCall next =
                new WebSocketCommandCall(connection, request, session, requestNumber, forwardingHeader);
        next.attempts = attempts + 1;
        next.routingNanosLeft = routingNanosLeft;
        next.waitedMillis = ageMillis();
        next.subscriptionName(subscriptionName());
        next.failoverRetries = failoverRetries;
        next.transactionEpoch = transactionEpoch;
        next.resumePosition = resumePosition;
        next.resubscription = resubscription;
        next.isTargetCancelled = isTargetCancelled;
        return next;
    }

    /** A request that opens the same subscription again. Its reply is not for the client. */
    WebSocketCommandCall newResubscription(SubscriptionProgress from) {
        WebSocketCommandCall next = newAttempt();
        next.setCommand(Objects.requireNonNull(command()), executor().registry().counter(commandName()));
        next.routingShard = routingShard;
        next.attempts = 0;
        next.routingNanosLeft = ForwardedRequest.ROUTING_TIMEOUT_NANOS;
        // A resubscription is the first retry after a failover.
        next.failoverRetries = 1;
        next.resumePosition = from;
        next.resubscription = true;
        return next;
    }

    boolean isResubscription() {
        return resubscription;
    }

    /** Returns the shards that follow from the request's arguments. */
    CommandShards shards() {
        CommandSpec command = command();
        if (shards == null && command != null) {
            shards = CommandShards.of(command, payload);
        }
        return Objects.requireNonNullElse(shards, CommandShards.UNKNOWN);
    }

    boolean hasSequenceNumber() {
        return hasSequenceNumber;
    }

    boolean isForPathSubscription() {
        return forPathSubscription;
    }

    /** Returns whether the call runs locally once the connection's earlier forwarded requests have their replies. */
    boolean awaitsEarlierRequests() {
        return awaitsEarlierRequests;
    }

    /**
     * Returns whether the command grants subscription credit or cancels a request. Such commands neither wait for
     * others nor delay them.
     */
    boolean isFlowControl() {
        return commandName().equals("subscription.credit") || RequestCancellation.CANCEL.equals(command());
    }

    int failoverRetries() {
        return failoverRetries;
    }

    void countFailoverRetry() {
        failoverRetries++;
    }

    @Override
    protected boolean isPipelined() {
        return true;
    }

    @Override
    protected boolean isFailoverRetry() {
        return failoverRetries > 0;
    }

    @Nullable
    ForwardedRequestHeader forwardingHeader() {
        return forwardingHeader;
    }

    /**
     * Creates the header for forwarding this request.
     *
     * @param shards the bit mask of the request's shards
     * @param reopened the shards for which the receiver has returned requests, and may execute them again
     */
    ForwardedRequestHeader newForwardingHeader(long shards, long reopened, boolean toOwnLeader) {
        String openedSubscription = Objects.requireNonNullElse(subscriptionName(), "");
        List<String> subscribedNames = toOwnLeader ? WebSocketRequestRouting.subscribedNames(this) : List.of();
        return new ForwardedRequestHeader(
                requestNumber,
                shards,
                reopened,
                ageMillis(),
                openedSubscription,
                isFailoverRetry(),
                resumePosition,
                subscribedNames);
    }

    @Override
    protected boolean isSubscribedTo(PermissionDomain domain, byte[] name) {
        return super.isSubscribedTo(domain, name)
                || (forwardingHeader != null
                        && forwardingHeader
                                .subscribedNames()
                                .contains(HexFormat.of().formatHex(name)));
    }

    /**
     * Decides whether the command runs here (LOCAL), here after a Raft ReadIndex (FENCED), or goes to the forwarder
     * (FORWARDED). Also sets {@link #awaitsEarlierRequests}, and names a subscription that the leader will serve.
     */
    @Override
    protected RequestRoute route(CommandSpec command) {
        RequestRoute route = WebSocketRequestRouting.route(this, command);
        awaitsEarlierRequests = (route == RequestRoute.FENCED || (route == RequestRoute.LOCAL && !isFlowControl()))
                && connection.pipeline().hasForwardedBefore(requestNumber, ForwardedRequest::isSequential);
        if (route == RequestRoute.FORWARDED && connection.pipeline().linkServer() == null) {
            // On a node that was just elected, these commands wait for the requests in flight on the former leader.
            awaitsEarlierRequests = command.has(CommandTrait.ON_MEMBER) || command.family() == CommandFamily.CONNECTION;
            if (command.has(CommandTrait.LEADER_SUBSCRIPTION)) {
                subscriptionName(connection.subscriptionRegistry().chooseName(payload, subscriptionName()));
            }
        }
        // A local command that must wait is queued in the forwarder too, which executes it here when its turn comes.
        return awaitsEarlierRequests ? RequestRoute.FORWARDED : route;
    }

    @Override
    protected CompletableFuture<Long> nextReadFence(MemberLinks links) {
        return connection.pipeline().getOrCreateFailover().getOrRequestReadFence(links);
    }

    long requestNumber() {
        return requestNumber;
    }

    /** The time since the first attempt. */
    long ageMillis() {
        return waitedMillis + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos());
    }

    boolean hasId(String id) {
        return id.equals(request.id());
    }

    @Override
    public boolean cancel(String id) {
        boolean cancelled = isTargetCancelled || connection.pipeline().cancel(id, this);
        // Starts this reply again, because the cancelled request's reply may have overwritten the shared output buffer.
        reset();
        connection.codec().begin(out(), request);
        return cancelled;
    }

    /** Returns the request encoded as a single message, without the other requests of its batch. */
    byte[] encodeAsSingleMessage() {
        return request.toSingleMessage(session);
    }

    @Override
    protected void handle() {
        ShardAccessor access = executor().access();
        // Blocks local access to the shards of earlier forwarded requests, so that this command cannot overtake them.
        access.setShardsTreatedAsMigrating(connection.pipeline().pendingShardMaskBefore(requestNumber));
        try {
            forwardOrExecute();
        } finally {
            access.setShardsTreatedAsMigrating(0);
        }
    }

    /**
     * Queues the request for the node that serves the shard, or returns it to the node that sent it. Returns false if
     * it cannot be forwarded.
     */
    @Override
    protected boolean forward(int shard) {
        boolean toLeader = shard == ShardGroupTopology.LEADER;
        if ((forPathSubscription && !toLeader) || connection.isClosing() || attempts > ATTEMPTS_MAX) {
            return false;
        }
        closeLargeBody();
        ForwardingLinkServer link = connection.pipeline().linkServer();
        // Only an active leader forwards another node's request further, and only for a relay of its own group.
        // Otherwise the sender gets the request back.
        if (link != null
                && forwardingHeader != null
                && cancelTargetNumber == 0
                && (!link.isFromRelay()
                        || link.isDraining()
                        || connection.endpoint().isFollower())) {
            if (!resubscription) {
                link.returnToSender(forwardingHeader, link.isFromRelay() ? ShardGroupTopology.LEADER : shard);
            }
            abandon();
            return true;
        }
        if (forPathSubscription && link == null) {
            connection.pipeline().getOrCreateFailover().forwardPathSubscription();
        }
        // The mask has this shard and the other shards that the command could not access here.
        long refused = toLeader ? 0 : 1L << shard | executor().access().refusedShards();
        connection.pipeline().getOrCreateForwarder().enqueue(this, shard, refused);
        return true;
    }

    /**
     * Limits the size of a login request, because it is retained: a member replays it to other nodes, and password
     * verification holds it even after a disconnect.
     */
    private void checkLoginSize() {
        if (encodeAsSingleMessage().length > Authenticator.CREDENTIAL_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED, "a login has at most " + Authenticator.CREDENTIAL_BYTES_MAX + " bytes");
        }
    }

    @Override
    protected void retainedBy(CompletionStage<?> stage) {
        super.retainedBy(stage);
        if (ConnectionCommandDescriptors.isLogin(commandName()) && payload.has("token")) {
            connection.pipeline().awaitTokenLogin(this);
        }
    }

    private void forwardOrExecute() {
        String command = request.command();
        if (command.isEmpty()) {
            throw JsonObjectReader.invalid("field 'command' is missing or not a string");
        }
        if (ConnectionCommandDescriptors.isLogin(command)) {
            checkLoginSize();
        } else if (hookSession() != null) {
            // Let the application's backend authorize the connection, if it has not done so yet.
            callConnectHook();
        }
        CommandExecutor executor = connection.endpoint().commands();
        SubscriptionHandle pathSubscription = connection.pathSubscription();
        // A command name that is not in the registry is taken as a command of the path subscription.
        forPathSubscription = (pathSubscription != null || connection.pipeline().isPathForwarded())
                && executor.registry().find(command) == null;
        SubscriptionHandle.Command pathCommand =
                pathSubscription != null && forPathSubscription ? pathSubscription.command(command) : null;
        IdempotencySequencer sequencer = request.session(session);
        setAttempt(request.attempt());
        durability = request.durability();
        isShortCommand = forPathSubscription && connection.dialect() == ApiDialect.SHORT;
        // A command of the path subscription takes its arguments from the whole message.
        payload = forPathSubscription ? request.all() : request.payload();
        payload = resumePosition == null ? payload : resumePosition.applyTo(payload);
        hasSequenceNumber = sequencer != null;
        // The leader serves the path subscription, so its commands must go there too.
        if (forPathSubscription && pathSubscription == null) {
            throw new LeaderRequiredException();
        }
        if (connection.endpoint().isClusterMember()) {
            joinTransactionOrThrowIfAborted(command);
        }
        CommandSpec spec = pathCommand == null
                ? executor.registry().require(command).spec()
                : CommandCatalogue.get(pathCommand.name());
        setCommand(spec, executor.registry().counter(spec.name()));
        RequestRoute route = connection.endpoint().isClusterMember() ? route(spec) : RequestRoute.UNROUTED;
        // Backpressure also applies to a forwarded command, because this node buffers its reply.
        if (route == RequestRoute.FORWARDED
                && !executor.mustWait(this, spec)
                && tryForward(ShardGroupTopology.LEADER)) {
            return;
        }
        connection.codec().begin(out(), request);
        if (pathCommand == null) {
            executor.execute(this, command, route, sequencer, this);
        } else {
            executor.execute(this, pathCommand, route, sequencer, this);
        }
        if (!isDeferred() && largeBody() == null) {
            endResult();
        }
    }

    /**
     * Associates the request with the connection's open transaction, if any, and throws if a leader change has aborted
     * it.
     */
    private void joinTransactionOrThrowIfAborted(String name) {
        if (transactionEpoch < 0) {
            boolean tracks = connection.pipeline().failoverIfUsed() != null || name.startsWith("transaction.");
            CommandRegistry.Entry command = tracks ? executor().registry().find(name) : null;
            transactionEpoch = command == null
                    ? ConnectionTransactions.NONE
                    : connection.pipeline().getOrCreateFailover().transactions.track(command.spec(), payload);
        }
        if (isInAbortedTransaction()) {
            throw JsonObjectReader.invalid("the transaction was discarded: the leader has changed");
        }
    }

    boolean isInTransaction() {
        return transactionEpoch >= 0 && transactionEpoch != ConnectionTransactions.NONE;
    }

    boolean isInAbortedTransaction() {
        return isInTransaction()
                && connection.pipeline().getOrCreateFailover().transactions.isAborted(transactionEpoch);
    }

    @Override
    protected DurabilityRequirement durability() {
        return durability;
    }

    @Override
    protected void addReplicaAcks(int count) {
        if (largeBody() == null) {
            connection.codec().addReplicaAcks(out(), count);
        }
    }

    @Override
    protected @Nullable String clientTraceparent() {
        return request.traceparent();
    }

    @Override
    protected void endResult() {
        connection.codec().end(out());
    }

    @Override
    public ApiDialect dialect() {
        return isShortCommand ? ApiDialect.SHORT : ApiDialect.REST;
    }

    @Override
    public JsonObjectReader payload() {
        return payload;
    }

    /** A resumed subscription was checked when it began, and has a cursor added since. */
    @Override
    public boolean hasCheckedArguments() {
        return resumePosition != null;
    }

    @Override
    public OperationRequester requester() {
        return request.hasGeneratedId() || request.id() == null
                ? CommandEnvelope.requesterFromArguments(payload, OperationRequester.NOBODY)
                : CommandEnvelope.requester(request.id(), payload, OperationRequester.NOBODY);
    }

    @Override
    protected boolean hasClientRequestId() {
        return !request.hasGeneratedId() && super.hasClientRequestId();
    }

    @Override
    public String requestId() {
        String id = request.id();
        return id != null && RequestIdGenerator.isValid(id) ? id : "";
    }

    /** A call may change data if it has a sequence number, can block for a delivery, or writes. */
    @Override
    protected boolean isResentWrite() {
        return isFailoverRetry()
                && !isResubscription()
                && connection.endpoint().servesOwnClients()
                && (hasSequenceNumber() || mayWait() || ForwardedRequest.writes(this));
    }

    @Override
    protected void writeError(ErrorCode code, String detail) {
        reset();
        withdrawSubscription();
        markFailed(code);
        error = new SynapException(code, detail);
        connection.codec().fail(out(), request, code, detail);
    }

    /**
     * Completes the call, and sends its reply once the write-ahead log is synced to this position. Short commands,
     * replayed logins and resubscriptions get no reply.
     */
    @Override
    protected void send(long position) {
        boolean resumable = !hasFailed()
                && connection.endpoint().isClusterMember()
                && ConnectionFailover.prepareSubscriptionForFailover(this, resumePosition);
        recordCompletion(System.nanoTime() - startNanos());
        endSpan();
        SynapException failure = error;
        if (failure != null) {
            connection.endpoint().metrics().refused(failure.code());
        }
        if (failure != null
                && connection.endpoint().isClusterMember()
                && connection.pipeline().getOrCreateFailover().handleFailoverError(this, failure.code())) {
            connection.pipeline().complete(this);
            return;
        }
        if (ConnectionCommandDescriptors.isLogin(commandName())
                && !hasFailed()
                && connection.endpoint().isClusterMember()) {
            // Saves the login, so that it can be replayed on forwarding links.
            connection.pipeline().saveLoginForReplay(encodeAsSingleMessage());
            connection.protocolUpgrade().renewToken(payload.textOrNull("token"));
        }
        ForwardingLinkServer link = connection.pipeline().linkServer();
        if (isShortCommand || (link != null && isCancelled())) {
            connection
                    .pipeline()
                    .completeWithoutReply(this, failure == null || isCancelled() ? null : new PublishedError(failure));
            if (link != null && forwardingHeader != null) {
                link.send(isCancelled() ? ReplyHeader.CANCELLED : ReplyHeader.DONE, forwardingHeader.number());
                connection.flushWhenCommitted(position);
            }
            return;
        }
        if (link != null && forwardingHeader != null && forwardingHeader.isLogin()) {
            connection.pipeline().completeWithoutReply(this, null);
            link.onLoginCompleted(failure == null ? null : failure.code());
            return;
        }
        beforeReply(!hasFailed());
        if (resubscription) {
            connection.pipeline().completeWithoutReply(this, null);
            startSubscription();
            return;
        }
        if (link != null && resumable) {
            reportSubscriptionProgress(link);
        }
        LargeValueBody body = largeBody();
        connection
                .pipeline()
                .sendReply(this, body == null ? null : connection.codec().largeReply(request, body), position);
        startSubscription();
        // If the application's backend has refused the client, close the connection after the error reply.
        HookSession hookSession = failure == null ? null : hookSession();
        if (failure != null && hookSession != null && hookSession.isRefused()) {
            connection.close(CloseCode.of(failure.code()), String.valueOf(failure.getMessage()));
        }
    }

    private void reportSubscriptionProgress(ForwardingLinkServer link) {
        String name = Objects.requireNonNull(subscriptionName());
        link.progress(
                name,
                SubscriptionProgress.of(
                        Objects.requireNonNull(connection.subscriptionRegistry().sink(name))));
    }

    /**
     * Called before the reply, on whichever node the request was executed. Sends the reply header on a forwarding link,
     * and interrupts a subscription that could not be resumed.
     */
    void beforeReply(boolean subscribed) {
        ForwardingLinkServer link = connection.pipeline().linkServer();
        if (resubscription && !subscribed) {
            connection
                    .pipeline()
                    .getOrCreateFailover()
                    .endSubscriptionWithLeaderLost(Objects.requireNonNull(subscriptionName()), forwardingHeader);
        } else if (link != null && forwardingHeader != null) {
            if (resubscription) {
                link.onSubscriptionResumed(forwardingHeader);
            } else {
                link.announceReply(forwardingHeader, subscribed ? subscriptionName() : null);
            }
        }
    }
}
