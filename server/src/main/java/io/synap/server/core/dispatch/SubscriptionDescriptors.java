package io.synap.server.core.dispatch;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.Permission;

/** The commands on the subscriptions of a connection. Immutable. */
public final class SubscriptionDescriptors {
    static final Field REPLACE = Field.flag("replace", "Replace the remaining credit instead of adding to it.");

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.CONNECTION);

    static final CommandSpec LIST =
            ALL.declare(Permission.READ, "subscription.list", "Lists the subscriptions of the connection.");
    static final CommandSpec CREDIT = ALL.declare(
                    Permission.READ, "subscription.credit", "Grants a subscription credit for more events.")
            .takes(CommonCommandFields.SUBSCRIPTION, CommonCommandFields.CREDIT, REPLACE.optional());
    static final CommandSpec CLOSE = ALL.declare(Permission.READ, "subscription.close", "Ends a subscription.")
            .takes(CommonCommandFields.SUBSCRIPTION);

    private SubscriptionDescriptors() {}
}
