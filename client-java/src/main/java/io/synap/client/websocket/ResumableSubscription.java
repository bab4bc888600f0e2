package io.synap.client.websocket;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.transport.Command;
import io.synap.client.transport.Feed;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.BadFrameException;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import io.synap.client.wire.WireValue;
import io.synap.protocol.error.ErrorCode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One subscription. Thread-safe.
 *
 * <p>It waits for a connection, is opened, and waits again when the connection is lost. If the server had accepted it
 * before and now returns a temporary error or LIMIT_REACHED, it is retried. A permanent error ends it, for example an
 * expired cursor or a deleted room.
 */
final class ResumableSubscription implements Feed {
    private static final System.Logger LOG = System.getLogger(WebSocketTransport.class.getName());
    private static final Command CREDIT = Command.once("subscription.credit");
    private static final Command CLOSE = Command.once("subscription.close");
    private static final long RETRY_NANOS_MIN = 50_000_000;
    private static final long RETRY_NANOS_MAX = 5_000_000_000L;

    private enum State {
        WAITING,
        OPENING,
        OPEN,
        OVER
    }

    private final ClientSubscriptionRegistry subscriptionRegistry;
    private final ClientCallSender callSender;
    private final Request request;
    private final Command command;
    private final SerialSubscriptionListener told;
    private final long deadlineNanos;
    private final long firstDeadline;
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    // Guarded by this.
    private State state = State.WAITING;
    private @Nullable WebSocketClientConnection on;
    private String name = "";
    private final SubscriptionResumePosition position;
    private boolean openedBefore;
    /** Whether a limit of the server has ended or refused it since it was last open. */
    private boolean isLimited;

    private long retryNanos = RETRY_NANOS_MIN;
    private long dueNanos;
    /** Credit that the server does not know of yet, while another message with credit is being sent. */
    private long unsentCredit;

    private boolean sendingCredit;
    /** The next message with credit replaces the server's remaining credit. */
    private boolean revoking;

    ResumableSubscription(
            ClientSubscriptionRegistry subscriptionRegistry,
            ClientCallSender callSender,
            Request request,
            Listener listener,
            long deadlineNanos) {
        this.subscriptionRegistry = subscriptionRegistry;
        this.callSender = callSender;
        this.request = request;
        this.command = Command.once(request.command().name());
        this.told = new SerialSubscriptionListener(listener);
        this.position = new SubscriptionResumePosition(request.cursor());
        this.deadlineNanos = deadlineNanos;
        this.firstDeadline = System.nanoTime() + deadlineNanos;
    }

    /** Starts to open it. */
    void subscribe(WebSocketClientConnection next) {
        int credit = told.credit(request.credit());
        Arguments arguments;
        String now;
        synchronized (this) {
            arguments = position.applyTo(request.arguments());
            if (state != State.WAITING) {
                now = "";
            } else {
                state = State.OPENING;
                on = next;
                name = subscriptionRegistry.name(this);
                unsentCredit = 0;
                sendingCredit = false;
                revoking = false;
                now = name;
                arguments.text("subscription", name).integer("credit", credit);
            }
        }
        if (now.isEmpty()) {
            subscriptionRegistry.opened(next);
            return;
        }
        Call<Value> call = call(command, arguments);
        var _ = call.whenComplete((description, failure) -> {
            if (failure != null) {
                refused(next, now, failure);
            } else if (description instanceof Value.Structure) {
                opened(next, now, description);
            } else {
                refused(next, now, new BadFrameException(command + " received the invalid answer " + description));
            }
            subscriptionRegistry.opened(next);
        });
        callSender.sendFirst(new OutboundClientCall(call, next));
    }

    private Call<Value> call(Command asked, Arguments arguments) {
        return new Call<>(asked, arguments, WireValue::tree, System.nanoTime() + deadlineNanos);
    }

    private void opened(WebSocketClientConnection where, String as, Value description) {
        boolean wanted;
        synchronized (this) {
            if (on != where || !name.equals(as)) {
                return;
            }
            wanted = state == State.OPENING;
            if (wanted) {
                state = State.OPEN;
                openedBefore = true;
                // The same limit can end it again at once, so only an event resets the backoff then.
                retryNanos = isLimited ? retryNanos : RETRY_NANOS_MIN;
                isLimited = false;
                position.opened(description);
            }
        }
        if (!wanted) {
            sendClose(where, as);
            return;
        }
        told.opened(description);
        sendCredit();
    }

