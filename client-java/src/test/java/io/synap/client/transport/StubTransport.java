package io.synap.client.transport;

import io.synap.client.error.SynapClientException;
import io.synap.client.wire.WireValue;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Answers every call at once, with null or with the error that is set for the command. Thread-safe. */
public final class StubTransport implements Transport {
    private final Map<String, SynapClientException> failures = new ConcurrentHashMap<>();
    private final List<String> sent = new CopyOnWriteArrayList<>();
    private final List<Feed.Listener> feeds = new CopyOnWriteArrayList<>();

    public StubTransport failing(String command, SynapClientException reason) {
        failures.put(command, reason);
        return this;
    }

    /** The received commands. */
    public List<String> sent() {
        return List.copyOf(sent);
    }

    /** The listeners of all subscriptions, in order. */
    public List<Feed.Listener> feeds() {
        return List.copyOf(feeds);
    }

    @Override
    public void send(Call<?> call) {
        sent.add(call.command().name());
        Optional<SynapClientException> failure =
                Optional.ofNullable(failures.get(call.command().name()));
        failure.ifPresentOrElse(call::failed, () -> call.answered(WireValue.NULL));
    }

    @Override
    public Feed open(Feed.Request request, Feed.Listener listener) {
        feeds.add(listener);
        return new Feed() {
            @Override
            public void credit(long amount) {
                sent.add("credit " + amount);
            }

            @Override
            public CompletionStage<Void> close() {
                listener.ended(Optional.empty());
                return CompletableFuture.completedStage(null);
            }
        };
    }

    @Override
    public boolean isConnected() {
        return true;
    }

    @Override
    public void close() {
        feeds.forEach(listener -> listener.ended(Optional.empty()));
    }
}
