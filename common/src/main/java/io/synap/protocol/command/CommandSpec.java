package io.synap.protocol.command;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The descriptor of a command, which all transports and the OpenAPI document share. It contains no handler.
 *
 * <p>A command has a name of the form {@code family.verb}, a Redis name, or both. The JSON command envelope, WebSockets
 * and in-process clients use the former. The descriptor also declares:
 *
 * <ul>
 *   <li>the arguments, the result and the HTTP routes;
 *   <li>the arity, key positions and flags for the Redis protocol;
 *   <li>the required permissions, and the arguments that name the resources they apply to;
 *   <li>the retry safety, rate limit class, metric label, {@link CommandTrait}s and {@link AuditRule}s.
 * </ul>
 *
 * <p>A {@link CommandGroup} creates the descriptor, and the fluent methods modify it in place on the declaring thread.
 * After {@link #freeze} it is immutable, and those methods throw an {@link IllegalStateException}. All commands of the
 * catalogue are frozen.
 */
public final class CommandSpec {
    /** An argument that holds the name of a resource. */
    public record ResourceArgument(ResourceKind resource, Field field) {
        public String argument() {
            return field.name();
        }
    }

    private final String name;
    private final CommandFamily family;
    private final Permission permission;
    private final String summary;
    private boolean callableByName = true;
    private String redisName = "";
    private int arity;
    private KeySpec keys = KeySpec.NONE;
    private Set<RedisCommandFlag> flags = EnumSet.noneOf(RedisCommandFlag.class);
    private List<ResourceArgument> resourceArguments = List.of();
    private FieldSchema argumentSchema = FieldSchema.NONE;
    private FieldSchema serverArgumentSchema = FieldSchema.NONE;
    private FieldSchema resultSchema = FieldSchema.NONE;
    private FieldSchema pathVariables = FieldSchema.NONE;
    private List<CommandRoute> routes = List.of();
    private Set<CommandTrait> traits = EnumSet.noneOf(CommandTrait.class);
    private List<AuditRule> auditRules = List.of();
    private RetrySafety retrySafety;
    private String metricLabel;
    private List<Permission> requiredPermissions;
    private PermissionDomain domain;
    private @Nullable RateLimitClass rateLimitClass;
    private boolean frozen;

    CommandSpec(String name, CommandFamily family, Permission permission, String summary) {
        this.name = name;
        this.family = family;
        this.permission = permission;
        this.summary = summary;
        this.retrySafety = permission == Permission.READ ? RetrySafety.FREELY : RetrySafety.NEVER;
        this.metricLabel = name.substring(name.indexOf('.') + 1);
        this.requiredPermissions = List.of(permission);
        this.domain = family.domain();
    }

    private CommandSpec edit(Consumer<CommandSpec> change) {
        if (frozen) {
            throw new IllegalStateException("the descriptor is frozen: " + name);
        }
        change.accept(this);
        return this;
    }

    /** Ends the declaration and makes the descriptor immutable. */
    public CommandSpec freeze() {
        frozen = true;
        return this;
    }

    /** Returns an unfrozen copy with another name, which belongs to no group. */
    public CommandSpec renamed(String otherName) {
        CommandSpec copy = new CommandSpec(otherName, family, permission, summary);
        copy.flags = flags;
        copy.callableByName = callableByName;
        copy.redisName = redisName;
        copy.arity = arity;
        copy.keys = keys;
        copy.resourceArguments = resourceArguments;
        copy.argumentSchema = argumentSchema;
        copy.serverArgumentSchema = serverArgumentSchema;
        copy.resultSchema = resultSchema;
        copy.pathVariables = pathVariables;
        copy.routes = routes;
        copy.traits = traits;
        copy.auditRules = auditRules;
        copy.retrySafety = retrySafety;
        copy.metricLabel = metricLabel;
        copy.requiredPermissions = requiredPermissions;
        copy.domain = domain;
        copy.rateLimitClass = rateLimitClass;
        return copy;
    }

    /**
     * Exposes the command in the Redis protocol.
     *
     * @param count the arity, including the command name; negative for at least that many
     */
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

    /** Like {@link #redis}, for a command that clients cannot call by its {@code family.verb} name. */
    public CommandSpec redisOnly(String upperName, int count, KeySpec keySpec, RedisCommandFlag... more) {
        return redis(upperName, count, keySpec, more).notCallableByName();
    }

    /** Uses the arguments, result and metric label of another command. */
    public CommandSpec variantOf(CommandSpec other) {
        return takes(other.argumentSchema).returns(other.resultSchema).withMetricLabel(other.metricLabel);
    }

    /** Adds flags to a command that the Redis protocol does not have. */
    public CommandSpec flagged(RedisCommandFlag first, RedisCommandFlag... more) {
        Set<RedisCommandFlag> all = EnumSet.of(first, more);
        all.addAll(flags);
        return edit(spec -> spec.flags = all);
    }

    /** Prevents calls by the {@code family.verb} name, so that only RESP or HTTP routes reach the command. */
    public CommandSpec notCallableByName() {
        return edit(spec -> spec.callableByName = false);
    }

    /** Allows calls by the {@code family.verb} name. */
    public CommandSpec callableByName() {
        return edit(spec -> spec.callableByName = true);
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

    /**
     * Makes each execution a destructive event of the audit log, whose type is the command's name.
     *
     * @param shownArguments the arguments that the event shows besides the resource names; never secrets
     */
    public CommandSpec auditedAsDestructive(String... shownArguments) {
        return audited(AuditRule.Kind.DESTRUCTIVE, shownArguments);
    }

    /** Like {@link #auditedAsDestructive}, for a command that removes no data. */
    public CommandSpec auditedAsAdministrative(String... shownArguments) {
        return audited(AuditRule.Kind.ADMINISTRATIVE, shownArguments);
    }

    private CommandSpec audited(AuditRule.Kind kind, String... shownArguments) {
        Stream<String> resources = resourceArguments.stream().map(ResourceArgument::argument);
        return audited(new AuditRule(
                kind,
                name,
                "",
                Stream.concat(resources, Stream.of(shownArguments)).toList()));
    }

    /** Sets the audit rule of the command, or the rules of its Redis subcommands. */
    public CommandSpec audited(AuditRule... rules) {
        return edit(spec -> spec.auditRules = List.of(rules));
    }

    /** Adds arguments other than resource names. */
    public CommandSpec takes(FieldSchemaPart... fields) {
        return edit(spec -> spec.argumentSchema =
                argumentSchema.equals(FieldSchema.NONE) ? FieldSchema.of(fields) : argumentSchema.and(fields));
    }

    /** Declares arguments that only the server's own client may send. They are no part of the public API. */
    public CommandSpec takesFromServer(FieldSchemaPart... fields) {
        return edit(spec -> spec.serverArgumentSchema = FieldSchema.optional(fields));
    }

    /** Declares the fields of the result. */
    public CommandSpec returns(FieldSchemaPart... fields) {
        return edit(spec -> spec.resultSchema = FieldSchema.of(fields));
    }

    /** Adds an HTTP route. */
    public CommandSpec route(CommandRoute route) {
        List<CommandRoute> all = new ArrayList<>(routes);
        all.add(route);
        return edit(spec -> spec.routes = List.copyOf(all));
    }

    /** Declares the path variables that are not arguments of the command. */
    public CommandSpec pathVariables(Field... variables) {
        return edit(spec -> spec.pathVariables = FieldSchema.of(variables));
    }

    /** Declares arguments that name resources, on which the client needs the command's permissions. */
    public CommandSpec onResource(ResourceKind resource, Field... arguments) {
        List<ResourceArgument> all = new ArrayList<>(resourceArguments);
        for (Field argument : arguments) {
            all.add(new ResourceArgument(resource, argument));
        }
        return edit(spec -> spec.resourceArguments = List.copyOf(all));
    }

    public CommandSpec withRetrySafety(RetrySafety safety) {
        return edit(spec -> spec.retrySafety = safety);
    }

    /** Requires these permissions instead of {@link #permission}, for example both READ and WRITE. */
    public CommandSpec needs(Permission first, Permission... more) {
        return edit(spec -> spec.requiredPermissions = List.copyOf(EnumSet.of(first, more)));
    }

    /** Allows the command before the client is authenticated. */
    public CommandSpec withoutLogin() {
        return flagged(RedisCommandFlag.NO_AUTH, RedisCommandFlag.LOADING);
    }

    /** Overrides the derived rate limit class. */
    public CommandSpec rateLimitedAs(RateLimitClass limitClass) {
        return edit(spec -> spec.rateLimitClass = limitClass);
    }

    /** Overrides the permission domain of the command's family. */
    public CommandSpec inDomain(PermissionDomain other) {
        return edit(spec -> spec.domain = other);
    }

    /** Sets the metric label. Commands share labels to keep their cardinality low. */
    public CommandSpec withMetricLabel(String operation) {
        return edit(spec -> spec.metricLabel = operation);
    }

    /** Returns the stable name, of the form {@code family.verb}. */
    public String name() {
        return name;
    }

    /** Whether a client can call it by {@link #name}. */
    public boolean isCallableByName() {
        return callableByName;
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

    /** Returns the kind of resource to which the required permissions apply. */
    public PermissionDomain domain() {
        return domain;
    }

    /** The permissions that a client needs on each name in the arguments. */
    public List<Permission> requiredPermissions() {
        return requiredPermissions;
    }

    /** Whether every authenticated client may execute it. */
    public boolean isForEveryone() {
        return family == CommandFamily.CONNECTION
                || (family == CommandFamily.SERVER && permission == Permission.READ && !has(CommandTrait.ON_ALL_NAMES));
    }

    /** The rate limit class. Commands that search or change everything, or operate the server, are expensive. */
    public RateLimitClass rateLimitClass() {
        RateLimitClass declared = rateLimitClass;
        if (declared != null) {
            return declared;
        }
        boolean accessesData = has(RedisCommandFlag.READONLY) || has(RedisCommandFlag.WRITE);
        boolean mayTouchAllResources = resourceArguments.isEmpty() && !keys.hasKeys() && !has(RedisCommandFlag.FAST);
        return mayTouchAllResources && (accessesData || permission == Permission.ADMIN)
                ? RateLimitClass.EXPENSIVE
                : RateLimitClass.GENERAL;
    }

    /** Whether the command is in Redis' ACL category {@code @dangerous}. */
    public boolean isDangerous() {
        return has(CommandTrait.DANGEROUS) || (domain == PermissionDomain.ADMIN && permission == Permission.ADMIN);
    }

    /** Returns the audit rule of the command, or the rules of its subcommands; empty if it is no event. */
    public List<AuditRule> auditRules() {
        return auditRules;
    }

    /** Whether its arguments can be secrets. */
    public boolean hasSecrets() {
        return has(CommandTrait.SECRETS);
    }

    /** Whether it can change data and return it. */
    public boolean returnsData() {
        return has(CommandTrait.RETURNS_DATA);
    }

    /**
     * Whether the command is a blocking read that delivers queue messages or consumer group events. Commands like
     * XCLAIM do not count.
     */
    public boolean isBlockingConsume() {
        return writes()
                && returnsData()
                && mayBlock()
                && (family == CommandFamily.QUEUE || family == CommandFamily.STREAM);
    }

    /** Whether the command changes stored data or a resource's configuration. */
    public boolean writes() {
        return flags.contains(RedisCommandFlag.WRITE) || permission == Permission.CONFIGURE;
    }

    /**
     * Whether the command uses stored data, so that a node without its data refuses it. Redis has no flags for commands
     * with subcommands; for those, the permission domain decides.
     */
    public boolean needsData() {
        return flags.isEmpty()
                ? domain != PermissionDomain.PUBSUB && domain != PermissionDomain.ADMIN
                : !has(RedisCommandFlag.LOADING) && !has(RedisCommandFlag.STALE);
    }

    /** Returns the Redis arity, including the command name; negative for at least that many. */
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

    /** Whether the command only reads, and is not a script such as EVAL_RO, which can call any number of other commands. */
    public boolean isPlainRead() {
        return has(RedisCommandFlag.READONLY) && family != CommandFamily.SCRIPT;
    }

    /** Whether it can change something. Redis does not mark scripts as writes. */
    public boolean mayWrite() {
        return writes() || (family == CommandFamily.SCRIPT && !has(RedisCommandFlag.READONLY));
    }

    /**
     * Whether the command executes a script or function that may write, such as EVAL. False for the management commands
     * SCRIPT and FUNCTION.
     */
    public boolean isScriptThatMayWrite() {
        return family == CommandFamily.SCRIPT && mayWrite() && (keys.hasKeys() || has(RedisCommandFlag.WRITE));
    }

    public List<CommandRoute> routes() {
        return routes;
    }

    /**
     * Returns the arguments that are not variables of this path. A variable such as {@code {partition}} also matches
     * the argument {@code partition_id}.
     */
    public FieldSchema argumentsNotInPath(String path) {
        FieldSchema all = resourceArguments.isEmpty()
                ? argumentSchema
                : FieldSchema.of(resourceArguments.stream()
                                .map(ResourceArgument::field)
                                .toArray(Field[]::new))
                        .and(argumentSchema);
        return all.without(field -> isPathVariable(path, field));
    }

    /** The field that describes a variable of its paths; null if there is none. */
    public @Nullable Field pathVariable(String variable) {
        return pathVariables.and(argumentsNotInPath("")).fields().stream()
                .filter(field -> isPathVariable("{" + variable + "}", field))
                .findFirst()
                .orElse(null);
    }

    private static boolean isPathVariable(String path, Field field) {
        String variable = "{" + field.name() + "}";
        return path.contains(variable) || path.contains(variable.replace("_id}", "}"));
    }

    /** Returns the arguments that name resources. */
    public List<ResourceArgument> resourceArguments() {
        return resourceArguments;
    }

    /** Returns the fields of the JSON payload other than {@link #resourceArguments}. */
    public FieldSchema argumentSchema() {
        return argumentSchema;
    }

    /** See {@link #takesFromServer}. */
    public FieldSchema serverArgumentSchema() {
        return serverArgumentSchema;
    }

    /** Returns the fields of the JSON result; empty if the result is not an object. */
    public FieldSchema resultSchema() {
        return resultSchema;
    }

    /** Whether it can wait for a message, an event or long work. */
    public boolean mayBlock() {
        return has(CommandTrait.WAITS);
    }

    public RetrySafety retrySafety() {
        return retrySafety;
    }

    /** The value of the label {@code operation} in its metrics. */
    public String metricLabel() {
        return metricLabel;
    }

    /** Returns the one-sentence description. */
    public String summary() {
        return summary;
    }

    /**
     * Returns the index of the RESP argument with the queue or room name that metrics are kept by, or 0 if it has no
     * fixed position.
     */
    public int metricResourceArgumentIndex() {
        return family == CommandFamily.QUEUE || family == CommandFamily.STREAM ? keys.first() : 0;
    }

    /** Whether this number of RESP arguments, including the command name, matches the arity. */
    public boolean acceptsArgumentCount(int arguments) {
        return arity >= 0 ? arguments == arity : arguments >= -arity;
    }

    @Override
    public String toString() {
        return name;
    }
}
