package io.synap.client.transport;

import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** A transport that notifies observers of its subscriptions. {@link Caller} notifies them of calls. Thread-safe. */
public final class ObservedTransport implements Transport {
    private final Transport transport;
    private final List<CallObserver> observers;

    private ObservedTransport(Transport transport, List<CallObserver> observers) {
        this.transport = transport;
        this.observers = observers;
    }

    /** Wraps a transport; returns it unchanged if there are no observers. */
    public static Transport around(Transport transport, List<CallObserver> observers) {
        return observers.isEmpty() ? transport : new ObservedTransport(transport, GuardedObserver.all(observers));
    }

    @Override
    public void send(Call<?> call) {
        transport.send(call);
    }

    @Override
    public void cancel(Call<?> call) {
        transport.cancel(call);
    }

    @Override
    public Feed open(Feed.Request request, Feed.Listener listener) {
        return transport.open(request, new Observed(request.command(), listener));
    }

    @Override
    public void keepJvmAlive(CompletionStage<?> until) {
        transport.keepJvmAlive(until);
    }

    @Override
    public CompletionStage<Void> renewToken(Duration timeout) {
        return transport.renewToken(timeout);
    }

    @Override
    public Optional<SynapClientException> outage() {
        return transport.outage();
    }

    @Override
    public boolean isConnected() {
        return transport.isConnected();
    }

    @Override
    public void close() {
        transport.close();
    }

    /** Confined to the thread that calls the listener, one at a time. */
    private final class Observed implements Feed.Listener {
        private final Command command;
        private final Feed.Listener listener;
        private boolean opened;

        Observed(Command command, Feed.Listener listener) {
            this.command = command;
            this.listener = listener;
        }

        @Override
        public void opened(Value description) {
            boolean isReopened = opened;
            opened = true;
            observers.forEach(each -> each.feedOpened(command, isReopened));
            listener.opened(description);
        }

        @Override
        public int credit(int requestedCredit) {
            return listener.credit(requestedCredit);
        }

        @Override
        public void event(WireEvent event) {
            for (CallObserver observer : observers) {
                observer.feedEvent(command);
            }
            listener.event(event);
        }

        @Override
        public void interrupted() {
            listener.interrupted();
        }

        @Override
        public void ended(Optional<SynapClientException> reason) {
            observers.forEach(each -> each.feedEnded(command, opened, reason.map(Throwable.class::cast)));
            listener.ended(reason);
        }
    }
}
