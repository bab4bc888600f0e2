package io.synap.client.websocket;

import io.synap.client.callback.OwnThreads;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.transport.CallObserver;
import io.synap.client.transport.Feed;
import io.synap.client.transport.GuardedObserver;
import io.synap.client.transport.Transport;
import io.synap.client.wire.WireEvent;
import io.synap.protocol.error.ErrorCode;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A WebSocket connection to one of several endpoints, which reconnects when it is lost. Thread-safe.
 *
 * <p>It has three threads: the reader ("link" in logs) connects, reads and completes calls; the sender writes frames;
 * the timer sends pings and fails calls whose deadline has passed. All three stop with {@link #close}.
 */
public final class WebSocketTransport implements Transport, WebSocketClientConnection.Owner {
    private static final System.Logger LOG = System.getLogger(WebSocketTransport.class.getName());
    private static final long SWEEP_MILLIS = 20;
    private static final long JOIN_MILLIS_MAX = 500;
    private static final int NORMAL_CLOSURE = 1000;

    /** The close code of a cluster member that has no leader. */
    private static final int NO_LEADER = 4503;

    private final WebSocketOptions options;
    private final List<CallObserver> observers;
    private final WebSocketDialer dialer;
    private final LongSupplier timerNanos;
    final ClientCallSender callSender;
    private final TokenRenewal tokenRenewal;
    private final ClientSubscriptionRegistry subscriptionRegistry;
    private final ClientTransportThread readerThread =
            new ClientTransportThread(this::keepConnected, "synap-client-link");
    private final ClientTransportThread senderThread;
    private final ClientTransportThread timerThread = new ClientTransportThread(this::runTimer, "synap-client-timer");

    /** Waits for the calls in flight. It leaves the client open, because the application's hooks may still use it. */
    private final Thread shutdownHook;

    /** Why there is no connection. Written by the reader thread. */
    private volatile @Nullable SynapClientException connectionOutage;

    /** Confined to the timer. */
    private long lastPingNanos;

    /** Whether the current outage has been logged as a warning. Confined to the reader thread. */
    private boolean lossLogged;

    // close() sets closing before it drains the accepted calls, and closed afterwards. Both are
    // guarded by this.
    private boolean closing;
    private boolean closed;

    /** A transport without observers. */
    public WebSocketTransport(WebSocketOptions options, Duration subscribeTimeout) {
        this(options, subscribeTimeout, List.of());
    }

    /**
     * Starts to connect; calls may be sent at once.
     *
     * @param observers notified of connections only
     */
    public WebSocketTransport(WebSocketOptions options, Duration subscribeTimeout, List<CallObserver> observers) {
        this(options, subscribeTimeout, observers, System::nanoTime);
    }

    /** Creates a transport with a custom clock for deadlines and timeouts. */
    WebSocketTransport(
            WebSocketOptions options,
            Duration subscribeTimeout,
            List<CallObserver> observers,
            LongSupplier timerNanos) {
        this.timerNanos = timerNanos;
        this.options = options;
        this.observers = GuardedObserver.all(observers);
        this.callSender = new ClientCallSender(options.inFlightMax(), options.messageBytesMax(), options.blockMax());
        this.tokenRenewal = new TokenRenewal(options, callSender);
        this.dialer = new WebSocketDialer(
                this,
                options.inFlightMax(),
                options.connectTimeout().toNanos(),
                options.tls(),
                tokenRenewal::authorizeHandshake);
        this.subscriptionRegistry = new ClientSubscriptionRegistry(callSender, subscribeTimeout.toNanos());
        this.senderThread = new ClientTransportThread(callSender, "synap-client-sender");
        this.shutdownHook = new Thread(() -> callSender.awaitEarlierCalls(options.closeMax()), "synap-client-exit");
        JvmKeepAlive.delayExit(shutdownHook);
        readerThread.start();
        senderThread.start();
        timerThread.start();
    }

    @Override
    public void send(Call<?> call) {
        callSender.send(new OutboundClientCall(call, null));
    }

    @Override
    public void cancel(Call<?> call) {
        callSender.cancel(call);
    }

    @Override
    public Feed open(Feed.Request request, Feed.Listener listener) {
        return subscriptionRegistry.open(request, listener);
    }

    @Override
    public void keepJvmAlive(CompletionStage<?> until) {
        JvmKeepAlive.hold(this, until);
    }

    @Override
    public CompletionStage<Void> renewToken(Duration timeout) {
        return tokenRenewal.hasTokenFunction() ? tokenRenewal.renew(timeout) : Transport.super.renewToken(timeout);
    }

    @Override
    public Optional<SynapClientException> outage() {
        return isClosed()
                ? Optional.empty()
                : Optional.ofNullable(connectionOutage).or(tokenRenewal::outage).or(subscriptionRegistry::outage);
    }

    @Override
    public boolean isConnected() {
        return callSender.connection() != null;
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    /**
     * The loop of the reader thread: connects to the endpoints in turn, and reads from each connection until it ends.
     */
    private void keepConnected() {
        int count = options.endpoints().size();
        ReconnectBackoff backoff = new ReconnectBackoff(
                count,
                options.backoffMin().toMillis(),
                options.backoffMax().toMillis(),
                new SplittableRandom(System.nanoTime()));
        int endpoint = 0;
        while (!isClosed()) {
            long began = System.nanoTime();
            if (serveCatchingErrors(options.endpoints().get(endpoint % count))
                    && System.nanoTime() - began > options.backoffMax().toNanos()) {
                // The connection was stable, so try the same endpoint again at once.
                backoff.reset();
            } else {
                endpoint++;
                pause(backoff.failed());
            }
        }
    }

    /** Calls {@link #serve}, but logs any exception, for example from an observer, and then returns false. */
    private boolean serveCatchingErrors(URI endpoint) {
        try {
            return serve(endpoint);
        } catch (RuntimeException | Error e) {
            LOG.log(System.Logger.Level.ERROR, "the link continues after an error", e);
            return false;
        }
    }

    /**
     * Connects and reads until the connection ends. Returns false if connecting failed, or the server is read-only,
     * loading or leaderless.
     */
    private boolean serve(URI endpoint) {
        WebSocketClientConnection connection;
        try {
            connection = dialer.dial(endpoint);
        } catch (IOException | RuntimeException e) {
            String message = "cannot connect to " + endpoint + ": " + messageOf(e);
            logLost(message);
            callSender.setDisconnectReason(message);
            if (e instanceof LoginRefusedException) {
                SynapClientException refusal =
                        SynapClientException.ofServer(ErrorCode.WRONG_CREDENTIALS.name(), messageOf(e));
                connectionOutage = refusal;
                callSender.failUnsent(refusal);
            } else {
                connectionOutage = SynapClientException.of(ClientFault.NOT_CONNECTED, message, e);
            }
            return false;
        }
        LOG.log(lossLogged ? System.Logger.Level.INFO : System.Logger.Level.DEBUG, "connected to {0}", endpoint);
        lossLogged = false;
        connectionOutage = null;
        int code = 0;
        String reason = "";
        try {
            observers.forEach(each -> each.connected(endpoint));
            tokenRenewal.connected(connection);
            subscriptionRegistry.connected(connection);
            if (activate(connection)) {
                WebSocketFrameInput.Closing closing = connection.readAll();
                code = closing.code();
                reason = ("closed by the server: " + code + " " + closing.reason()).strip();
                callSender.sendCloseFrame(connection, NORMAL_CLOSURE);
            }
        } catch (IOException e) {
            reason = messageOf(e);
        } catch (RuntimeException | Error e) {
            LOG.log(System.Logger.Level.ERROR, "the connection to " + endpoint + " is closed after an error", e);
            reason = messageOf(e);
        } finally {
            if (connection.refusesWrites()) {
                LOG.log(System.Logger.Level.DEBUG, "{0} takes no writes, so the next endpoint is tried", endpoint);
            } else {
                logLost("connection to " + endpoint + " lost: " + reason);
            }
            connectionOutage = SynapClientException.repeatable(ClientFault.CONNECTION_LOST, endpoint + ": " + reason);
            tokenRenewal.disconnected();
            subscriptionRegistry.interrupted();
            callSender.onConnectionLost(connection, code, endpoint + ": " + reason);
            observers.forEach(each -> each.disconnected(endpoint));
        }
        return !connection.refusesWrites() && code != NO_LEADER;
    }

    /** Logs one warning. Further failures until the next connection are logged at debug level. */
    private void logLost(String message) {
        boolean first = !lossLogged && !isClosed();
        lossLogged |= first;
        LOG.log(
                first ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG,
                "{0}; the client keeps trying",
                message);
    }

    /** Starts sending on the connection. Returns false if the client was closed in the meantime. */
    private synchronized boolean activate(WebSocketClientConnection connection) {
        if (closed) {
            return false;
        }
        callSender.use(connection);
        return true;
    }

    private static String messageOf(Throwable failure) {
        String message = failure.getMessage();
        return message == null ? failure.getClass().getSimpleName() : message;
    }

    private synchronized void pause(long millis) {
        try {
            long until = System.nanoTime() + millis * 1_000_000;
            for (long left = millis; left > 0 && !closed; left = (until - System.nanoTime()) / 1_000_000) {
                wait(left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void repeat(OutboundClientCall clientCall, SynapClientException reason) {
        callSender.retry(clientCall, reason);
    }

    @Override
    public void answered(OutboundClientCall clientCall) {
        callSender.onResponse(clientCall);
    }

    @Override
    public void event(WireEvent event) {
        subscriptionRegistry.event(event);
    }

    @Override
    public void pinged() {
        callSender.requestControl();
    }

    @Override
    public boolean hasAlternative() {
        return options.endpoints().size() > 1;
    }

    @Override
    public boolean hasCredentials() {
        return !options.authorization().equals(WebSocketOptions.ANONYMOUS);
    }

    /** The loop of the timer. */
    private void runTimer() {
        while (!isClosed()) {
            try {
                checkTimeoutsAndPing(timerNanos.getAsLong());
            } catch (RuntimeException | Error e) {
                LOG.log(System.Logger.Level.ERROR, "the timer continues after an error", e);
            }
            pause(SWEEP_MILLIS);
        }
    }

    private void checkTimeoutsAndPing(long now) {
        dialer.failOverdue(now);
        callSender.failOverdue(now);
        tokenRenewal.onTimerTick(now);
        subscriptionRegistry.onTimerTick(now);
        WebSocketClientConnection open = callSender.connection();
        if (open == null) {
            return;
        }
        long lastActivityNanos = open.lastActivityNanos();
        if (now - lastActivityNanos > options.silenceMax().toNanos()) {
            LOG.log(System.Logger.Level.DEBUG, "the server does not respond");
            open.abort();
        } else if (now - Math.max(lastActivityNanos, lastPingNanos)
                > options.pingEvery().toNanos()) {
            lastPingNanos = now;
            open.requestPing();
            callSender.requestControl();
        }
    }

    @Override
    public void close() {
        synchronized (this) {
            if (closing) {
                return;
            }
            closing = true;
        }
        callSender.refuseCalls();
        tokenRenewal.close();
        if (ClientTransportThread.isCurrent()) {
            // Responses arrive on this thread, so another thread must wait for them.
            OwnThreads.BACKGROUND.execute(this::drainAndShutDown);
        } else {
            drainAndShutDown();
        }
    }

    private void drainAndShutDown() {
        callSender.awaitCalls(options.closeMax());
        synchronized (this) {
            closed = true;
            notifyAll();
        }
        subscriptionRegistry.close();
        dialer.close();
        WebSocketClientConnection open = callSender.connection();
        callSender.close();
        if (open != null) {
            // The server responds to the close frame by closing the connection, which ends the reader thread.
            readerThread.awaitEnd(JOIN_MILLIS_MAX);
            open.abort();
        }
        readerThread.awaitEnd(JOIN_MILLIS_MAX);
        senderThread.awaitEnd(JOIN_MILLIS_MAX);
        timerThread.awaitEnd(JOIN_MILLIS_MAX);
        JvmKeepAlive.releaseAll(this);
        JvmKeepAlive.removeExitDelay(shutdownHook);
    }
}
