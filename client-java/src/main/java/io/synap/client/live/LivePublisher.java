package io.synap.client.live;

import io.synap.client.transport.Command;
import io.synap.client.transport.Feed;
import io.synap.client.transport.Transport;
import io.synap.client.wire.Arguments;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.Supplier;

/**
 * Publishes the events of a subscription as items. Each subscriber has a separate subscription at the server, which
 * sends at most one buffer of events more than the subscriber has requested. Thread-safe.
 */
public final class LivePublisher<T> implements Flow.Publisher<T> {
    /** The default for the maximum number of buffered events per subscriber. */
    public static final int BUFFER_EVENTS = 1024;

    private final Transport transport;
    private final Executor executor;
    private final Command command;
    private final Arguments arguments;
    private final Supplier<ItemReader<T>> readers;
    private final int buffer;
    private final Optional<String> cursor;

    /** Starts at the position in the arguments. */
    public LivePublisher(
            Transport transport,
            Executor executor,
            Command command,
            Arguments arguments,
            int buffer,
            ItemReader<T> reader) {
        this(transport, executor, command, arguments, buffer, Optional.empty(), reader);
    }

    /**
     * @param executor runs the subscribers' methods, one after another for each subscriber
     * @param buffer the maximum number of buffered events per subscriber
     * @param cursor the position after which each subscriber starts
     */
    public LivePublisher(
            Transport transport,
            Executor executor,
            Command command,
            Arguments arguments,
            int buffer,
            Optional<String> cursor,
            ItemReader<T> reader) {
        this(() -> reader, transport, executor, command, arguments, buffer, cursor);
    }

    /** @param readers creates a reader for each subscriber, so that a reader may have state */
    public LivePublisher(
            Supplier<ItemReader<T>> readers,
            Transport transport,
            Executor executor,
            Command command,
            Arguments arguments,
            int buffer,
            Optional<String> cursor) {
        if (buffer < 1) {
            throw new IllegalArgumentException("buffer must be positive, not " + buffer);
        }
        this.transport = transport;
        this.executor = executor;
        this.command = command;
        this.arguments = arguments;
        this.buffer = buffer;
        this.cursor = cursor;
        this.readers = readers;
    }

    void keepJvmAlive(CompletionStage<?> until) {
        transport.keepJvmAlive(until);
    }

    @Override
    public void subscribe(Flow.Subscriber<? super T> subscriber) {
        Objects.requireNonNull(subscriber, "subscriber");
        LiveFlow<T> flow = new LiveFlow<>(subscriber, executor, readers.get(), buffer);
        flow.start(transport, new Feed.Request(command, arguments, buffer, cursor));
    }
}
