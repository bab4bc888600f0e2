package io.synap.server.transport.websocket;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.IdempotencySessionId;
import io.synap.server.core.dispatch.CommandEnvelope;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.hook.HookSession;
import io.synap.server.core.logging.RequestIdGenerator;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.ResultEncoder;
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

    private long waitedMillis;
    private int attempts;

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

    /** An error in the format of the hivellm/synap-compatible API. */
    private static final class PublishedError extends SubscriptionEvent {
        private final SynapException reason;

        PublishedError(SynapException reason) {
            super("error", null);
            this.reason = reason;
        }

        @Override
        protected void members(ResultEncoder out) {
            out.name("error")
                    .text(String.valueOf(reason.getMessage()))
                    .name("code")
                    .text(reason.code().name());
        }
    }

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
            subscriptionName(forwardingHeader.subscription().isEmpty() ? null : forwardingHeader.subscription());
        }
    }

    /** A new attempt of the same request. */
    WebSocketCommandCall again() {
        WebSocketCommandCall next = new WebSocketCommandCall(connection, request, session, number, forwardingHeader);
        next.attempts = attempts + 1;
        next.waitedMillis = ageMillis();
        next.subscriptionName(subscriptionName());
        return next;
    }

    long number() {
        return number;
    }

    /** The time since the first attempt. */
    long ageMillis() {
        return waitedMillis + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos());
    }

    @Override
    protected long waitedMillis() {
        return waitedMillis;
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
        if (forPath || connection.isClosing() || attempts > ATTEMPTS_MAX) {
            return false;
        }
        closeLarge();
        ForwardingLinkServer link = connection.commands().link();
        if (link != null && forwardingHeader != null) {
            link.returnToSender(forwardingHeader, shard);
            abandon();
        } else {
            connection
                    .commands()
                    .forward(this, shard, 1L << shard | commandLoop().access().refusedShards());
        }
        return true;
    }

    /** Answers a request that was forwarded, and that no group has executed. */
    void refuse(ErrorCode code) {
        fail(code, code.message());
        send(0);
    }

    private void execute() {
        String command = request.command();
        if (command.isEmpty()) {
            throw JsonObjectReader.invalid("field 'command' is missing or not a string");
        }
        if (hookSession() != null && !command.equals("connection.auth")) {
            connect();
        }
        CommandExecutor commands = connection.loop().commands();
        SubscriptionHandle own = connection.pathSubscription();
        forPath = own != null && commands.commands().find(command) == null;
        SubscriptionHandle.Command ofPath = own != null && forPath ? own.command(command) : null;
        IdempotencySequencer inSession = request.session(session);
        durability = request.durability();
        published = forPath && connection.dialect() == ApiDialect.SHORT;
        payload = ofPath == null ? request.payload() : request.all();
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
        count(System.nanoTime() - startNanos());
        endSpan();
        SynapException wrong = error;
        if (wrong != null) {
            connection.loop().metrics().refused(wrong.code());
        }
        if (wrong != null && connection.loop().isForNextLeader(wrong.code())) {
            // The connection would end in a moment anyway. Without a reply, the client repeats the command on the next.
            connection.commands().done(this);
            connection.close(CloseCode.GOING_AWAY, "another member leads the cluster");
            return;
        }
        if (published) {
            connection.commands().executed(this, wrong == null ? null : new PublishedError(wrong));
            return;
        }
        ForwardingLinkServer link = connection.commands().link();
        if (link != null && forwardingHeader != null) {
            if (forwardingHeader.isLogin()) {
                connection.commands().executed(this, null);
                link.loggedIn(!hasFailed());
                return;
            }
            link.answers(forwardingHeader, hasFailed() ? null : subscriptionName());
        } else if (commandName().equals("connection.auth")
                && !hasFailed()
                && connection.loop().isMember()) {
            connection.commands().loggedIn(encoded());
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
}
