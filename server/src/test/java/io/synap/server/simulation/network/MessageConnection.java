package io.synap.server.simulation.network;

import io.synap.server.simulation.runtime.SimulatedProcess;
import java.io.Closeable;
import java.net.ConnectException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A TCP connection that carries immutable objects instead of bytes. Confined to the simulator's carrier thread.
 *
 * <p>Callbacks run as simulator events and must not block. They are held back while the process is paused, and end with
 * its crash. Messages take no space in the window, so the protocol must bound those in flight.
 */
public final class MessageConnection implements Closeable {
    private final SimulatedProcess process;
    private final TcpEndpoint endpoint;
    private final CompletableFuture<MessageConnection> opened = new CompletableFuture<>();
    private final Consumer<MessageConnection> acceptor;
    private @Nullable Consumer<Object> messageHandler;
    private @Nullable Runnable closeHandler;
    private boolean dispatchPending;
    private boolean closed;

    MessageConnection(SimulatedProcess process, TcpEndpoint endpoint, Consumer<MessageConnection> acceptor) {
        this.process = process;
        this.endpoint = endpoint;
        this.acceptor = acceptor;
    }

    CompletableFuture<MessageConnection> start() {
        endpoint.onReady(this::scheduleDispatch);
        // This also ends a handshake whose future the caller has cancelled or timed out.
        var _ = opened.exceptionally(_ -> {
            close();
            return this;
        });
        scheduleDispatch();
        return opened;
    }

    /** Never blocks. A closed connection drops the message. */
    public void send(Object message) {
        endpoint.sendMessage(message);
    }

    /** Messages are buffered until a handler is set. */
    public void onMessage(Consumer<Object> handler) {
        messageHandler = handler;
        scheduleDispatch();
    }

    /** The handler runs after the last message if the peer closes or the connection fails, but not after {@link #close}. */
    public void onClose(Runnable handler) {
        closeHandler = handler;
        scheduleDispatch();
    }

    public boolean isOpen() {
        return endpoint.isEstablished();
    }

    public String remoteAddress() {
        return endpoint.remoteAddress().getHostString();
    }

    @Override
    public void close() {
        closed = true;
        endpoint.close();
    }

    private void scheduleDispatch() {
        if (!dispatchPending && !closed) {
            dispatchPending = true;
            process.simulator().schedule(0, this::dispatch);
        }
    }

    private void dispatch() {
        while (!closed) {
            if (process.isCrashed()) {
                opened.completeExceptionally(new ConnectException("the process has crashed"));
                return;
            }
            if (process.isPaused()) {
                // The thread starts when the process resumes.
                process.spawn("message-dispatch", () -> process.simulator().schedule(0, this::dispatch));
                return;
            }
            if (!(opened.isDone() ? dispatchInput() : dispatchHandshake())) {
                break;
            }
        }
        dispatchPending = false;
    }

    /** Returns whether the connection has been established. */
    private boolean dispatchHandshake() {
        try {
            if (endpoint.finishConnect()) {
                acceptor.accept(this);
                return opened.complete(this);
            }
        } catch (ConnectException e) {
            opened.completeExceptionally(e);
        }
        return false;
    }

    /** Returns whether a message has been delivered. */
    private boolean dispatchInput() {
        if (endpoint.hasMessage()) {
            if (messageHandler != null) {
                messageHandler.accept(endpoint.takeMessage());
                return true;
            }
        } else if (endpoint.isInputEnded()) {
            endpoint.close();
            if (closeHandler != null) {
                closed = true;
                closeHandler.run();
            }
        }
        return false;
    }
}
