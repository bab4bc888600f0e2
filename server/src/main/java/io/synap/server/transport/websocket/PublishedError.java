package io.synap.server.transport.websocket;

import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.value.ResultEncoder;

/** An error in the format of the hivellm/synap-compatible API. Immutable. */
final class PublishedError extends SubscriptionEvent {
    private final SynapException reason;

    PublishedError(SynapException reason) {
        super("error", null);
        this.reason = reason;
    }

    @Override
    protected void writeFields(ResultEncoder out) {
        out.name("error")
                .text(String.valueOf(reason.getMessage()))
                .name("code")
                .text(reason.code().name());
    }
}
