package io.synap.server.transport.embedded;

import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.wire.Value;
import io.synap.server.core.value.JsonObjectReader;
import java.util.Optional;

/** The call that opens an embedded subscription. Confined to its loop. */
final class EmbeddedSubscribeCall extends EmbeddedCall {
    private final Call<Value> call;
    private final EmbeddedSubscription subscription;

    EmbeddedSubscribeCall(
            EmbeddedTransport transport,
            Call<Value> call,
            JsonObjectReader payload,
            EmbeddedSubscription subscription) {
        super(transport, call, payload);
        this.call = call;
        this.subscription = subscription;
    }

    /**
     * Completes inside the loop, because no application code depends on this call, and the subscription must open
     * before its first event.
     */
    @Override
    void queueForDelivery() {
        loop().untrackPending(this);
        complete();
        if (call.isCompletedExceptionally()) {
            SynapClientException reason = call.exceptionNow() instanceof SynapClientException error
                    ? error
                    : SynapClientException.ofServer("INTERNAL", String.valueOf(call.exceptionNow()));
            subscription.ended(Optional.of(reason));
        } else {
            subscription.opened(call.resultNow());
            if (subscription.isClosed()) {
                var _ = transport().connection().subscriptions().unsubscribe(subscription.name());
            }
        }
        loop().markForDelivery(subscription);
    }

    @Override
    protected boolean forward(int shard) {
        return false;
    }
}
