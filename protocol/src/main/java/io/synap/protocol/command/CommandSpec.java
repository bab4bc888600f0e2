package io.synap.protocol.command;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The descriptor of a command, for every transport and for the OpenAPI document. A {@link CommandGroup} creates it, and its
 * declaration changes it in place. Immutable once it is frozen, as all commands of the catalogue are.
 *
 * <p>A command has a name of the form {@code family.verb}, by which the envelope, WebSockets and clients in the same process
 * call it, a name of the Redis protocol, or both.
 */
public final class CommandSpec {
    /** An argument that holds the name of a resource. */
    public record Name(ResourceKind resource, Field field) {
        public String argument() {
            return field.name();
        }
    }

    private final String name;
    private final CommandFamily family;
    private final Permission permission;
    private final String summary;
    private boolean named = true;
    private String redisName = "";
    private int arity;
    private KeySpec keys = KeySpec.NONE;
    private Set<RedisCommandFlag> flags = EnumSet.noneOf(RedisCommandFlag.class);
    private List<Name> names = List.of();
    private FieldSchema takes = FieldSchema.NONE;
    private FieldSchema answers = FieldSchema.NONE;
    private FieldSchema pathVariables = FieldSchema.NONE;
    private List<CommandRoute> routes = List.of();
    private Set<CommandTrait> traits = EnumSet.noneOf(CommandTrait.class);
    private RetrySafety retry;
    private String label;
    private List<Permission> needs;
    private PermissionDomain domain;
    private @Nullable RateLimitClass requestClass;
    private boolean frozen;

    CommandSpec(String name, CommandFamily family, Permission permission, String summary) {
        this.name = name;
        this.family = family;
        this.permission = permission;
        this.summary = summary;
        this.retry = permission == Permission.READ ? RetrySafety.FREELY : RetrySafety.NEVER;
        this.label = name.substring(name.indexOf('.') + 1);
        this.needs = List.of(permission);
        this.domain = family.domain();
    }

    private CommandSpec edit(Consumer<CommandSpec> change) {
        if (frozen) {
            throw new IllegalStateException("the descriptor is frozen: " + name);
        }
        change.accept(this);
        return this;
    }

    /** Ends its declaration. */
    public CommandSpec freeze() {
        frozen = true;
        return this;
    }

    /** A copy that is in no group, and is not frozen. */
    public CommandSpec renamed(String otherName) {
        CommandSpec copy = new CommandSpec(otherName, family, permission, summary);
        copy.flags = flags;
        copy.named = named;
        copy.redisName = redisName;
        copy.arity = arity;
        copy.keys = keys;
        copy.names = names;
        copy.takes = takes;
        copy.answers = answers;
        copy.pathVariables = pathVariables;
        copy.routes = routes;
        copy.traits = traits;
        copy.retry = retry;
        copy.label = label;
        copy.needs = needs;
        copy.domain = domain;
        copy.requestClass = requestClass;
        return copy;
    }

    /** @param count arguments with the name; negative for at least that many */
    public CommandSpec redis(String upperName, int count, KeySpec keySpec, RedisCommandFlag... more) {
        Set<RedisCommandFlag> all = EnumSet.copyOf(flags);
        Collections.addAll(all, more);
        return edit(spec -> {
            spec.redisName = upperName;
            spec.arity = count;
            spec.keys = keySpec;
            spec.flags = all;
        });
    }

    /** As {@link #redis}, for a command that clients cannot call by name. */
    public CommandSpec redisOnly(String upperName, int count, KeySpec keySpec, RedisCommandFlag... more) {
        return redis(upperName, count, keySpec, more).unnamed();
    }

    /** It has the arguments and the result of another command, and is counted with it. */
    public CommandSpec variantOf(CommandSpec other) {
        return takes(other.takes).answers(other.answers).countedAs(other.label);
    }

