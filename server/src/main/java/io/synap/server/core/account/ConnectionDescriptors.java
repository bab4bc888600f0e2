package io.synap.server.core.account;

import static io.synap.protocol.command.CommandFlag.FAST;
import static io.synap.protocol.command.CommandFlag.LOADING;
import static io.synap.protocol.command.CommandFlag.NOSCRIPT;
import static io.synap.protocol.command.CommandFlag.NO_AUTH;
import static io.synap.protocol.command.CommandFlag.STALE;
import static io.synap.protocol.command.CommonFields.SUCCESS;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.server.core.account.AccountFields.AUTH_PASSWORD;
import static io.synap.server.core.account.AccountFields.TOKEN;
import static io.synap.server.core.account.AccountFields.USER;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import java.util.List;
import java.util.Locale;

/** The commands on a connection: its login, its transaction and its subscriptions. Immutable. */
public final class ConnectionDescriptors {
    public static final List<CommandSpec> ALL = List.of(
            ofConnection("list", "Lists the subscriptions of the connection."),
            ofConnection("credit", "Lets the server send more events."),
            ofConnection("close", "Ends a subscription."),
            connection("HELLO", -1, "Selects the protocol version.", NOSCRIPT, LOADING, STALE, FAST, NO_AUTH)
                    .with(CommandTrait.SECRETS),
            connection("AUTH", -2, "Authenticates the connection.", NOSCRIPT, LOADING, STALE, FAST, NO_AUTH)
                    .takes(optional(TOKEN, USER, AUTH_PASSWORD))
                    .answers(SUCCESS, USER)
                    .with(CommandTrait.SECRETS)
                    .named(),
            connection("PING", -1, "Returns PONG, or its argument.", FAST),
            connection("ECHO", 2, "Returns its argument.", LOADING, STALE, FAST),
            connection("SELECT", 2, "Selects one of the databases 0 to 15.", LOADING, STALE, FAST),
            connection("QUIT", -1, "Closes the connection.", NOSCRIPT, LOADING, STALE, FAST, NO_AUTH)
                    .counts(RateLimitClass.FREE),
            connection("RESET", 1, "Resets the connection.", NOSCRIPT, LOADING, STALE, FAST, NO_AUTH),
            connection("CLIENT", -2, "Lists connections and changes them."),
            connection("READONLY", 1, "Lets a member of a cluster answer reads itself.", LOADING, STALE, FAST),
            connection("READWRITE", 1, "Ends READONLY.", LOADING, STALE, FAST),
            connection("ASKING", 1, "Accepted; no slots are on their way to another server.", FAST),
            // The commands within a transaction count in the quota, and a refused MULTI would let them run on their
            // own.
            connection("MULTI", 1, "Begins a transaction.", NOSCRIPT, LOADING, STALE, FAST)
                    .counts(RateLimitClass.FREE),
            connection("EXEC", 1, "Executes a transaction.", NOSCRIPT, LOADING, STALE)
                    .counts(RateLimitClass.FREE)
                    .with(CommandTrait.RETURNS_DATA),
            connection("DISCARD", 1, "Drops a transaction.", NOSCRIPT, LOADING, STALE, FAST)
                    .counts(RateLimitClass.FREE),
            connection("UNWATCH", 1, "Ends the watch of all keys.", NOSCRIPT, LOADING, STALE, FAST),
            CommandSpec.other(
                            CommandFamily.KEY,
                            Permission.READ,
                            "key.watch_for_exec",
                            "Lets EXEC fail if one of the keys changes.")
                    .redis("WATCH", -2, KeySpec.ALL, NOSCRIPT, FAST)
                    .unnamed());

    private ConnectionDescriptors() {}

    private static CommandSpec ofConnection(String verb, String summary) {
        return CommandSpec.other(CommandFamily.CONNECTION, Permission.READ, "subscription." + verb, summary);
    }

    private static CommandSpec connection(String name, int arity, String summary, CommandFlag... flags) {
        return CommandSpec.other(
                        CommandFamily.CONNECTION,
                        Permission.READ,
                        "connection." + name.toLowerCase(Locale.ROOT),
                        summary)
                .redis(name, arity, KeySpec.NONE, flags)
                .unnamed();
    }
}
