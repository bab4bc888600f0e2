package io.synap.client.transport;

import io.synap.client.callback.Guard;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Wraps an observer: its exceptions are logged and do not affect the client. Thread-safe if the observer is. */
public final class GuardedObserver implements CallObserver {
    private static final String CALLBACK_NAME = "an observer of the client";
    private static final Ending NO_OP_ENDING = failure -> {};

    private final CallObserver observer;

    private GuardedObserver(CallObserver observer) {
        this.observer = observer;
    }

    public static List<CallObserver> all(List<CallObserver> observers) {
        return observers.stream().map(GuardedObserver::of).toList();
    }

    private static CallObserver of(CallObserver observer) {
        return observer instanceof GuardedObserver ? observer : new GuardedObserver(observer);
    }

    @Override
    public Ending began(Command command) {
        Ending ending;
        try {
            ending = observer.began(command);
        } catch (Throwable e) {
            Guard.log(CALLBACK_NAME + " threw an exception", e);
            return NO_OP_ENDING;
        }
        return new GuardedEnding(ending);
    }

    @Override
    public Handling handling(String source, List<Map<String, String>> headers) {
        Handling handling;
        try {
            handling = observer.handling(source, headers);
        } catch (Throwable e) {
            Guard.log(CALLBACK_NAME + " threw an exception", e);
            return failure -> {};
        }
        return new GuardedHandling(handling);
    }

    @Override
    public void connected(URI endpoint) {
        Guard.run(CALLBACK_NAME, () -> observer.connected(endpoint));
    }

    @Override
    public void disconnected(URI endpoint) {
        Guard.run(CALLBACK_NAME, () -> observer.disconnected(endpoint));
    }

    @Override
    public void feedOpened(Command command, boolean again) {
        Guard.run(CALLBACK_NAME, () -> observer.feedOpened(command, again));
    }

    @Override
    public void feedEvent(Command command) {
        Guard.run(CALLBACK_NAME, () -> observer.feedEvent(command));
    }

    @Override
    public void feedEnded(Command command, boolean wasOpen, Optional<Throwable> failure) {
        Guard.run(CALLBACK_NAME, () -> observer.feedEnded(command, wasOpen, failure));
    }

    private record GuardedEnding(Ending ending) implements Ending {
        @Override
        public void ended(Optional<Throwable> failure) {
            Guard.run(CALLBACK_NAME, () -> ending.ended(failure));
        }

        @Override
        public Optional<String> traceparent() {
            try {
                return Objects.requireNonNull(ending.traceparent(), "traceparent");
            } catch (Throwable e) {
                Guard.log(CALLBACK_NAME + " threw an exception", e);
                return Optional.empty();
            }
        }
    }

    private record GuardedHandling(Handling handling) implements Handling {
        @Override
        public void returned() {
            Guard.run(CALLBACK_NAME, handling::returned);
        }

        @Override
        public void ended(Optional<Throwable> failure) {
            Guard.run(CALLBACK_NAME, () -> handling.ended(failure));
        }
    }
}
