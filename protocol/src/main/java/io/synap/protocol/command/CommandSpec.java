package io.synap.protocol.command;

import io.synap.server.core.command.DataReturningWrites;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.security.MissingGrantException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One command, as every transport knows it. Immutable.
 *
 * <p>A command has a name of the form {@code family.verb}, by which the envelope, WebSockets and clients in the same process
 * call it, a name of the Redis protocol, or both.
 */
public final class CommandSpec {
    /**
     * An argument that holds a name.
     *
     * @param argument the field of the JSON payload
     */
    public record Name(ResourceKind resource, String argument) {}

    private final String name;
    private final CommandFamily family;
    private final Permission permission;
    private final String summary;
    private boolean named = true;
    private String redisName = "";
    private int arity;
    private KeySpec keys = KeySpec.NONE;
    private Set<CommandFlag> flags;
    private List<Name> names = List.of();
    private FieldSchema takes = FieldSchema.NONE;
    private FieldSchema answers = FieldSchema.NONE;
    private boolean waits;
    private RetrySafety retry;
    private String label;
    private Set<Permission> needs;
    private PermissionDomain domain;
    private boolean onAll;
    private boolean secrets;
    private boolean dangerous;
    private @Nullable RateLimitClass requestClass;

    private CommandSpec(
            String name, CommandFamily family, Permission permission, String summary, Set<CommandFlag> flags) {
        this.name = name;
        this.family = family;
        this.permission = permission;
        this.summary = summary;
        this.flags = flags;
        this.retry = permission == Permission.READ ? RetrySafety.FREELY : RetrySafety.NEVER;
        this.label = name.substring(name.indexOf('.') + 1);
        this.needs = EnumSet.of(permission);
        this.domain = family.domain();
    }

    private CommandSpec with(Consumer<CommandSpec> change) {
        return with(name, change);
    }

    CommandSpec renamed(String otherName) {
        return with(otherName, _ -> {});
    }

    private CommandSpec with(String ownName, Consumer<CommandSpec> change) {
        CommandSpec copy = new CommandSpec(ownName, family, permission, summary, flags);
        copy.named = named;
        copy.redisName = redisName;
        copy.arity = arity;
        copy.keys = keys;
        copy.names = names;
        copy.takes = takes;
        copy.answers = answers;
        copy.waits = waits;
        copy.retry = retry;
        copy.label = label;
        copy.needs = needs;
        copy.domain = domain;
        copy.onAll = onAll;
        copy.secrets = secrets;
        copy.dangerous = dangerous;
        copy.requestClass = requestClass;
        change.accept(copy);
        return copy;
    }

    /** One that reads what is stored. */
    static CommandSpec read(CommandFamily family, String name, String summary) {
        return new CommandSpec(name, family, Permission.READ, summary, EnumSet.of(CommandFlag.READONLY));
    }

    /** One that changes what is stored. */
    static CommandSpec write(CommandFamily family, String name, String summary) {
        return new CommandSpec(name, family, Permission.WRITE, summary, EnumSet.of(CommandFlag.WRITE));
    }

    /** One that creates, changes or removes what holds messages or events. */
    static CommandSpec configure(CommandFamily family, String name, String summary) {
        return new CommandSpec(name, family, Permission.CONFIGURE, summary, EnumSet.of(CommandFlag.WRITE));
    }

    /** One that is about nothing stored. */
    static CommandSpec other(CommandFamily family, Permission permission, String name, String summary) {
        return new CommandSpec(name, family, permission, summary, EnumSet.noneOf(CommandFlag.class));
    }

    /** @param count arguments with the name; negative for at least that many */
    CommandSpec redis(String upperName, int count, KeySpec keySpec, CommandFlag... more) {
        Set<CommandFlag> all = EnumSet.copyOf(flags);
        Collections.addAll(all, more);
        return with(spec -> {
            spec.redisName = upperName;
            spec.arity = count;
            spec.keys = keySpec;
            spec.flags = all;
        });
    }

    /** Adds flags to a command that the Redis protocol does not have. */
    CommandSpec flagged(CommandFlag first, CommandFlag... more) {
        Set<CommandFlag> all = EnumSet.of(first, more);
        all.addAll(flags);
        return with(spec -> spec.flags = all);
    }

    /** No client can call it by name: it belongs to the Redis protocol or to a route. */
    CommandSpec unnamed() {
        return with(spec -> spec.named = false);
    }

    /** Its arguments can be secrets, so that nothing may show them. */
    CommandSpec withSecrets() {
        return with(spec -> spec.secrets = true);
    }