    /** Adds flags to a command that the Redis protocol does not have. */
    public CommandSpec flagged(RedisCommandFlag first, RedisCommandFlag... more) {
        Set<RedisCommandFlag> all = EnumSet.of(first, more);
        all.addAll(flags);
        return edit(spec -> spec.flags = all);
    }

    /** No client can call it by name: it belongs to the Redis protocol or to a route. */
    public CommandSpec unnamed() {
        return edit(spec -> spec.named = false);
    }

    /** Clients can call it by name too. */
    public CommandSpec named() {
        return edit(spec -> spec.named = true);
    }

    public CommandSpec with(CommandTrait first, CommandTrait... more) {
        Set<CommandTrait> all = EnumSet.of(first, more);
        all.addAll(traits);
        return edit(spec -> spec.traits = all);
    }

    public CommandSpec without(CommandTrait trait) {
        Set<CommandTrait> others = EnumSet.copyOf(traits);
        others.remove(trait);
        return edit(spec -> spec.traits = others);
    }

    /** Adds arguments, beside the names. */
    public CommandSpec takes(FieldSchemaPart... fields) {
        return edit(spec -> spec.takes = takes.equals(FieldSchema.NONE) ? FieldSchema.of(fields) : takes.and(fields));
    }

    /** The members of its result. */
    public CommandSpec answers(FieldSchemaPart... fields) {
        return edit(spec -> spec.answers = FieldSchema.of(fields));
    }

    /** Adds an HTTP route. */
    public CommandSpec at(CommandRoute route) {
        List<CommandRoute> all = new ArrayList<>(routes);
        all.add(route);
        return edit(spec -> spec.routes = List.copyOf(all));
    }

    /** The variables of its paths that are none of its arguments. */
    public CommandSpec pathVariables(Field... variables) {
        return edit(spec -> spec.pathVariables = FieldSchema.of(variables));
    }

    /** These arguments hold names, on which the client needs the permissions. */
    public CommandSpec of(ResourceKind resource, Field... arguments) {
        List<Name> all = new ArrayList<>(names);
        for (Field argument : arguments) {
            all.add(new Name(resource, argument));
        }
        return edit(spec -> spec.names = List.copyOf(all));
    }

    public CommandSpec retried(RetrySafety when) {
        return edit(spec -> spec.retry = when);
    }

    /** It needs these permissions instead of {@link #permission}, such as both to read and to write. */
    public CommandSpec needs(Permission first, Permission... more) {
        return edit(spec -> spec.needs = List.copyOf(EnumSet.of(first, more)));
    }

    /** A client can execute it before it is authenticated. */
    public CommandSpec withoutLogin() {
        return flagged(RedisCommandFlag.NO_AUTH, RedisCommandFlag.LOADING);
    }

    /** Overrides the derived rate limit class. */
    public CommandSpec counts(RateLimitClass as) {
        return edit(spec -> spec.requestClass = as);
    }

    /** It is about resources of another domain than its family. */
    public CommandSpec on(PermissionDomain other) {
        return edit(spec -> spec.domain = other);
    }

