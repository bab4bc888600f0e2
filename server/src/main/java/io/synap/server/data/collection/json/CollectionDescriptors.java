package io.synap.server.data.collection.json;

import static io.synap.protocol.command.CommonCommandFields.MISSING_GROUPS;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.number;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.table.RespArgumentType;
import io.synap.protocol.table.RespCommandMapping;
import io.synap.protocol.table.RespCommandMappings;
import io.synap.server.core.value.DatabaseParameter;
import io.synap.server.data.transaction.TransactionDescriptors;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Declares the collection and script commands of the JSON and protobuf APIs ("named commands", such as
 * {@code hash.set}). Most are derived from a {@link RespCommandMapping}, which translates the command to a Redis
 * command. Immutable.
 */
public final class CollectionDescriptors {
    static final Field ARGS = array("args", JsonType.ANY, "The name of a Redis command, and its arguments.");
    static final Field RESP = integer("resp", "Return the reply encoded in this version of RESP, as a string.")
            .range(2, 3);

    private static final FieldSchema USAGE = FieldSchema.of(
            integer("memory_bytes", "The memory of these keys."),
            map("operations", JsonType.INTEGER, "How often each command was called by name or route since the start."),
            MISSING_GROUPS);

    private static final CommandGroup ALL = new CommandGroup(CommandFamily.SERVER);
    static final CommandSpec REDIS_CALL = redisCallSpec("redis.call", "Executes a command of the Redis protocol.")
            .flagged(RedisCommandFlag.WRITE)
            .with(CommandTrait.RETURNS_DATA)
            .withRetrySafety(RetrySafety.IN_SESSION);
    static final CommandSpec REDIS_CALL_RO = redisCallSpec(
                    "redis.call_ro", "Executes a command of the Redis protocol that only reads.")
            .flagged(RedisCommandFlag.READONLY)
            .with(CommandTrait.IN_TRANSACTION);
    static final CommandSpec SCRIPT_FLUSH = scriptAdminSpec("flush", "Removes all scripts from the cache.")
            .returns(integer("cleared", "How many scripts were removed."));
    static final CommandSpec SCRIPT_KILL = scriptAdminSpec("kill", "Stops the long scripts that have not written.")
            .returns(flag("terminated", "Whether a script was running, and was stopped."));

    static final List<CommandSpec> STATISTICS = List.of(
            stats(CommandFamily.HASH, "hash", "hashes")
                    .returns(keyCountField("total_hashes"), itemCountField("total_fields"), USAGE),
            stats(CommandFamily.LIST, "list", "lists")
                    .returns(keyCountField("total_lists"), itemCountField("total_elements"), USAGE),
            stats(CommandFamily.SET, "set", "sets")
                    .returns(keyCountField("total_sets"), itemCountField("total_members"), USAGE),
            stats(CommandFamily.SORTED_SET, "sortedset", "sorted sets")
                    .returns(
                            keyCountField("total_keys"),
                            itemCountField("total_members"),
                            number("avg_members_per_key", "The average number of members."),
                            USAGE),
            stats(CommandFamily.GEO, "geospatial", "sorted sets")
                    .returns(
                            keyCountField("total_keys"),
                            itemCountField("total_locations"),
                            USAGE,
                            callCountFields("geoadd", "geodist", "georadius", "geopos", "geohash")),
            stats(CommandFamily.BITMAP, "bitmap", "strings")
                    .returns(
                            keyCountField("total_bitmaps"),
                            itemCountField("total_bits"),
                            USAGE,
                            callCountFields("setbit", "getbit", "bitcount", "bitop", "bitpos", "bitfield")),
            stats(CommandFamily.HYPERLOGLOG, "hyperloglog", "HyperLogLogs")
                    .returns(
                            keyCountField("total_hlls"),
                            integer("total_cardinality", "The sum of the estimated cardinalities."),
                            USAGE,
                            callCountFields("pfadd", "pfcount", "pfmerge")));