    /** It is in Redis' category {@code @dangerous}, although it needs no administrator. */
    CommandSpec dangerous() {
        return with(spec -> spec.dangerous = true);
    }

    /** Clients can call it by name too. */
    CommandSpec named() {
        return with(spec -> spec.named = true);
    }

    /** These arguments hold names. */
    CommandSpec of(ResourceKind resource, String... arguments) {
        List<Name> all = new ArrayList<>(names);
        for (String argument : arguments) {
            all.add(new Name(resource, argument));
        }
        return with(spec -> spec.names = List.copyOf(all));
    }

    /** The fields of its JSON payload beside the names, as {@link FieldSchema#of} reads them. */
    CommandSpec takes(String fields) {
        return takes(FieldSchema.of(fields));
    }

    CommandSpec takes(FieldSchema fields) {
        return with(spec -> spec.takes = fields);
    }

    CommandSpec answers(FieldSchema fields) {
        return with(spec -> spec.answers = fields);
    }

    /** The fields of its JSON result, if that is an object. */
    CommandSpec answers(String fields) {
        return answers(FieldSchema.of(fields));
    }

    CommandSpec waiting() {
        return with(spec -> spec.waits = true);
    }

    CommandSpec retried(RetrySafety when) {
        return with(spec -> spec.retry = when);
    }

    /** It needs these permissions instead of {@link #permission}, such as both to read and to write. */
    CommandSpec needs(Permission first, Permission... more) {
        return with(spec -> spec.needs = EnumSet.of(first, more));
    }

    /** It is about everything in its domain: the client needs its permissions on all names. */
    CommandSpec onAll() {
        return with(spec -> spec.onAll = true);
    }

    /** A client can execute it before it is authenticated. */
    CommandSpec withoutLogin() {
        return flagged(CommandFlag.NO_AUTH, CommandFlag.LOADING);
    }

    /** How it counts in the client's quota, if that does not follow from the rest. */
    CommandSpec counts(RateLimitClass as) {
        return with(spec -> spec.requestClass = as);
    }

    /** It is about resources of another domain than its family. */
    CommandSpec on(PermissionDomain other) {
        return with(spec -> spec.domain = other);
    }

    /** Counted with another command, so that the label of its metrics has few values. */
    CommandSpec countedAs(String operation) {
        return with(spec -> spec.label = operation);
    }

    /** Stable, of the form {@code family.verb}. */
    public String name() {
        return name;
    }

    /** Whether a client can call it by {@link #name}. */
    public boolean isNamed() {
        return named;
    }

    /** Its name in the Redis protocol, in upper case; empty when it has none there. */
    public String redisName() {
        return redisName;
    }

    public CommandFamily family() {
        return family;
    }

    public Permission permission() {
        return permission;
    }

    /** The kind of resources that {@link #require} is about. */
    public PermissionDomain domain() {
        return domain;
    }

    /** The permissions that a client needs on each name in the arguments. */
    public Set<Permission> needs() {
        return Collections.unmodifiableSet(needs);
    }

    /**
     * Refuses a client that is not authenticated, or that could not execute the command with any name.
     *
     * @throws SynapException UNAUTHENTICATED or NO_PERMISSION
     */
    void admit(ClientIdentity client) {
        EffectivePermissions rights = client.rights();
        if (rights.isUnlimited() || has(CommandFlag.NO_AUTH)) {
            return;
        }
        if (!client.isValid()) {
            throw client.refusal();
        }
        if (rights.deniesDangerous() && isDangerous()) {
            throw new MissingGrantException(domain, name);
        }
        if (isForEveryone()) {
            return;
        }
        for (Permission each : needs) {
            if (onAll && !rights.allowAll(domain, each)) {
                throw EffectivePermissions.missing(domain, each, "*");
            }
            if (!rights.allowAny(domain, each)) {
                throw EffectivePermissions.missing(domain, each, "");
            }
        }
    }

    /** Whether the client could execute it with some name. */
    public boolean admits(ClientIdentity client) {
        try {
            admit(client);
            return true;
        } catch (SynapException refused) {
            return false;
        }
    }

    /** Whether every authenticated client may execute it. */
    public boolean isForEveryone() {
        return family == CommandFamily.CONNECTION
                || (family == CommandFamily.SERVER && permission == Permission.READ && !onAll);
    }