    private void refused(WebSocketClientConnection where, String as, Throwable failure) {
        SynapClientException reason = failure instanceof SynapClientException known
                ? known
                : SynapClientException.of(ClientFault.PROTOCOL_BROKEN, String.valueOf(failure.getMessage()), failure);
        boolean again;
        boolean missed;
        synchronized (this) {
            if (on != where || !name.equals(as)) {
                return;
            }
            // The loss was reported before this was sent on that connection, or the sender was late.
            missed = state != State.OVER && reason.is(ClientFault.CONNECTION_LOST);
            if (missed) {
                state = State.WAITING;
            }
            again = !missed && state != State.OVER && openedBefore && isTransient(reason);
            if (!again) {
                // No opening is in flight, so its end needs no close.
                on = null;
            }
        }
        if (missed) {
            subscriptionRegistry.forget(as);
            subscriptionRegistry.reopen(this);
        } else if (again) {
            warnOfLimit(reason);
            reopen(where, as);
        } else {
            end(Optional.of(reason));
            if (reason.is(ClientFault.DEADLINE_PASSED)) {
                // The server can still open it, and would lease messages to it.
                sendClose(where, as);
            } else {
                closed.complete(null);
            }
        }
    }

    private static boolean isTransient(SynapClientException reason) {
        return reason.kind() == ErrorCode.Kind.UNAVAILABLE
                || reason.kind() == ErrorCode.Kind.INDETERMINATE
                || reason.is(ErrorCode.LIMIT_REACHED);
    }

    /** A limit can last until an operator acts, so each interruption by one is logged. */
    private void warnOfLimit(SynapClientException reason) {
        synchronized (this) {
            if (isLimited || !reason.is(ErrorCode.LIMIT_REACHED)) {
                return;
            }
            isLimited = true;
        }
        LOG.log(System.Logger.Level.WARNING, "retrying a subscription ({0}): {1}", command.name(), reason.detail());
    }

    /** Opens it again on the same connection, after a pause. */
    private void reopen(WebSocketClientConnection where, String as) {
        boolean wasOpen;
        synchronized (this) {
            if (state == State.OVER || on != where || !name.equals(as)) {
                return;
            }
            wasOpen = state == State.OPEN;
            state = State.WAITING;
            dueNanos = System.nanoTime() + retryNanos;
            retryNanos = Math.min(RETRY_NANOS_MAX, 2 * retryNanos);
        }
        subscriptionRegistry.forget(as);
        sendClose(where, as);
        if (wasOpen) {
            told.interrupted();
        }
        subscriptionRegistry.later(this);
    }

    synchronized boolean isDue(long now) {
        return dueNanos - now <= 0;
    }

    /** Whether it should stop waiting for a connection. Only a subscription that was never open gives up. */
    synchronized boolean hasWaitedTooLong(long now) {
        return state == State.WAITING && !openedBefore && firstDeadline - now <= 0;
    }

    /** The connection is lost. */
    void interrupted() {
        boolean wasOpen;
        synchronized (this) {
            if (state == State.OVER) {
                return;
            }
            wasOpen = state == State.OPEN;
            state = State.WAITING;
            on = null;
        }
        if (wasOpen) {
            told.interrupted();
        }
    }

    void event(WireEvent event) {
        WebSocketClientConnection where;
        boolean isNew;
        boolean isEnd = event.type().equals("end");
        synchronized (this) {
            where = on;
            if (state != State.OPEN || where == null || !name.equals(event.subscription())) {
                return;
            }
            isNew = position.passed(event);
            retryNanos = isEnd ? retryNanos : RETRY_NANOS_MIN;
        }
        if (!isNew) {
            credit(1);
            return;
        }
        if (!isEnd) {
            told.event(event);
            return;
        }
        SynapClientException reason = SynapClientException.ofServer(
                event.get("code").text(), event.get("error").text());
        if (isTransient(reason)) {
            warnOfLimit(reason);
            reopen(where, event.subscription());
        } else {
            end(Optional.of(reason));
        }
    }

