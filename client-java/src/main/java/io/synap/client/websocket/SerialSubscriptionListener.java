package io.synap.client.websocket;

import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Feed;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import java.util.ArrayDeque;
import java.util.Optional;

/**
 * Calls a listener's methods in order, one at a time, and never after the end. Thread-safe. No lock is held during a
 * call, so the listener may use locks.
 *
 * <p>If another thread is already calling the listener, the event is queued for that thread. The listener's credit
 * limits the queue.
 */
final class SerialSubscriptionListener {
    private sealed interface Signal {
        record Opened(Value description) implements Signal {}

        record Event(WireEvent event) implements Signal {}

        record Interrupted() implements Signal {}

        record Ended(Optional<SynapClientException> reason) implements Signal {}
    }

    private static final System.Logger LOG = System.getLogger(SerialSubscriptionListener.class.getName());
    private static final Signal INTERRUPTED = new Signal.Interrupted();

    private final Feed.Listener listener;

    // Guarded by this.
    private final ArrayDeque<Signal> signals = new ArrayDeque<>();
    private boolean calling;

    /** Confined to the thread that is calling the listener. */
    private boolean terminated;

    SerialSubscriptionListener(Feed.Listener listener) {
        this.listener = listener;
    }

    int credit(int requestedCredit) {
        return listener.credit(requestedCredit);
    }

    void opened(Value description) {
        submit(new Signal.Opened(description));
    }

    void event(WireEvent event) {
        submit(new Signal.Event(event));
    }

    void interrupted() {
        submit(INTERRUPTED);
    }

    void ended(Optional<SynapClientException> reason) {
        submit(new Signal.Ended(reason));
    }

    private void submit(Signal signal) {
        synchronized (this) {
            if (calling) {
                signals.add(signal);
                return;
            }
            calling = true;
        }
        Signal next = signal;
        while (next != null) {
            call(next);
            synchronized (this) {
                next = signals.poll();
                if (next == null) {
                    calling = false;
                }
            }
        }
    }

    private void call(Signal signal) {
        if (terminated) {
            return;
        }
        try {
            if (signal instanceof Signal.Event event) {
                listener.event(event.event());
            } else if (signal instanceof Signal.Opened opened) {
                listener.opened(opened.description());
            } else if (signal instanceof Signal.Ended ended) {
                terminated = true;
                listener.ended(ended.reason());
            } else {
                listener.interrupted();
            }
        } catch (Throwable e) {
            // The listener belongs to the client, which already guards against exceptions of the application's
            // subscriber.
            LOG.log(System.Logger.Level.ERROR, "a subscription's listener threw", e);
        }
    }
}
