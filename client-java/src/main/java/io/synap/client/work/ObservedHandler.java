package io.synap.client.work;

import io.synap.client.transport.CallObserver;
import io.synap.client.transport.Caller;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Wraps a handler and reports its invocations to an observer. Thread-safe if the handler is. */
public final class ObservedHandler<T> implements Handler<T> {
    private final CallObserver observer;
    private final String source;
    private final Function<? super T, Map<String, String>> headers;
    private final Handler<T> handler;

    private ObservedHandler(
            CallObserver observer,
            String source,
            Function<? super T, Map<String, String>> headers,
            Handler<T> handler) {
        this.observer = observer;
        this.source = source;
        this.headers = headers;
        this.handler = handler;
    }

    /**
     * Wraps a handler; returns it unchanged if the client has no observers.
     *
     * @param source the name of the queue, room or topic
     * @param headers returns the headers of an item
     */
    public static <T> Handler<T> of(
            Caller caller, String source, Function<? super T, Map<String, String>> headers, Handler<T> handler) {
        Handler<T> observed = handler;
        for (CallObserver observer : caller.observers()) {
            observed = new ObservedHandler<>(observer, source, headers, observed);
        }
        return observed;
    }

    @Override
    public CompletionStage<?> handle(List<T> items) throws Exception {
        CallObserver.Handling handling =
                observer.handling(source, items.stream().map(headers).toList());
        CompletionStage<?> result;
        try {
            result = Objects.requireNonNull(handler.handle(items), "the handler's stage");
        } catch (Throwable e) {
            handling.returned();
            handling.ended(failureOf(e));
            throw e;
        }
        handling.returned();
        if (Done.is(result)) {
            handling.ended(Optional.empty());
            return result;
        }
        return result.whenComplete((done, thrown) ->
                handling.ended(Optional.ofNullable(thrown).map(Caller::cause).flatMap(ObservedHandler::failureOf)));
    }

    private static Optional<Throwable> failureOf(Throwable thrown) {
        return thrown instanceof PostponeException ? Optional.empty() : Optional.of(thrown);
    }
}
