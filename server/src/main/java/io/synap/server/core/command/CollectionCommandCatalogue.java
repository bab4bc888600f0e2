package io.synap.server.core.command;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.table.FieldType;
import io.synap.protocol.table.RespCommandMapping;
import io.synap.protocol.table.RespCommandMappings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** The named commands of collections, scripts and transactions, part of {@link CommandCatalogue}. Most follow from {@link RespCommandMappings}. */
public final class CollectionCommandCatalogue {
    private static final String CLIENT = "client_id?:string";
    private static final String DONE = "success:boolean message:string";
    private static final String RESULTS = "success:boolean results?:array aborted?:boolean message?:string";

    private CollectionCommandCatalogue() {}

    /** These commands after the others. One that only the Redis protocol has gives up its name if it is needed here. */
    static List<CommandSpec> after(List<CommandSpec> others) {
        Map<String, CommandSpec> byRedisName = new HashMap<>();
        others.forEach(spec -> byRedisName.put(spec.redisName(), spec));
        List<CommandSpec> named = new ArrayList<>(transactions());
        named.addAll(statistics());
        named.add(ofAllScripts("flush", "Removes all scripts from the cache.").answers("cleared:integer"));
        named.add(ofAllScripts("kill", "Stops the long scripts that have not written.")
                .answers("terminated:boolean"));
        for (RespCommandMapping row : RespCommandMappings.ALL) {
            named.add(of(row, Objects.requireNonNull(byRedisName.get(row.redisName()), row.name())));
        }
        Set<String> names = new HashSet<>();
        named.forEach(spec -> names.add(spec.name()));
        List<CommandSpec> all = new ArrayList<>();
        for (CommandSpec spec : others) {
            all.add(!spec.isNamed() && names.contains(spec.name()) ? spec.renamed("resp." + spec.name()) : spec);
        }
        all.addAll(named);
        return List.copyOf(all);
    }

    private static CommandSpec of(RespCommandMapping row, CommandSpec redis) {
        CommandSpec spec = redis.renamed(row.name()).redis("", 0, KeySpec.NONE).named();
        List<String> takes = new ArrayList<>();
        for (RespCommandMapping.Field field : row.fields()) {
            boolean hasBase64 = field.name().equals("value") && field.type() == FieldType.VALUE;
            String mark = field.required() && field.names().size() == 1 && !hasBase64 ? ":" : "?:";
            for (String name : field.names()) {
                takes.add(name
                        + mark
                        + (name.equals("before") ? "boolean" : field.type().json()));
            }
            if (hasBase64) {
                takes.add("value_base64?:string");
            } else if (field.type() == FieldType.SCORED) {
                takes.add("scores?:array");
            } else if (field.type() == FieldType.KEY || field.type() == FieldType.KEYS) {
                spec = spec.of(ResourceKind.KEY, field.name());
            }
        }
        if (redis.has(CommandFlag.BLOCKING)) {
            takes.add("wait_ms?:integer");
            spec = spec.with(CommandTrait.WAITS);
        }
        if (redis.mayWrite() && redis.keys().any()) {
            spec = spec.flagged(CommandFlag.WRITE);
        }
        return spec.takes(String.join(" ", takes))
                .answers(answers(row.results()))
                .retried(spec.writes() ? RetrySafety.IN_SESSION : RetrySafety.FREELY);
    }

    private static CommandSpec ofAllScripts(String verb, String summary) {
        return CommandSpec.other(CommandFamily.SCRIPT, Permission.WRITE, "script." + verb, summary)
                .with(CommandTrait.ON_ALL_NAMES);
    }

    /** The fields of a result; none if it is only one value. */
    public static FieldSchema answers(List<RespCommandMapping.Result> results) {
        List<String> fields = new ArrayList<>();
        for (RespCommandMapping.Result result : results) {
            fields.add(result.name() + ":" + result.form().json());
            switch (result.form()) {
                case SUM -> fields.add(result.name() + "_text?:string");
                case OBJECT, ASKED -> fields.add(result.name() + "_base64?:object");
                default -> {}
            }
        }
        return results.getFirst().name().isEmpty() ? FieldSchema.NONE : FieldSchema.of(String.join(" ", fields));
    }

