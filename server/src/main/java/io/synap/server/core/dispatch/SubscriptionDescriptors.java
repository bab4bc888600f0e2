package io.synap.server.core.dispatch;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;

/** The commands on the subscriptions of a connection. Immutable. */
public final class SubscriptionDescriptors {
    public static final CommandGroup ALL = new CommandGroup(CommandFamily.CONNECTION);

    static final CommandSpec LIST =
            ALL.declare(Permission.READ, "subscription.list", "Lists the subscriptions of the connection.");
    static final CommandSpec CREDIT =
            ALL.declare(Permission.READ, "subscription.credit", "Grants a subscription credit for more events.");
    static final CommandSpec CLOSE = ALL.declare(Permission.READ, "subscription.close", "Ends a subscription.");

    private SubscriptionDescriptors() {}
}
