package io.synap.server.control.account;

import static io.synap.protocol.command.CommonCommandFields.SUCCESS;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.RedisCommandFlag.FAST;
import static io.synap.protocol.command.RedisCommandFlag.LOADING;
import static io.synap.protocol.command.RedisCommandFlag.NOSCRIPT;
import static io.synap.protocol.command.RedisCommandFlag.STALE;

import io.synap.protocol.command.AuditRule;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.RedisCommandFlag;
import java.util.Locale;

/** The commands on a connection: its login, its transaction and its subscriptions. Immutable. */
public final class ConnectionCommandDescriptors {
    public static final CommandGroup ALL = new CommandGroup(CommandFamily.CONNECTION);

    public static final CommandSpec HELLO = connection(
                    "HELLO",
                    -1,
                    "Selects the protocol version.",
                    NOSCRIPT,
                    LOADING,
                    STALE,
                    FAST,
                    RedisCommandFlag.NO_AUTH)
            .with(CommandTrait.SECRETS);
    public static final CommandSpec AUTH = connection(
                    "AUTH",
                    -2,
                    "Authenticates the connection.",
                    NOSCRIPT,
                    LOADING,
                    STALE,
                    FAST,
                    RedisCommandFlag.NO_AUTH)
            .takes(optional(AccountDescriptors.TOKEN, AccountDescriptors.USER, AccountDescriptors.AUTH_PASSWORD))
            .returns(SUCCESS, AccountDescriptors.USER, optional(AccountDescriptors.SECONDS_LEFT))
            .callableByName()
            .with(CommandTrait.SECRETS, CommandTrait.ON_MEMBER);
    public static final CommandSpec PING = connection("PING", -1, "Returns PONG, or its argument.", FAST);
    public static final CommandSpec ECHO = connection("ECHO", 2, "Returns its argument.", LOADING, STALE, FAST);
    public static final CommandSpec SELECT =
            connection("SELECT", 2, "Selects one of the databases 0 to 15.", LOADING, STALE, FAST);
    public static final CommandSpec QUIT = connection(
                    "QUIT", -1, "Closes the connection.", NOSCRIPT, LOADING, STALE, FAST, RedisCommandFlag.NO_AUTH)
            .rateLimitedAs(RateLimitClass.FREE);
    public static final CommandSpec RESET =
            connection("RESET", 1, "Resets the connection.", NOSCRIPT, LOADING, STALE, FAST, RedisCommandFlag.NO_AUTH);
    public static final CommandSpec CLIENT = connection("CLIENT", -2, "Lists connections and changes them.")
            .audited(AuditRule.ofSubcommand("KILL", AuditRule.Kind.ADMINISTRATIVE, "client.kill"));
    public static final CommandSpec READONLY =
            connection("READONLY", 1, "Lets a member of a cluster serve reads itself.", LOADING, STALE, FAST);
    public static final CommandSpec READWRITE = connection("READWRITE", 1, "Ends READONLY.", LOADING, STALE, FAST);
    public static final CommandSpec ASKING =
            connection("ASKING", 1, "Accepted for compatibility; has no effect.", FAST);
    // MULTI is exempt from rate limits: the commands inside a transaction are counted, and after a refused MULTI they
    // would run outside it.
    public static final CommandSpec MULTI = connection(
                    "MULTI", 1, "Begins a transaction.", NOSCRIPT, LOADING, STALE, FAST)
            .rateLimitedAs(RateLimitClass.FREE);
    public static final CommandSpec EXEC = connection("EXEC", 1, "Executes a transaction.", NOSCRIPT, LOADING, STALE)
            .rateLimitedAs(RateLimitClass.FREE)
            .with(CommandTrait.RETURNS_DATA);
    public static final CommandSpec DISCARD = connection(
                    "DISCARD", 1, "Discards a transaction.", NOSCRIPT, LOADING, STALE, FAST)
            .rateLimitedAs(RateLimitClass.FREE);
    public static final CommandSpec UNWATCH =
            connection("UNWATCH", 1, "Unwatches all keys.", NOSCRIPT, LOADING, STALE, FAST);
    public static final CommandSpec WATCH = ALL.withFamily(CommandFamily.KEY)
            .declare(Permission.READ, "key.watch_for_exec", "Lets EXEC fail if one of the keys changes.")
            .redisOnly("WATCH", -2, KeySpec.ALL, NOSCRIPT, FAST);

    private ConnectionCommandDescriptors() {}

    /** Whether this is the name of {@link #AUTH} on a WebSocket. */
    public static boolean isLogin(String command) {
        return command.equals(AUTH.name());
    }

    private static CommandSpec connection(String name, int arity, String summary, RedisCommandFlag... flags) {
        return ALL.declare(Permission.READ, "connection." + name.toLowerCase(Locale.ROOT), summary)
                .redisOnly(name, arity, KeySpec.NONE, flags);
    }
}
