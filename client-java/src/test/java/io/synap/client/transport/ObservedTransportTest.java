package io.synap.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.WireEvent;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ObservedTransportTest {
    private static final CallObserver NO_OP_OBSERVER = command -> failure -> {};

    private static final Feed.Listener NO_OP_LISTENER = new Feed.Listener() {
        @Override
        public void event(WireEvent event) {}

        @Override
        public void ended(Optional<SynapClientException> reason) {}
    };

    @Test
    void transportIsNotWrappedIfNoTelemetryObserverIsConfigured() {
        Transport transport = new StubTransport();
        assertThat(ObservedTransport.around(transport, List.of())).isSameAs(transport);
    }

    /** If a method of the listener were not forwarded, subscriptions would behave differently with an observer. */
    @Test
    void instrumentedListenerWrapperOverridesEveryListenerMethod() throws NoSuchMethodException {
        StubTransport transport = new StubTransport();
        var _ = ObservedTransport.around(transport, List.of(NO_OP_OBSERVER))
                .open(new Feed.Request(Command.once("kv.watch"), Arguments.none(), 1), NO_OP_LISTENER);
        Class<?> observed = transport.feeds().getFirst().getClass();
        for (Method each : Feed.Listener.class.getMethods()) {
            assertThat(observed.getDeclaredMethod(each.getName(), each.getParameterTypes()))
                    .isNotNull();
        }
    }
}
