package io.synap.server.core.dispatch;

import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/** Handles unsubscribe commands. Stateless. */
public final class UnsubscribeHandlers {
    private UnsubscribeHandlers() {}

    /** Ends the subscription that the call names, and responds with {@code {subscription, closed}}. */
    public static void close(CommandCall call) {
        String name = call.payload().text(CommonCommandFields.SUBSCRIPTION);
        end(call.subscriberSession(), name);
        call.out()
                .beginObject()
                .name("subscription")
                .text(name)
                .name("closed")
                .flag(true)
                .endObject();
    }

    /** Like {@link #close}, but responds with {@code {success}}. */
    public static void leave(CommandCall call) {
        end(call.subscriberSession(), call.payload().text(CommonCommandFields.SUBSCRIPTION));
        call.out().beginObject().name("success").flag(true).endObject();
    }

    private static void end(SubscriberSession session, String name) {
        if (!session.unsubscribe(name)) {
            throw new SynapException(ErrorCode.SUBSCRIPTION_NOT_FOUND);
        }
    }
}