    /** Whether the client may execute the command with every name, so that names need no check. */
    boolean allowsAll(EffectivePermissions rights) {
        if (rights.isUnlimited()) {
            return true;
        }
        for (Permission each : needs) {
            if (!rights.allowAll(domain, each)) {
                return false;
            }
        }
        return true;
    }

    /** Whether the client may execute the command with this name. */
    boolean allows(EffectivePermissions rights, long name, int length) {
        for (Permission each : needs) {
            if (!rights.allow(domain, each, name, length)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Checks a name in the command's arguments.
     *
     * @throws SynapException NO_PERMISSION, with the missing permission
     */
    void require(EffectivePermissions rights, NativeRange name) {
        for (Permission each : needs) {
            rights.require(domain, each, name);
        }
    }

    /** As {@link #require}, for all names that match a pattern. */
    void requirePattern(EffectivePermissions rights, byte[] pattern) {
        for (Permission each : needs) {
            rights.requirePattern(domain, each, pattern);
        }
    }

    /** How it counts in the client's quota. Commands that search or change everything, or operate the server, are expensive. */
    public RateLimitClass requestClass() {
        RateLimitClass own = requestClass;
        if (own != null) {
            return own;
        }
        boolean onData = has(CommandFlag.READONLY) || has(CommandFlag.WRITE);
        boolean onAnyName = names.isEmpty() && !keys.any() && !has(CommandFlag.FAST);
        return onAnyName && (onData || permission == Permission.ADMIN)
                ? RateLimitClass.EXPENSIVE
                : RateLimitClass.GENERAL;
    }

    /** Whether {@code -@dangerous} denies it. */
    public boolean isDangerous() {
        return dangerous || (domain == PermissionDomain.ADMIN && permission == Permission.ADMIN);
    }

    /** Whether its arguments can be secrets. */
    public boolean hasSecrets() {
        return secrets;
    }

    /** Whether it can change data and return it. */
    public boolean returnsData() {
        return DataReturningWrites.contains(this);
    }

    /** Whether it changes what is stored. */
    public boolean writes() {
        return flags.contains(CommandFlag.WRITE) || permission == Permission.CONFIGURE;
    }

    /**
     * Whether it uses what is stored, so that a node without its data refuses it. Redis has no flags for commands with
     * subcommands; then it depends on what the command is about.
     */
    public boolean needsData() {
        return flags.isEmpty()
                ? domain != PermissionDomain.PUBSUB && domain != PermissionDomain.ADMIN
                : !has(CommandFlag.LOADING) && !has(CommandFlag.STALE);
    }

    /** Arguments in the Redis protocol with the name; negative for at least that many. */
    public int arity() {
        return arity;
    }

    /** Which arguments are keys in the Redis protocol. */
    public KeySpec keys() {
        return keys;
    }

    public Set<CommandFlag> flags() {
        return Collections.unmodifiableSet(flags);
    }

    public boolean has(CommandFlag flag) {
        return flags.contains(flag);
    }

    /** The arguments that hold names. */
    public List<Name> names() {
        return names;
    }

    /** The fields of its JSON payload beside {@link #names}. */
    public FieldSchema takes() {
        return takes;
    }

    /** All arguments but those that stand in a path, where {@code {partition}} is the argument {@code partition_id} too. */
    public FieldSchema arguments(String path) {
        List<String> all = new ArrayList<>();
        names.forEach(name -> all.add(name.argument()));
        return FieldSchema.ofStrings(all).and(takes).without(each -> {
            String field = each.name();
            String variable = field.endsWith("_id") ? field.substring(0, field.length() - 3) : field;
            return path.contains("{" + field + "}") || path.contains("{" + variable + "}");
        });
    }

    /** The fields of its JSON result; none when that is no object. */
    public FieldSchema answers() {
        return answers;
    }

    /** Whether it can wait for a message, an event or long work. */
    public boolean waits() {
        return waits;
    }

    public RetrySafety retry() {
        return retry;
    }

    /** The value of the label {@code operation} in its metrics. */
    public String label() {
        return label;
    }

    /** One sentence. */
    public String summary() {
        return summary;
    }

    /** The argument in the Redis protocol whose name metrics are kept by, a queue or a room; 0 when it has no fixed place. */
    public int namedAt() {
        return family == CommandFamily.QUEUE || family == CommandFamily.STREAM ? keys.first() : 0;
    }

    /** Whether that many arguments in the Redis protocol, the name included, are right. */
    public boolean accepts(int arguments) {
        return arity >= 0 ? arguments == arity : arguments >= -arity;
    }

    @Override
    public String toString() {
        return name;
    }
}