    private static List<CommandSpec> transactions() {
        return List.of(
                general("redis.call", "Executes a command of the Redis protocol.")
                        .flagged(CommandFlag.WRITE)
                        .retried(RetrySafety.IN_SESSION),
                general("redis.call_ro", "Executes a command of the Redis protocol that only reads.")
                        .flagged(CommandFlag.READONLY),
                step("run", "Executes several commands as one, if the watched keys are unchanged.")
                        .takes("commands:array watch?:object watch_rooms?:object")
                        .answers(RESULTS)
                        .retried(RetrySafety.IN_SESSION),
                preparation("multi", "Begins to queue the writes that have a client_id."),
                step("exec", "Executes the queued writes as one, if the watched keys are unchanged.")
                        .takes(CLIENT)
                        .answers(RESULTS),
                preparation("discard", "Drops the queued writes."),
                preparation("unwatch", "Forgets the watched keys."),
                CommandSpec.read(
                                CommandFamily.KEY,
                                "transaction.watch",
                                "Returns the versions of keys, and keeps them for a client_id.")
                        .of(ResourceKind.KEY, "keys")
                        .takes("keys:array " + CLIENT)
                        .answers(DONE + " versions:object"));
    }

    /** The command that it carries needs the permissions, and counts in the quota. */
    private static CommandSpec general(String name, String summary) {
        return CommandSpec.other(CommandFamily.SERVER, Permission.READ, name, summary)
                .takes("args:array")
                .answers("result:any")
                .counts(RateLimitClass.FREE);
    }

    /** One that changes no data. */
    private static CommandSpec preparation(String verb, String summary) {
        return CommandSpec.other(CommandFamily.KEY, Permission.WRITE, "transaction." + verb, summary)
                .takes(CLIENT)
                .answers(DONE);
    }

    private static CommandSpec step(String verb, String summary) {
        return CommandSpec.write(CommandFamily.KEY, "transaction." + verb, summary)
                .counts(RateLimitClass.GENERAL);
    }

    private static List<CommandSpec> statistics() {
        String operations = " memory_bytes:integer operations:object";
        return List.of(
                stats(CommandFamily.HASH, "hash", "hashes", "total_hashes:integer total_fields:integer" + operations),
                stats(CommandFamily.LIST, "list", "lists", "total_lists:integer total_elements:integer" + operations),
                stats(CommandFamily.SET, "set", "sets", "total_sets:integer total_members:integer" + operations),
                stats(
                        CommandFamily.SORTED_SET,
                        "sortedset",
                        "sorted sets",
                        "total_keys:integer total_members:integer avg_members_per_key:number" + operations),
                stats(
                        CommandFamily.GEO,
                        "geospatial",
                        "sorted sets",
                        "total_keys:integer total_locations:integer" + operations
                                + counts("geoadd geodist georadius geopos geohash")),
                stats(
                        CommandFamily.BITMAP,
                        "bitmap",
                        "strings",
                        "total_bitmaps:integer total_bits:integer" + operations
                                + counts("setbit getbit bitcount bitop bitpos bitfield")),
                stats(
                        CommandFamily.HYPERLOGLOG,
                        "hyperloglog",
                        "HyperLogLogs",
                        "total_hlls:integer total_cardinality:integer" + operations + counts("pfadd pfcount pfmerge")));
    }

    private static String counts(String verbs) {
        return " " + verbs.replace(" ", "_count:integer ") + "_count:integer";
    }

    private static CommandSpec stats(CommandFamily family, String prefix, String things, String answers) {
        return CommandSpec.read(family, prefix + ".stats", "Returns figures about all " + things + ".")
                .with(CommandTrait.ON_ALL_NAMES)
                .answers(answers);
    }
}