    /** Counted with another command, so that the label of its metrics has few values. */
    public CommandSpec countedAs(String operation) {
        return edit(spec -> spec.label = operation);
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

    /** The kind of resources that {@link #needs} is about. */
    public PermissionDomain domain() {
        return domain;
    }

    /** The permissions that a client needs on each name in the arguments. */
    public List<Permission> needs() {
        return needs;
    }

    /** Whether every authenticated client may execute it. */
    public boolean isForEveryone() {
        return family == CommandFamily.CONNECTION
                || (family == CommandFamily.SERVER && permission == Permission.READ && !has(CommandTrait.ON_ALL_NAMES));
    }

    /** The rate limit class. Commands that search or change everything, or operate the server, are expensive. */
    public RateLimitClass requestClass() {
        RateLimitClass own = requestClass;
        if (own != null) {
            return own;
        }
        boolean onData = has(RedisCommandFlag.READONLY) || has(RedisCommandFlag.WRITE);
        boolean onAnyName = names.isEmpty() && !keys.any() && !has(RedisCommandFlag.FAST);
        return onAnyName && (onData || permission == Permission.ADMIN)
                ? RateLimitClass.EXPENSIVE
                : RateLimitClass.GENERAL;
    }

    /** Whether {@code -@dangerous} denies it. */
    public boolean isDangerous() {
        return has(CommandTrait.DANGEROUS) || (domain == PermissionDomain.ADMIN && permission == Permission.ADMIN);
    }

    /** Whether its arguments can be secrets. */
    public boolean hasSecrets() {
        return has(CommandTrait.SECRETS);
    }

    /** Whether it can change data and return it. */
    public boolean returnsData() {
        return has(CommandTrait.RETURNS_DATA);
    }

    /** Whether it delivers messages of a queue, or events of a group, to a consumer. A claim does not. */
    public boolean receives() {
        return writes()
                && returnsData()
                && waits()
                && (family == CommandFamily.QUEUE || family == CommandFamily.STREAM);
    }

    /** Whether it changes what is stored. */
    public boolean writes() {
        return flags.contains(RedisCommandFlag.WRITE) || permission == Permission.CONFIGURE;
    }

    /**
     * Whether it uses what is stored, so that a node without its data refuses it. Redis has no flags for commands with
     * subcommands; then it depends on what the command is about.
     */
    public boolean needsData() {
        return flags.isEmpty()
                ? domain != PermissionDomain.PUBSUB && domain != PermissionDomain.ADMIN
                : !has(RedisCommandFlag.LOADING) && !has(RedisCommandFlag.STALE);
    }

    /** Arguments in the Redis protocol with the name; negative for at least that many. */
    public int arity() {
        return arity;
    }

    /** Which arguments are keys in the Redis protocol. */
    public KeySpec keys() {
        return keys;
    }

    public Set<RedisCommandFlag> flags() {
        return Collections.unmodifiableSet(flags);
    }

    public boolean has(RedisCommandFlag flag) {
        return flags.contains(flag);
    }

    public boolean has(CommandTrait trait) {
        return traits.contains(trait);
    }

    /** Whether it can change something. Redis does not mark scripts as writes. */
    public boolean mayWrite() {
        return writes() || (family == CommandFamily.SCRIPT && !has(RedisCommandFlag.READONLY));
    }

    /** Whether it runs a script or a function that may write. SCRIPT and FUNCTION run none. */
    public boolean isScriptThatMayWrite() {
        return family == CommandFamily.SCRIPT && mayWrite() && (keys.any() || has(RedisCommandFlag.WRITE));
    }

    public List<CommandRoute> routes() {
        return routes;
    }

    /** All arguments but those that stand in a path, where {@code {partition}} is the argument {@code partition_id} too. */
    public FieldSchema arguments(String path) {
        FieldSchema all = names.isEmpty()
                ? takes
                : FieldSchema.of(names.stream().map(Name::field).toArray(Field[]::new))
                        .and(takes);
        return all.without(field -> isIn(path, field));
    }

    /** The field that describes a variable of its paths; null if there is none. */
    public @Nullable Field pathVariable(String variable) {
        return pathVariables.and(arguments("")).fields().stream()
                .filter(field -> isIn("{" + variable + "}", field))
                .findFirst()
                .orElse(null);
    }

    private static boolean isIn(String path, Field field) {
        String variable = "{" + field.name() + "}";
        return path.contains(variable) || path.contains(variable.replace("_id}", "}"));
    }

    /** The arguments that hold names. */
    public List<Name> names() {
        return names;
    }

    /** The fields of its JSON payload beside {@link #names}. */
    public FieldSchema takes() {
        return takes;
    }

    /** The fields of its JSON result; none when that is no object. */
    public FieldSchema answers() {
        return answers;
    }

    /** Whether it can wait for a message, an event or long work. */
    public boolean waits() {
        return has(CommandTrait.WAITS);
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
