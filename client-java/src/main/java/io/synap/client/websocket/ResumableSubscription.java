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
 * A subscription that resumes from its last cursor after a reconnect. Thread-safe.
 *
 * <p>It waits for a connection, is opened, and waits again when the connection is lost. Once the server has accepted
 * it, transient errors and LIMIT_REACHED are retried. A permanent error, such as an expired cursor or a deleted room,
 * ends it.
 *
 * <p>Each subscribe attempt has a unique name, so that responses and events of earlier attempts can be ignored. Credit
 * is the number of events that the server may still send.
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
    private final SerialSubscriptionListener serialListener;
    private final long timeoutNanos;
    private final long firstOpenDeadlineNanos;
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    // Guarded by this.
    private State state = State.WAITING;
    private @Nullable WebSocketClientConnection currentConnection;
    private String currentAttemptName = "";
    private final SubscriptionResumePosition position;
    private boolean openedBefore;
    /** Whether the subscription has hit LIMIT_REACHED since it was last open. */
    private boolean isLimited;

    /** Why the subscription is being retried. */
    private @Nullable SynapClientException outage;

    private long backoffNanos = RETRY_NANOS_MIN;
    private long reopenAtNanos;
    /** The credit accumulated while another credit request is in flight. */
    private long unsentCredit;

    private boolean isCreditRequestInFlight;
    /**
     * Whether the next credit request replaces the server's remaining credit instead of adding to it. Set by
     * {@link #revokeCredit}.
     */
    private boolean shouldReplaceCredit;

    ResumableSubscription(
            ClientSubscriptionRegistry subscriptionRegistry,
            ClientCallSender callSender,
            Request request,
            Listener listener,
            long timeoutNanos) {
        this.subscriptionRegistry = subscriptionRegistry;
        this.callSender = callSender;
        this.request = request;
        this.command = Command.once(request.command().name());
        this.serialListener = new SerialSubscriptionListener(listener);
        this.position = new SubscriptionResumePosition(request.cursor());
        this.timeoutNanos = timeoutNanos;
        this.firstOpenDeadlineNanos = System.nanoTime() + timeoutNanos;
    }

    /** Sends the subscribe request on this connection. */
    void subscribe(WebSocketClientConnection next) {
        int credit = serialListener.credit(request.credit());
        Arguments arguments;
        String attemptName;
        synchronized (this) {
            arguments = position.applyTo(request.arguments());
            if (state != State.WAITING) {
                attemptName = "";
            } else {
                state = State.OPENING;
                currentConnection = next;
                currentAttemptName = subscriptionRegistry.registerName(this);
                unsentCredit = 0;
                isCreditRequestInFlight = false;
                shouldReplaceCredit = false;
                attemptName = currentAttemptName;
                arguments.text("subscription", currentAttemptName).integer("credit", credit);
            }
        }
        // An empty name means that no attempt was started, because the subscription is no longer waiting.
        if (attemptName.isEmpty()) {
            subscriptionRegistry.onOpenAttemptEnded(next);
            return;
        }
        Call<Value> call = newCall(command, arguments);
        var unused = call.whenComplete((subscribeResponse, failure) -> {
            if (failure != null) {
                onSubscribeFailed(next, attemptName, failure);
            } else if (subscribeResponse instanceof Value.Structure) {
                onSubscribed(next, attemptName, subscribeResponse);
            } else {
                onSubscribeFailed(
                        next,
                        attemptName,
                        new BadFrameException(command + " received the invalid response " + subscribeResponse));
            }
            subscriptionRegistry.onOpenAttemptEnded(next);
        });
        callSender.sendFirst(new OutboundClientCall(call, next));
    }

    private Call<Value> newCall(Command controlCommand, Arguments arguments) {
        return new Call<>(controlCommand, arguments, WireValue::tree, System.nanoTime() + timeoutNanos);
    }

    private void onSubscribed(WebSocketClientConnection connection, String attemptName, Value subscribeResponse) {
        boolean isStillOpening;
        synchronized (this) {
            if (currentConnection != connection || !currentAttemptName.equals(attemptName)) {
                return;
            }
            isStillOpening = state == State.OPENING;
            if (isStillOpening) {
                state = State.OPEN;
                openedBefore = true;
                backoffNanos = outage != null && isExhaustion(outage) ? backoffNanos : RETRY_NANOS_MIN;
                isLimited = false;
                outage = null;
                position.opened(subscribeResponse);
            }
        }
        if (!isStillOpening) {
            sendClose(connection, attemptName);
            return;
        }
        serialListener.opened(subscribeResponse);
        sendCredit();
    }

    private void onSubscribeFailed(WebSocketClientConnection connection, String attemptName, Throwable failure) {
        SynapClientException reason = failure instanceof SynapClientException clientError
                ? clientError
                : SynapClientException.of(ClientFault.PROTOCOL_BROKEN, String.valueOf(failure.getMessage()), failure);
        boolean shouldRetry;
        boolean lostConnection;
        synchronized (this) {
            if (currentConnection != connection || !currentAttemptName.equals(attemptName)) {
                return;
            }
            // The subscribe request raced with the loss of its connection, so it must be queued again.
            lostConnection = state != State.OVER && reason.is(ClientFault.CONNECTION_LOST);
            if (lostConnection) {
                state = State.WAITING;
            }
            shouldRetry = !lostConnection
                    && state != State.OVER
                    && (openedBefore ? isTransient(reason) : delaysOpening(reason));
            if (!shouldRetry) {
                // No subscribe request is in flight, so no close request is needed.
                currentConnection = null;
            }
        }
        if (lostConnection) {
            subscriptionRegistry.unregisterName(attemptName);
            subscriptionRegistry.reopen(this);
        } else if (shouldRetry) {
            recordOutage(reason);
            reopen(connection, attemptName);
        } else {
            end(Optional.of(reason));
            if (reason.is(ClientFault.DEADLINE_PASSED)) {
                // The timed-out request can still open the subscription on the server, which would then lease messages
                // that nobody consumes.
                sendClose(connection, attemptName);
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

    /** Such an error can end the subscription again just after it has opened, so only an event resets the backoff. */
    private static boolean isExhaustion(SynapClientException reason) {
        return reason.is(ErrorCode.LIMIT_REACHED) || reason.is(ErrorCode.OVERLOADED) || reason.is(ErrorCode.DISK_FULL);
    }

    /** Whether even a subscription that was never open is retried, until its deadline. */
    private static boolean delaysOpening(SynapClientException reason) {
        return reason.is(ErrorCode.HOOK_FAILED) || reason.is(ErrorCode.SHARD_MOVING);
    }

    synchronized Optional<SynapClientException> outage() {
        return Optional.ofNullable(outage);
    }

    /** Also logs LIMIT_REACHED once per interruption, because it can persist until an operator acts. */
    private void recordOutage(SynapClientException reason) {
        synchronized (this) {
            outage = reason;
            if (isLimited || !reason.is(ErrorCode.LIMIT_REACHED)) {
                return;
            }
            isLimited = true;
        }
        LOG.log(System.Logger.Level.WARNING, "retrying a subscription ({0}): {1}", command.name(), reason.detail());
    }

    /** Resubscribes on the same connection after a backoff. */
    private void reopen(WebSocketClientConnection connection, String attemptName) {
        boolean wasOpen;
        synchronized (this) {
            if (state == State.OVER || currentConnection != connection || !currentAttemptName.equals(attemptName)) {
                return;
            }
            wasOpen = state == State.OPEN;
            state = State.WAITING;
            reopenAtNanos = System.nanoTime() + callSender.withJitter(backoffNanos);
            backoffNanos = Math.min(RETRY_NANOS_MAX, 2 * backoffNanos);
        }
        subscriptionRegistry.unregisterName(attemptName);
        sendClose(connection, attemptName);
        if (wasOpen) {
            serialListener.interrupted();
        }
        subscriptionRegistry.reopenAfterBackoff(this);
    }

    synchronized boolean isBackoffElapsed(long now) {
        return reopenAtNanos - now <= 0 || hasWaitedTooLong(now);
    }

    /**
     * Whether the subscription has timed out while waiting for a connection. Only a subscription that was never open
     * times out.
     */
    synchronized boolean hasWaitedTooLong(long now) {
        return state == State.WAITING && !openedBefore && firstOpenDeadlineNanos - now <= 0;
    }

    /** Handles the loss of the connection. */
    void interrupted() {
        boolean wasOpen;
        synchronized (this) {
            if (state == State.OVER) {
                return;
            }
            wasOpen = state == State.OPEN;
            state = State.WAITING;
            currentConnection = null;
        }
        if (wasOpen) {
            serialListener.interrupted();
        }
    }

    /**
     * Delivers an event of the current attempt to the listener, skipping duplicates. An event of type "end" carries the
     * error with which the server has ended the subscription.
     */
    void event(WireEvent event) {
        WebSocketClientConnection connection;
        boolean isNew;
        boolean isEnd = event.type().equals("end");
        synchronized (this) {
            connection = currentConnection;
            if (state != State.OPEN || connection == null || !currentAttemptName.equals(event.subscription())) {
                return;
            }
            // Advances the resume position, unless the event was already delivered.
            isNew = position.accept(event);
            backoffNanos = isEnd ? backoffNanos : RETRY_NANOS_MIN;
        }
        if (!isNew) {
            // The skipped duplicate has used up credit that the listener will never return.
            credit(1);
            return;
        }
        if (!isEnd) {
            serialListener.event(event);
            return;
        }
        SynapClientException reason = SynapClientException.ofServer(
                event.get("code").text(), event.get("error").text());
        if (isTransient(reason)) {
            recordOutage(reason);
            reopen(connection, event.subscription());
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
            shouldReplaceCredit = true;
        }
        sendCredit();
    }

    /** Sends credit to the server, one message at a time. */
    private void sendCredit() {
        WebSocketClientConnection connection;
        String attemptName;
        Arguments arguments;
        synchronized (this) {
            connection = currentConnection;
            if (state != State.OPEN
                    || connection == null
                    || isCreditRequestInFlight
                    || (unsentCredit == 0 && !shouldReplaceCredit)) {
                return;
            }
            attemptName = currentAttemptName;
            arguments = Arguments.none().text("subscription", attemptName).integer("credit", unsentCredit);
            if (shouldReplaceCredit) {
                arguments.flag("replace", true);
            }
            shouldReplaceCredit = false;
            unsentCredit = 0;
            isCreditRequestInFlight = true;
        }
        sendWithRetry(
                connection,
                CREDIT,
                arguments,
                RETRY_NANOS_MIN,
                failure -> onCreditResponse(connection, attemptName, failure));
    }

    /** Sends a credit or close command, and retries it with backoff on transient refusals such as rate limiting. */
    private void sendWithRetry(
            WebSocketClientConnection connection,
            Command controlCommand,
            Arguments arguments,
            long pauseNanos,
            Consumer<@Nullable Throwable> done) {
        Call<Value> call = newCall(controlCommand, arguments);
        var unused = call.whenComplete((response, failure) -> {
            if (failure instanceof SynapClientException clientError
                    && clientError.kind() == ErrorCode.Kind.UNAVAILABLE
                    && !clientError.is(ClientFault.CLIENT_CLOSED)
                    && callSender.connection() == connection) {
                long nextPauseNanos = Math.min(RETRY_NANOS_MAX, 2 * pauseNanos);
                subscriptionRegistry.scheduleRetry(
                        pauseNanos, () -> sendWithRetry(connection, controlCommand, arguments, nextPauseNanos, done));
            } else {
                done.accept(failure);
            }
        });
        callSender.sendInternal(new OutboundClientCall(call, connection));
    }

    private void onCreditResponse(
            WebSocketClientConnection connection, String attemptName, @Nullable Throwable failure) {
        synchronized (this) {
            if (currentConnection != connection || !currentAttemptName.equals(attemptName)) {
                return;
            }
            isCreditRequestInFlight = false;
        }
        if (failure instanceof SynapClientException clientError && clientError.kind() == ErrorCode.Kind.INDETERMINATE) {
            // It is unknown how many events the server may send now, so the subscription is opened again.
            reopen(connection, attemptName);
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
        State previousState = markEnded();
        if (previousState == State.OVER) {
            return;
        }
        serialListener.ended(reason);
        WebSocketClientConnection connection;
        String attemptName;
        synchronized (this) {
            connection = currentConnection;
            attemptName = currentAttemptName;
        }
        if (previousState == State.OPEN && connection != null) {
            sendClose(connection, attemptName);
        } else if (previousState != State.OPENING) {
            closed.complete(null);
        } else if (connection != null) {
            // Sends the close now, so that it precedes the caller's next command. It can overtake a slow subscribe, so
            // the subscribe response triggers a second close.
            sendWithRetry(
                    connection,
                    CLOSE,
                    Arguments.none().text("subscription", attemptName),
                    RETRY_NANOS_MIN,
                    ignored -> {});
        }
    }

    /** Marks the subscription as ended, unregisters it, and returns its previous state. */
    private State markEnded() {
        State previousState;
        String attemptName;
        synchronized (this) {
            previousState = state;
            state = State.OVER;
            attemptName = currentAttemptName;
        }
        subscriptionRegistry.remove(this);
        subscriptionRegistry.unregisterName(attemptName);
        return previousState;
    }

    private void sendClose(WebSocketClientConnection connection, String attemptName) {
        // If the server cannot be notified, the closed connection has ended the subscription there.
        sendWithRetry(
                connection, CLOSE, Arguments.none().text("subscription", attemptName), RETRY_NANOS_MIN, ignored -> {
                    if (isEnded()) {
                        closed.complete(null);
                    }
                });
    }

    private synchronized boolean isEnded() {
        return state == State.OVER;
    }
}
