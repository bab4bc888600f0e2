package io.synap.server.transport.websocket;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.IdempotencySessionId;
import io.synap.server.control.account.ConnectionCommandDescriptors;
import io.synap.server.core.dispatch.CommandEnvelope;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.dispatch.LeaderRequiredException;
import io.synap.server.core.dispatch.RequestCancellation;
import io.synap.server.core.dispatch.RequestRoute;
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
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A command that arrived in a message. Confined to its event loop. */
final class WebSocketCommandCall extends WebSocketCall {
    /** The limit of forwarding attempts for a request. Each retry follows a shard migration. */
    private static final int ATTEMPTS_MAX = 100;

    private final SubprotocolCodec.Request request;
    private final IdempotencySessionId session;
    private final long number;

    /** Null unless another group has forwarded the request. */
    private final @Nullable ForwardedRequestHeader forwardingHeader;

    /** Of a cancel that follows a forwarded request: the number of that request. Otherwise 0. */
    long cancelTarget;

    /** Of a cancel: whether another node has ended its target. */
    boolean hasCancelled;

    /** The remainder of the timeout for finding the node that executes it. All its attempts share that timeout. */
    long routingNanosLeft = ForwardedRequest.WAIT_NANOS_MAX;

    private int attempts;

    /** How often a leader was lost with it. */
    private int repeats;

    /** Where its subscription continues; null unless it is resumed. */
    private @Nullable SubscriptionProgress progress;

    /** See {@link ConnectionTransactions#note}; negative until then. */
    private long transactionEpoch = -1;

    private boolean resubscription;
    private boolean numbered;
    private boolean awaitsEarlier;

    /** Whether it is a command that only the subscription of the path knows. */
    private boolean forPath;

    private JsonObjectReader payload = JsonObjectReader.of(null);
    /**
     * Whether this is a short command of the hivellm/synap-compatible API: it has no reply, and an error is sent as an
     * event.
     */
    private boolean published;

    private DurabilityRequirement durability = DurabilityRequirement.DEFAULT;

    private @Nullable SynapException error;

    /**
     * @param session the session that the connection named last
     * @param number its place among the requests of the connection, from 1
     */
    WebSocketCommandCall(
            WebSocketConnection connection,
            SubprotocolCodec.Request request,
            IdempotencySessionId session,
            long number,
            @Nullable ForwardedRequestHeader forwardingHeader) {
        super(connection);
        this.request = request;
        this.session = session;
        this.number = number;
        this.forwardingHeader = forwardingHeader;
        if (forwardingHeader != null) {
            waitedMillis = forwardingHeader.waitedMillis();
            repeats = forwardingHeader.repeat() ? 1 : 0;
            progress = forwardingHeader.progress();
            opensLink(forwardingHeader.isLogin());
            subscriptionName(forwardingHeader.subscription().isEmpty() ? null : forwardingHeader.subscription());
        }
    }

    /** Counts the time since the arrival of the request towards its timeouts. */
    WebSocketCommandCall arrivedAt(long arrivalNanos) {
        queuedNanos = startNanos() - arrivalNanos;
        waitedMillis += TimeUnit.NANOSECONDS.toMillis(queuedNanos);
        return this;
    }

    /** A new attempt of the same request. */
    WebSocketCommandCall again() {
        WebSocketCommandCall next = new WebSocketCommandCall(connection, request, session, number, forwardingHeader);
        next.attempts = attempts + 1;
        next.routingNanosLeft = routingNanosLeft;
        next.waitedMillis = ageMillis();
        next.subscriptionName(subscriptionName());
        next.repeats = repeats;
        next.transactionEpoch = transactionEpoch;
        next.progress = progress;
        next.resubscription = resubscription;
        next.hasCancelled = hasCancelled;
        return next;
    }

    /** A request that opens the same subscription again. Its reply is not for the client. */
    WebSocketCommandCall resubscription(SubscriptionProgress from) {
        WebSocketCommandCall next = again();
        next.counted(Objects.requireNonNull(command()), commandLoop().commands().counter(commandName()));
        next.attempts = 0;
        next.routingNanosLeft = ForwardedRequest.WAIT_NANOS_MAX;
        next.repeats = 1;
        next.progress = from;
        next.resubscription = true;
        return next;
    }

    boolean isResubscription() {
        return resubscription;
    }

    boolean isNumbered() {
        return numbered;
    }

    boolean isForPath() {
        return forPath;
    }

    /** Whether it runs here once the connection's earlier requests are answered. */
    boolean awaitsEarlier() {
        return awaitsEarlier;
    }

    /** Credit and cancels neither wait for other commands nor delay them. */
    boolean isFlowControl() {
        return commandName().equals("subscription.credit") || RequestCancellation.CANCEL.equals(command());
    }

    int repeats() {
        return repeats;
    }