    @Override
    public void credit(long amount) {
        synchronized (this) {
            if (state != State.OPEN && state != State.OPENING) {
                return;
            }
            unsentCredit += amount;
        }
        sendCredit();
    }

    @Override
    public void revokeCredit() {
        synchronized (this) {
            unsentCredit = 0;
            revoking = true;
        }
        sendCredit();
    }

    /** Sends credit to the server, one message at a time. */
    private void sendCredit() {
        WebSocketClientConnection where;
        String as;
        Arguments arguments;
        synchronized (this) {
            where = on;
            if (state != State.OPEN || where == null || sendingCredit || (unsentCredit == 0 && !revoking)) {
                return;
            }
            as = name;
            arguments = Arguments.none().text("subscription", as).integer("credit", unsentCredit);
            if (revoking) {
                arguments.flag("replace", true);
            }
            revoking = false;
            unsentCredit = 0;
            sendingCredit = true;
        }
        tell(where, CREDIT, arguments, RETRY_NANOS_MIN, failure -> credited(where, as, failure));
    }

    /** Sends a command about the subscription, and again while the server refuses it for the moment, as a rate limit does. */
    private void tell(
            WebSocketClientConnection where,
            Command asked,
            Arguments arguments,
            long pauseNanos,
            Consumer<@Nullable Throwable> done) {
        Call<Value> call = call(asked, arguments);
        var _ = call.whenComplete((answer, failure) -> {
            if (failure instanceof SynapClientException known
                    && known.kind() == ErrorCode.Kind.UNAVAILABLE
                    && !known.is(ClientFault.CLIENT_CLOSED)
                    && callSender.connection() == where) {
                long longer = Math.min(RETRY_NANOS_MAX, 2 * pauseNanos);
                subscriptionRegistry.repeat(pauseNanos, () -> tell(where, asked, arguments, longer, done));
            } else {
                done.accept(failure);
            }
        });
        callSender.sendOwn(new OutboundClientCall(call, where));
    }

    private void credited(WebSocketClientConnection where, String as, @Nullable Throwable failure) {
        synchronized (this) {
            if (on != where || !name.equals(as)) {
                return;
            }
            sendingCredit = false;
        }
        if (failure instanceof SynapClientException known && known.kind() == ErrorCode.Kind.INDETERMINATE) {
            // It is unknown how many events the server may send now, so the subscription is opened again.
            reopen(where, as);
        } else if (failure == null) {
            sendCredit();
        }
    }

    @Override
    public CompletionStage<Void> close() {
        end(Optional.empty());
        return closed;
    }

    /** Ends the subscription, and notifies the server if it was opened there. */
    void end(Optional<SynapClientException> reason) {
        State was = over();
        if (was == State.OVER) {
            return;
        }
        told.ended(reason);
        WebSocketClientConnection where;
        String as;
        synchronized (this) {
            where = on;
            as = name;
        }
        if (was == State.OPEN && where != null) {
            sendClose(where, as);
        } else if (was != State.OPENING) {
            closed.complete(null);
        } else if (where != null) {
            // So that it precedes the caller's next command. It can overtake a slow opening, whose answer therefore
            // closes it again.
            tell(where, CLOSE, Arguments.none().text("subscription", as), RETRY_NANOS_MIN, _ -> {});
        }
    }

    /** Marks it as ended; returns its previous state. */
    private State over() {
        State was;
        String as;
        synchronized (this) {
            was = state;
            state = State.OVER;
            as = name;
        }
        subscriptionRegistry.remove(this);
        subscriptionRegistry.forget(as);
        return was;
    }

    private void sendClose(WebSocketClientConnection where, String as) {
        // If the server cannot be notified, the closed connection has ended the subscription there.
        tell(where, CLOSE, Arguments.none().text("subscription", as), RETRY_NANOS_MIN, _ -> {
            if (isOver()) {
                closed.complete(null);
            }
        });
    }

    private synchronized boolean isOver() {
        return state == State.OVER;
    }
}
