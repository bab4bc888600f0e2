package io.synap.cli.collection;

import io.synap.cli.command.ClientCommand;
import io.synap.cli.command.CommandGroup;
import io.synap.cli.command.CommandNode;
import io.synap.cli.command.Invocation;
import io.synap.cli.command.Parameter;
import io.synap.cli.command.Printer;
import io.synap.protocol.table.CommandRow;
import io.synap.protocol.table.CommandRow.Field;
import io.synap.protocol.table.CommandRows;
import io.synap.protocol.table.FieldType;
import io.synap.protocol.table.ResultForm;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** A command for each of {@link CommandRows}: its required fields are arguments, and the others are options. Stateless. */
public final class RowCommands {
    private static final Set<FieldType> REPEATED =
            EnumSet.of(FieldType.KEYS, FieldType.VALUES, FieldType.OCTETS, FieldType.PAIRS);

    /** The ranges of bitmaps count bytes, as in Redis. The server's default is bits. */
    private static final Parameter<String> BITMAP_UNIT = Parameter.choice(
                    "--unit UNIT", "unit", "One of byte, bit. Default: byte.", "byte", "bit")
            .withDefault("byte");

    private RowCommands() {}

    /** Adds a group for each family. */
    public static void addTo(Map<String, Supplier<CommandNode>> all) {
        all.put("hash", () -> withStats("hash", "Use hashes: fields with values."));
        all.put("list", () -> withStats("list", "Use lists."));
        all.put("set", () -> withStats("set", "Use sets."));
        all.put("sortedset", () -> withStats("sortedset", "Use sorted sets: members with scores."));
        all.put("bitmap", () -> withStats("bitmap", "Use the bits of a value."));
        all.put("hyperloglog", () -> withStats("hyperloglog", "Estimate numbers of distinct elements."));
        all.put("geospatial", () -> withStats("geospatial", "Store and find places."));
        all.put("script", RowCommands::scripts);
    }

    private static CommandGroup withStats(String family, String description) {
        CommandGroup group = group(family, description);
        group.command("stats", "Print figures about all keys of this type.").calls(family + ".stats", Printer.result());
        return group;
    }

    private static CommandGroup scripts() {
        CommandGroup group = group("script", "Run Lua scripts and transactions.");
        group.command("flush", "Empty the cache of scripts.").calls("script.flush", Printer.result());
        group.command("kill", "Stop the long scripts that have not written.").calls("script.kill", Printer.result());
        group.command("transaction", "Execute several commands as one. Exit code 1 if a watched key has changed.")
                .with(Parameter.json("COMMANDS", "commands", "A JSON list of {command, payload}."))
                .with(Parameter.json("--watch JSON", "watch", "The version that each of these keys must have."))
                .with(Parameter.json(
                        "--watch-rooms JSON", "watch_rooms", "The next offset that each of these rooms must have."))
                .calls(
                        "transaction.run",
                        Printer.result().okIf(result -> result.get("success").flag()));
        return group;
    }

    private static CommandGroup group(String family, String description) {
        CommandGroup group = new CommandGroup(family, description);
        CommandRow previous = null;
        ClientCommand command = null;
        for (CommandRow row : CommandRows.ALL) {
            if (row.name().startsWith(family + ".")) {
                String verb = row.name().substring(family.length() + 1).replace('_', '-');
                if (command != null && previous != null && previous.steps().equals(row.steps())) {
                    command.alias(verb);
                } else {
                    command = group.command(verb, "As " + row.redisName() + " of Redis.");
                    complete(command, row);
                }
                previous = row;
            }
        }
        return group;
    }

    private static void complete(ClientCommand command, CommandRow row) {
        List<Field> fields = row.fields();
        boolean restTaken = false;
        for (int i = 0; i < fields.size(); i++) {
            Field field = fields.get(i);
            String label = field.name().toUpperCase(Locale.ROOT);
            boolean isLast = fields.subList(i + 1, fields.size()).stream()
                    .noneMatch(later -> later.required() || REPEATED.contains(later.type()));
            if (REPEATED.contains(field.type()) && isLast && !restTaken) {
                command.with(parameter(field.required() ? label + "..." : "[" + label + "...]", field));
                restTaken = true;
            } else if (field.required() && !REPEATED.contains(field.type())) {
                command.with(parameter(label, field));
            } else if (row.name().startsWith("bitmap.") && field.name().equals("unit")) {
                command.with(BITMAP_UNIT);
            } else {
                String option =
                        "--" + field.name().replace('_', '-') + (field.type() == FieldType.FLAG ? "" : " " + label);
                command.with(field.required() ? parameter(option, field).required() : parameter(option, field));
            }
        }
        if (row.redisName().matches("B[LRZ](POP.*|MOVE)")) {
            command.with(Invocation.WAIT);
        }
        CommandRow.Result first = row.results().getFirst();
        command.calls(row.name(), first.form() == ResultForm.INTEGER ? Printer.number(first.name()) : Printer.result());
    }

    private static Parameter<?> parameter(String synopsis, Field field) {
        String name = field.name();
        String usual = field.otherwise().isEmpty() ? "" : "Default: " + field.otherwise() + ".";
        return switch (field.type()) {
            case KEY, VALUE -> Parameter.text(synopsis, name, usual);
            case TEXT ->
                name.equals("script")
                        ? Parameter.content(synopsis, name, "The text, - for standard input, or @FILE.")
                        : Parameter.text(synopsis, name, usual);
            case KEYS, VALUES, OCTETS -> Parameter.texts(synopsis, name, "One or more.");
            case INTEGER, COUNT -> Parameter.signed(synopsis, name, usual);
            case NUMBER -> Parameter.decimal(synopsis, name, usual);
            case FLAG -> Parameter.flag(synopsis, name, "The option " + name.toUpperCase(Locale.ROOT) + ".");
            case WORD ->
                Parameter.choice(
                        synopsis,
                        name,
                        "One of " + String.join(", ", field.words()) + ". " + usual,
                        field.words().toArray(String[]::new));
            case PAIRS -> Parameter.pairs(synopsis, name, "FIELD=VALUE, one or more.");
            case NUMBERS -> Parameter.json(synopsis, name, "A JSON list of numbers.");
            case SCORED -> Parameter.json(synopsis, name, "A JSON list of {member, score}.");
            case LOCATIONS -> Parameter.json(synopsis, name, "A JSON list of {member, lon, lat}.");
            case OPERATIONS ->
                Parameter.json(synopsis, name, "A JSON list of {operation, offset, width, signed, value, increment}.");
        };
    }
}
