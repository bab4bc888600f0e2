package io.synap.cli.collection;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliCommandNode;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;
import io.synap.protocol.table.RespArgumentType;
import io.synap.protocol.table.RespCommandMapping;
import io.synap.protocol.table.RespCommandMapping.Argument;
import io.synap.protocol.table.RespCommandMappings;
import io.synap.protocol.table.RespReplyConversion;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Generates a CLI command for each entry of {@link RespCommandMappings}, the table that maps API commands with named
 * fields to Redis commands. Required fields become positional arguments, and the other fields become options.
 * Stateless.
 */
public final class CollectionCliCommands {
    private static final Set<RespArgumentType> MULTI_VALUE_TYPES =
            EnumSet.of(RespArgumentType.KEYS, RespArgumentType.VALUES, RespArgumentType.OCTETS, RespArgumentType.PAIRS);

    /** Bitmap ranges default to bytes, as in Redis. The server's default is bits. */
    private static final CliParameter<String> BITMAP_UNIT = CliParameter.choice(
                    "--unit UNIT", "unit", "One of byte, bit. Default: byte.", "byte", "bit")
            .withDefault("byte");

    private CollectionCliCommands() {}

    /** Adds a command group for each data type, and one for scripts. */
    public static void addTo(Map<String, Supplier<CliCommandNode>> factories) {
        factories.put("hash", () -> withStats("hash", "Use hashes: fields with values."));
        factories.put("list", () -> withStats("list", "Use lists."));
        factories.put("set", () -> withStats("set", "Use sets."));
        factories.put("sortedset", () -> withStats("sortedset", "Use sorted sets: members with scores."));
        factories.put("bitmap", () -> withStats("bitmap", "Use bitmaps."));
        factories.put("hyperloglog", () -> withStats("hyperloglog", "Use HyperLogLogs, which estimate cardinality."));
        factories.put("geospatial", () -> withStats("geospatial", "Use geospatial indexes."));
        factories.put("script", CollectionCliCommands::scripts);
    }

    private static CliCommandGroup withStats(String dataType, String description) {
        CliCommandGroup group = group(dataType, description);
        group.command("stats", "Print statistics about all keys of this type.")
                .calls(dataType + ".stats", CliResultPrinter.result());
        return group;
    }

    private static CliCommandGroup scripts() {
        CliCommandGroup group = group("script", "Run Lua scripts and transactions.");
        group.command("flush", "Flush the script cache.").calls("script.flush", CliResultPrinter.result());
        group.command("kill", "Kill long-running scripts that have not written.")
                .calls("script.kill", CliResultPrinter.result());
        group.command("transaction", "Execute all of these commands or none. Exit code 1 if a condition has failed.")
                .with(CliParameter.json("COMMANDS", "commands", "A JSON list of {command, payload}."))
                .with(CliParameter.json("--watch JSON", "watch", "Expected version of each watched key."))
                .with(CliParameter.json(
                        "--watch-rooms JSON", "watch_rooms", "Expected next offset of each watched room."))
                .with(CliParameter.json(
                        "--watch-receipts JSON", "watch_receipts", "The receipts of each queue that must be valid."))
                .calls(
                        "transaction.run",
                        CliResultPrinter.result()
                                .okIf(result -> result.get("success").flag()));
        return group;
    }

    private static CliCommandGroup group(String dataType, String description) {
        CliCommandGroup group = new CliCommandGroup(dataType, description);
        RespCommandMapping previous = null;
        CliCommand command = null;
        for (RespCommandMapping mapping : RespCommandMappings.ALL) {
            if (mapping.name().startsWith(dataType + ".")) {
                String verb = mapping.name().substring(dataType.length() + 1).replace('_', '-');
                if (command != null && previous != null && previous.steps().equals(mapping.steps())) {
                    // Consecutive mappings with identical definitions are names for the same command.
                    command.alias(verb);
                } else {
                    command = group.command(verb, "Run the Redis command " + mapping.redisName() + ".");
                    configureCommand(command, mapping);
                }
                previous = mapping;
            }
        }
        return group;
    }

    private static void configureCommand(CliCommand command, RespCommandMapping mapping) {
        List<Argument> fields = mapping.fields();
        boolean hasVariadicArgument = false;
        for (int i = 0; i < fields.size(); i++) {
            Argument field = fields.get(i);
            String label = field.name().toUpperCase(Locale.ROOT);
            // A repeated field can be a variadic positional argument only if no required or repeated field follows it.
            boolean canBeVariadic = fields.subList(i + 1, fields.size()).stream()
                    .noneMatch(later -> later.required() || MULTI_VALUE_TYPES.contains(later.type()));
            if (MULTI_VALUE_TYPES.contains(field.type()) && canBeVariadic && !hasVariadicArgument) {
                command.with(parameter(field.required() ? label + "..." : "[" + label + "...]", field));
                hasVariadicArgument = true;
            } else if (field.required() && !MULTI_VALUE_TYPES.contains(field.type())) {
                command.with(parameter(label, field));
            } else if (mapping.name().startsWith("bitmap.") && field.name().equals("unit")) {
                command.with(BITMAP_UNIT);
            } else {
                String option = "--" + field.name().replace('_', '-')
                        + (field.type() == RespArgumentType.FLAG ? "" : " " + label);
                command.with(field.required() ? parameter(option, field).required() : parameter(option, field));
            }
        }
        // The blocking commands (such as BLPOP, BZPOPMIN and BLMOVE) get the --wait option.
        if (mapping.redisName().matches("B[LRZ](POP.*|MOVE)")) {
            command.with(CliInvocation.WAIT);
        }
        RespCommandMapping.Result first = mapping.results().getFirst();
        command.calls(
                mapping.name(),
                first.conversion() == RespReplyConversion.INTEGER
                        ? CliResultPrinter.number(first.name())
                        : CliResultPrinter.result());
    }

    private static CliParameter<?> parameter(String synopsis, Argument field) {
        String name = field.name();
        String defaultHelp = field.defaultValue().isEmpty() ? "" : "Default: " + field.defaultValue() + ".";
        return switch (field.type()) {
            case KEY, VALUE -> CliParameter.text(synopsis, name, defaultHelp);
            case TEXT ->
                name.equals("script")
                        ? CliParameter.content(synopsis, name, "Script source, - for standard input, or @FILE.")
                        : CliParameter.text(synopsis, name, defaultHelp);
            case KEYS, VALUES, OCTETS -> CliParameter.texts(synopsis, name, "One or more values.");
            case INTEGER, COUNT -> CliParameter.signed(synopsis, name, defaultHelp);
            case NUMBER -> CliParameter.decimal(synopsis, name, defaultHelp);
            case FLAG -> CliParameter.flag(synopsis, name, "Set the option " + name.toUpperCase(Locale.ROOT) + ".");
            case WORD ->
                CliParameter.choice(
                        synopsis,
                        name,
                        "One of " + String.join(", ", field.allowedKeywords()) + ". " + defaultHelp,
                        field.allowedKeywords().toArray(String[]::new));
            case PAIRS -> CliParameter.pairs(synopsis, name, "FIELD=VALUE, one or more.");
            case NUMBERS -> CliParameter.json(synopsis, name, "A JSON list of numbers.");
            case SCORED -> CliParameter.json(synopsis, name, "A JSON list of {member, score}.");
            case LOCATIONS -> CliParameter.json(synopsis, name, "A JSON list of {member, lon, lat}.");
            case OPERATIONS ->
                CliParameter.json(
                        synopsis, name, "A JSON list of {operation, offset, width, signed, value, increment}.");
        };
    }
}
