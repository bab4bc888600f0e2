package io.synap.server.websocket;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.SessionId;
import io.synap.server.call.CommandLoop;
import io.synap.server.call.Dialect;
import io.synap.server.call.Durability;
import io.synap.server.call.Envelope;
import io.synap.server.call.LiveEvent;
import io.synap.server.call.LiveSubscription;
import io.synap.server.completion.Requester;
import io.synap.server.hook.Visit;
import io.synap.server.logging.RequestIds;
import io.synap.server.node.Access;
import io.synap.server.node.SessionRequest;
import io.synap.server.value.Fields;
import io.synap.server.value.LargeBody;
import io.synap.server.value.ValueOutput;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A command that arrived in a message. Confined to its event loop. */
final class RequestCall extends SocketCall {
    /** How often a request can come back from other groups and be forwarded again. Each time a shard has moved. */
    private static final int ATTEMPTS_MAX = 100;

    private final FrameCodec.Request request;
    private final SessionId session;
    private final long number;

    /** Null unless another group has forwarded the request. */
    private final @Nullable Ticket ticket;

    private long waitedMillis;
    private int attempts;

    /** Whether it is a command that only the subscription of the path knows. */
    private boolean forPath;

    private Fields payload = Fields.of(null);
    /**
     * Whether this is a short command of the hivellm/synap-compatible API: it has no reply, and an error is sent as an
     * event.
     */
    private boolean published;

    private Durability durability = Durability.DEFAULT;

    private @Nullable SynapException error;

    /** An error in the format of the hivellm/synap-compatible API. */
    private static final class PublishedError extends LiveEvent {
        private final SynapException reason;

        PublishedError(SynapException reason) {
            super("error", null);
            this.reason = reason;
        }

        @Override
        protected void members(ValueOutput out) {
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
    RequestCall(
            WebSocketConnection connection,
            FrameCodec.Request request,
            SessionId session,
            long number,
            @Nullable Ticket ticket) {
        super(connection);
        this.request = request;
        this.session = session;
        this.number = number;
        this.ticket = ticket;
        if (ticket != null) {
            waitedMillis = ticket.waitedMillis();
            subscriptionName(ticket.subscription().isEmpty() ? null : ticket.subscription());
        }
    }

    /** A new attempt of the same request. */
    RequestCall again() {
        RequestCall next = new RequestCall(connection, request, session, number, ticket);
        next.attempts = attempts + 1;
        next.waitedMillis = ageMillis();
        next.subscriptionName(subscriptionName());
        return next;
    }

    long number() {
        return number;
    }

    /** How long ago the first attempt began. */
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
        Access access = commandLoop().access();
        access.bar(connection.commands().shardsBefore(number));
        try {
            execute();
        } finally {
            access.bar(0);
        }
    }

    @Override
    protected boolean passOn(int shard) {
        if (forPath || connection.isClosing() || attempts > ATTEMPTS_MAX) {
            return false;
        }
        closeLarge();
        LinkEnd link = connection.commands().link();
        if (link != null && ticket != null) {
            link.giveBack(ticket, shard);
            abandon();
        } else {
            connection
                    .commands()
                    .passOn(this, shard, 1L << shard | commandLoop().access().refusedShards());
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
            throw Fields.invalid("field 'command' is missing or not a string");
        }
        if (visit() != null && !command.equals("connection.auth")) {
            connect();
        }
        CommandLoop commands = connection.loop().commands();
        LiveSubscription own = connection.pathSubscription();
        forPath = own != null && commands.commands().find(command) == null;
        LiveSubscription.Command ofPath = own != null && forPath ? own.command(command) : null;
        SessionRequest inSession = request.session(session);
        durability = request.durability();
        published = forPath && connection.dialect() == Dialect.SHORT;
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
    protected Durability durability() {
        return durability;
    }

    @Override
    protected void copies(int count) {
        if (large() == null) {
            connection.codec().copies(out(), count);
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
    public Dialect dialect() {
        return published ? Dialect.SHORT : Dialect.REST;
    }

    @Override
    public Fields payload() {
        return payload;
    }

    @Override
    public Requester requester() {
        // The ids of binary requests are unique only within their connection.
        String named = connection.codec().isBinary() ? payload.textOrNull("request_id") : request.id();
        return Envelope.requester(named, payload, Requester.NOBODY);
    }

    @Override
    public String requestId() {
        String id = request.id();
        return id != null && RequestIds.isValid(id) ? id : "";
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
        LinkEnd link = connection.commands().link();
        if (link != null && ticket != null) {
            if (ticket.isLogin()) {
                connection.commands().executed(this, null);
                link.loggedIn(!hasFailed());
                return;
            }
            link.answers(ticket, hasFailed() ? null : subscriptionName());
        } else if (commandName().equals("connection.auth")
                && !hasFailed()
                && connection.loop().isMember()) {
            connection.commands().loggedIn(encoded());
        }
        LargeBody body = large();
        connection
                .commands()
                .answered(this, body == null ? null : connection.codec().large(request, payload, body), position);
        startSubscription();
        Visit visit = wrong == null ? null : visit();
        if (wrong != null && visit != null && visit.isRefused()) {
            connection.close(CloseCode.of(wrong.code()), String.valueOf(wrong.getMessage()));
        }
    }
}
