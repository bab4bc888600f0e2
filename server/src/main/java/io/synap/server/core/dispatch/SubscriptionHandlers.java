package io.synap.server.core.dispatch;

import io.synap.protocol.command.CommonCommandFields;

/** Handlers for the subscription commands of a connection. Stateless. */
public final class SubscriptionHandlers {
    public void register(CommandRegistry registry) {
        registry.add(SubscriptionDescriptors.CLOSE, UnsubscribeHandlers::close)
                .add(SubscriptionDescriptors.CREDIT, SubscriptionHandlers::credit)
                .add(SubscriptionDescriptors.LIST, SubscriptionHandlers::list);
    }

    private static void credit(CommandCall call) {
        String name = call.payload().text(CommonCommandFields.SUBSCRIPTION);
        long amount = IntegerArguments.inRange(call.payload(), CommonCommandFields.CREDIT);
        long totalCredit =
                subscriptions(call).addCredit(name, amount, call.payload().flag(SubscriptionDescriptors.REPLACE));
        call.out()
                .beginObject()
                .name("subscription")
                .text(name)
                .name("credit")
                .number(totalCredit)
                .endObject();
    }

    private static void list(CommandCall call) {
        subscriptions(call).list(call);
    }

    private static SubscriptionRegistry subscriptions(CommandCall call) {
        return (SubscriptionRegistry) call.subscriberSession();
    }
}