    void repeated() {
        repeats++;
    }

    @Override
    protected boolean isRepeat() {
        return repeats > 0;
    }

    @Nullable
    ForwardedRequestHeader forwardingHeader() {
        return forwardingHeader;
    }

    /** The header with which it is forwarded. */
    ForwardedRequestHeader header(long shards, long reopened, boolean toOwnLeader) {
        String opens = Objects.requireNonNullElse(subscriptionName(), "");
        List<String> followed = toOwnLeader ? WebSocketRequestRouting.followedNames(this) : List.of();
        return new ForwardedRequestHeader(number, shards, reopened, ageMillis(), opens, isRepeat(), progress, followed);
    }

    @Override
    protected boolean follows(PermissionDomain domain, byte[] name) {
        return super.follows(domain, name)
                || (forwardingHeader != null
                        && forwardingHeader.followed().contains(HexFormat.of().formatHex(name)));
    }

    @Override
    protected RequestRoute route(CommandSpec command) {
        RequestRoute route = WebSocketRequestRouting.route(this, command);
        awaitsEarlier = (route == RequestRoute.FENCED || (route == RequestRoute.LOCAL && !isFlowControl()))
                && connection.commands().hasForwardedBefore(number, ForwardedRequest::isSequential);
        if (route == RequestRoute.FORWARDED && connection.commands().link() == null) {
            // On a node that was just elected, these wait for the requests that the former leader had.
            awaitsEarlier = command.has(CommandTrait.ON_MEMBER) || command.family() == CommandFamily.CONNECTION;
            if (command.has(CommandTrait.LEADER_SUBSCRIPTION)) {
                subscriptionName(connection.session().name(payload, subscriptionName()));
            }
        }
        return awaitsEarlier ? RequestRoute.FORWARDED : route;
    }

    @Override
    protected CompletableFuture<Long> nextFence(MemberLinks links) {
        return connection.commands().failover().fence(links);
    }

    long number() {
        return number;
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
        boolean cancelled = hasCancelled || connection.commands().cancel(id, this);
        // The reply of the other request may have used the shared output.
        reset();
        connection.codec().begin(out(), request);
        return cancelled;
    }

    /** The request as a message of its own. */
    byte[] encoded() {
        return request.alone(session);
    }

    @Override
    protected void handle() {
        ShardAccessor access = commandLoop().access();
        access.fenceShards(connection.commands().shardsBefore(number));
        try {
            execute();
        } finally {
            access.fenceShards(0);
        }
    }

    @Override
    protected boolean forward(int shard) {
        boolean toLeader = shard == ShardGroupTopology.LEADER;
        if ((forPath && !toLeader) || connection.isClosing() || attempts > ATTEMPTS_MAX) {
            return false;
        }
        closeLarge();
        ForwardingLinkServer link = connection.commands().link();
        if (link != null
                && forwardingHeader != null
                && cancelTarget == 0
                && (!link.isFromOwnGroup()
                        || link.hasResigned()
                        || connection.loop().isFollower())) {
            if (!resubscription) {
                link.returnToSender(forwardingHeader, link.isFromOwnGroup() ? ShardGroupTopology.LEADER : shard);
            }
            abandon();
            return true;
        }
        if (forPath && link == null) {
            connection.commands().failover().forwardPath();
        }
        connection
                .commands()
                .forward(
                        this,
                        shard,
                        toLeader ? 0 : 1L << shard | commandLoop().access().refusedShards());
        return true;
    }