    private CollectionDescriptors() {}

    /**
     * Returns the given Redis commands, followed by the named commands. If a named command has the same catalogue name
     * as a Redis command, the latter gets the prefix {@code resp.}.
     */
    public static List<CommandSpec> withNamedCommands(CommandGroup... redisCommands) {
        Map<String, CommandSpec> byRedisName = new HashMap<>();
        List<CommandSpec> specs = new ArrayList<>();
        CommandGroup.commandsOf(redisCommands).forEach(spec -> {
            byRedisName.put(spec.redisName(), spec);
            specs.add(
                    RespCommandMappings.find(spec.name()) == null
                            ? spec
                            : spec.renamed("resp." + spec.name()).freeze());
        });
        specs.addAll(CommandGroup.commandsOf(ALL));
        for (RespCommandMapping mapping : RespCommandMappings.ALL) {
            specs.add(
                    mappedSpec(mapping, Objects.requireNonNull(byRedisName.get(mapping.redisName()), mapping.name())));
        }
        specs.addAll(CommandGroup.commandsOf(TransactionDescriptors.ALL));
        return specs;
    }

    private static CommandSpec mappedSpec(RespCommandMapping mapping, CommandSpec redis) {
        // Copy the Redis command's descriptor, and clear its Redis name, arity and key positions.
        CommandSpec spec =
                redis.renamed(mapping.name()).redis("", 0, KeySpec.NONE).callableByName();
        for (RespCommandMapping.Argument argument : mapping.fields()) {
            if (argument.type() == RespArgumentType.KEY || argument.type() == RespArgumentType.KEYS) {
                spec.onResource(ResourceKind.KEY, argument.field());
            }
        }
        for (RespCommandMapping.Endpoint endpoint : mapping.endpoints()) {
            spec.route(endpoint.route());
        }
        if (redis.has(RedisCommandFlag.BLOCKING)) {
            spec.with(CommandTrait.WAITS);
        }
        if (redis.mayWrite() && redis.keys().hasKeys()) {
            spec.flagged(RedisCommandFlag.WRITE);
        } else {
            spec.without(CommandTrait.RETURNS_DATA);
        }
        return spec.takes(mapping.requestSchema())
                .returns(mapping.responseSchema())
                .withRetrySafety(spec.writes() ? RetrySafety.IN_SESSION : RetrySafety.FREELY)
                .freeze();
    }

    /** Describes a pass-through command. Permissions and rate limits apply to the Redis command that it carries. */
    private static CommandSpec redisCallSpec(String name, String summary) {
        return ALL.declare(Permission.READ, name, summary)
                .takes(ARGS, FieldSchema.optional(DatabaseParameter.FIELD, RESP))
                .returns(any("result", "The reply."))
                .rateLimitedAs(RateLimitClass.FREE);
    }

    private static CommandSpec scriptAdminSpec(String verb, String summary) {
        return ALL.withFamily(CommandFamily.SCRIPT)
                .declare(Permission.WRITE, "script." + verb, summary)
                .with(CommandTrait.ON_ALL_NAMES)
                .route(CommandRoute.post("/script/" + verb).compatible());
    }

    private static CommandSpec stats(CommandFamily family, String prefix, String pluralName) {
        return ALL.withFamily(family)
                .read(prefix + ".stats", "Returns statistics for all " + pluralName + ".")
                .with(CommandTrait.ON_ALL_NAMES)
                .route(CommandRoute.get("/" + prefix + "/stats").compatible());
    }

    private static Field keyCountField(String name) {
        return integer(name, "The number of keys of this type.");
    }

    private static Field itemCountField(String name) {
        return integer(name, "The total number of items in the keys of this type.");
    }

    private static FieldSchema callCountFields(String... verbs) {
        String description = "How often the command was called by name or route since the start.";
        return FieldSchema.of(Stream.of(verbs)
                .map(verb -> integer(verb + "_count", description))
                .toArray(Field[]::new));
    }
}
