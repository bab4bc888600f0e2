package io.synap.server.transport.embedded;

import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.wire.Value;
import io.synap.server.core.value.JsonObjectReader;
import java.util.Optional;

/** The call that opens an embedded subscription. Confined to its loop. */
final class EmbeddedSubscribeCall extends EmbeddedCall {
    private final Call<Value> call;
    private final EmbeddedSubscription feed;

    EmbeddedSubscribeCall(
            EmbeddedTransport transport, Call<Value> call, JsonObjectReader payload, EmbeddedSubscription feed) {
        super(transport, call, payload);
        this.call = call;
        this.feed = feed;
    }

    /**
     * Completes inside the loop, because no application code depends on this call, and the feed must open before its
     * first event.
     */
    @Override
    void answered() {
        loop().remove(this);
        complete();
        if (call.isCompletedExceptionally()) {
            SynapClientException reason = call.exceptionNow() instanceof SynapClientException known
                    ? known
                    : SynapClientException.ofServer("INTERNAL", String.valueOf(call.exceptionNow()));
            feed.ended(Optional.of(reason));
        } else {
            feed.opened(call.resultNow());
            if (feed.isClosed()) {
                var _ = transport().connection().subscriptions().unsubscribe(feed.name());
            }
        }
        loop().touched(feed);
    }
}