    /** A member keeps the request for other nodes, and the verification of a password keeps it after a disconnect. */
    private void checkLoginSize() {
        if (encoded().length > Authenticator.CREDENTIAL_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED, "a login has at most " + Authenticator.CREDENTIAL_BYTES_MAX + " bytes");
        }
    }

    private void execute() {
        String command = request.command();
        if (command.isEmpty()) {
            throw JsonObjectReader.invalid("field 'command' is missing or not a string");
        }
        if (ConnectionCommandDescriptors.isLogin(command)) {
            checkLoginSize();
        } else if (hookSession() != null) {
            connect();
        }
        CommandExecutor commands = connection.loop().commands();
        SubscriptionHandle own = connection.pathSubscription();
        forPath = (own != null || connection.commands().isPathForwarded())
                && commands.commands().find(command) == null;
        SubscriptionHandle.Command ofPath = own != null && forPath ? own.command(command) : null;
        IdempotencySequencer inSession = request.session(session);
        attempt(request.attempt());
        durability = request.durability();
        published = forPath && connection.dialect() == ApiDialect.SHORT;
        payload = ofPath == null ? request.payload() : request.all();
        payload = progress == null ? payload : progress.applyTo(payload);
        numbered = inSession != null;
        if (forPath && own == null) {
            throw new LeaderRequiredException();
        }
        if (connection.loop().isMember()) {
            checkTransaction(command);
        }
        connection.codec().begin(out(), request);
        if (ofPath == null) {
            commands.execute(this, command, inSession, this);
        } else {
            commands.execute(this, ofPath, inSession, this);
        }
        if (!isDeferred() && large() == null) {
            endResult();
        }
    }

    private void checkTransaction(String name) {
        if (transactionEpoch < 0) {
            boolean tracks = connection.commands().failoverIfUsed() != null || name.startsWith("transaction.");
            CommandRegistry.Entry command = tracks ? commandLoop().commands().find(name) : null;
            transactionEpoch = command == null
                    ? ConnectionTransactions.NONE
                    : connection.commands().failover().transactions.note(command.spec(), payload);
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
                && connection.commands().failover().transactions.isAborted(transactionEpoch);
    }

    @Override
    protected DurabilityRequirement durability() {
        return durability;
    }

    @Override
    protected void addReplicaAcks(int count) {
        if (large() == null) {
            connection.codec().addReplicaAcks(out(), count);
        }
    }

    @Override
    protected @Nullable String sentTraceparent() {
        return request.traceparent();
    }

    @Override
    protected void endResult() {
        connection.codec().end(out(), payload);
    }

    @Override
    public ApiDialect dialect() {
        return published ? ApiDialect.SHORT : ApiDialect.REST;
    }

    @Override
    public JsonObjectReader payload() {
        return payload;
    }

    @Override
    public OperationRequester requester() {
        // The ids of binary requests are unique only within their connection.
        String named = connection.codec().isBinary() ? payload.textOrNull("request_id") : request.id();
        return CommandEnvelope.requester(named, payload, OperationRequester.NOBODY);
    }

    @Override
    public String requestId() {
        String id = request.id();
        return id != null && RequestIdGenerator.isValid(id) ? id : "";
    }

    @Override
    protected void fail(ErrorCode code, String detail) {
        reset();
        withdrawSubscription();
        failed(code);
        error = new SynapException(code, detail);
        connection.codec().fail(out(), request, code, detail);
    }

    @Override
    protected void send(long position) {
        boolean resumable =
                !hasFailed() && connection.loop().isMember() && ConnectionFailover.trackSubscription(this, progress);
        count(System.nanoTime() - startNanos());
        endSpan();
        SynapException wrong = error;
        if (wrong != null) {
            connection.loop().metrics().refused(wrong.code());
        }
        if (wrong != null
                && connection.loop().isMember()
                && connection.commands().failover().takesError(this, wrong.code())) {
            connection.commands().done(this);
            return;
        }
        if (ConnectionCommandDescriptors.isLogin(commandName())
                && !hasFailed()
                && connection.loop().isMember()) {
            connection.commands().loggedIn(encoded());
            connection.upgrade().renewToken(payload.textOrNull("token"));
        }
        ForwardingLinkServer link = connection.commands().link();
        if (published || (link != null && isCancelled())) {
            connection.commands().executed(this, wrong == null || isCancelled() ? null : new PublishedError(wrong));
            if (link != null && forwardingHeader != null) {
                link.send(isCancelled() ? ReplyHeader.CANCELLED : ReplyHeader.DONE, forwardingHeader.number());
                connection.flush(position);
            }
            return;
        }
        if (link != null && forwardingHeader != null && forwardingHeader.isLogin()) {
            connection.commands().executed(this, null);
            link.loggedIn(wrong == null ? null : wrong.code());
            return;
        }
        announceAnswer(!hasFailed());
        if (resubscription) {
            connection.commands().executed(this, null);
            startSubscription();
            return;
        }
        if (link != null && resumable) {
            String name = Objects.requireNonNull(subscriptionName());
            link.progress(
                    name,
                    SubscriptionProgress.of(
                            Objects.requireNonNull(connection.session().sink(name))));
        }
        LargeValueBody body = large();
        connection
                .commands()
                .answered(this, body == null ? null : connection.codec().large(request, payload, body), position);
        startSubscription();
        HookSession hookSession = wrong == null ? null : hookSession();
        if (wrong != null && hookSession != null && hookSession.isRefused()) {
            connection.close(CloseCode.of(wrong.code()), String.valueOf(wrong.getMessage()));
        }
    }

    /** Precedes the answer, wherever the request was executed. */
    void announceAnswer(boolean subscribed) {
        ForwardingLinkServer link = connection.commands().link();
        if (resubscription && !subscribed) {
            connection.commands().failover().interrupt(Objects.requireNonNull(subscriptionName()), forwardingHeader);
        } else if (link != null && forwardingHeader != null) {
            if (resubscription) {
                link.resumed(forwardingHeader);
            } else {
                link.answers(forwardingHeader, subscribed ? subscriptionName() : null);
            }
        }
    }
}
