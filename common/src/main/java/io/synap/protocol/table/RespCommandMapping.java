package io.synap.protocol.table;

import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.FieldSchemaPart;
import io.synap.protocol.command.JsonType;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Describes how a JSON command, such as {@code hash.get}, is executed as one or more Redis commands. Immutable.
 *
 * @param names the command's name, followed by its aliases
 * @param steps the argument template of each Redis command. The last non-optional step provides the reply
 * @param results the response fields
 * @param endpoints the command's HTTP routes
 */
public record RespCommandMapping(
        List<String> names, List<List<Part>> steps, List<Result> results, List<Endpoint> endpoints) {
    /** The placeholder for the timeout of a blocking Redis command. The JSON command takes {@code wait_ms} instead. */
    static final Word TIMEOUT = new Word("0");

    /** An element of an argument template, which expands to zero or more RESP arguments. */
    public sealed interface Part {}

    /** A literal argument. */
    public record Word(String text) implements Part {}

    /** The number of elements in a field. */
    public record Length(String field) implements Part {}

    /** A field that controls how other fields are converted, and produces no argument itself. */
    public record Modifier(Argument argument) implements Part {}

    /** A field that is neither read nor sent. */
    public record Accepted(Field field) implements Part {}

    /** Optional arguments, which are sent only if the request has one of their non-key fields. */
    public record OptionalGroup(List<Part> parts) implements Part {}

    /**
     * An argument that is taken from a request field.
     *
     * @param names the field's name, followed by its aliases
     * @param defaultValue the default; empty for none
     */
    public record Argument(Field field, RespArgumentType type, List<String> names, String defaultValue)
            implements Part {
        /** Makes the field optional, with this default value. */
        Argument withDefault(String value) {
            return new Argument(field.optional(), type, names, value);
        }

        Argument superseded() {
            return new Argument(field.superseded(), type, names, defaultValue);
        }

        Argument alias(String other) {
            return new Argument(field, type, List.of(name(), other), defaultValue);
        }

        public String name() {
            return field.name();
        }

        public boolean required() {
            return field.required() && type != RespArgumentType.FLAG;
        }

        /** Returns the allowed keywords of a {@link RespArgumentType#WORD} argument. */
        public List<String> allowedKeywords() {
            return field.choices();
        }

        /**
         * Returns the schema of the field, including its alias and the fields that can accompany it
         * ({@code value_base64}, {@code scores}). The alias of a keyword argument is a boolean that selects the first
         * keyword.
         */
        private FieldSchemaPart schemaPart() {
            FieldSchemaPart schema = required() ? field : field.optional();
            if (names.size() > 1) {
                schema = FieldSchema.optional(
                        schema,
                        type == RespArgumentType.WORD
                                ? Field.flag(
                                        names.getLast(),
                                        "The same as " + field + ": true for "
                                                + allowedKeywords().getFirst() + ".")
                                : field.named(names.getLast()));
            }
            if (type == RespArgumentType.VALUE && name().equals("value")) {
                return FieldSchema.optional(
                        schema, Field.string("value_base64", "The value as base64, instead of value."));
            }
            return type == RespArgumentType.SCORED
                    ? FieldSchema.optional(schema, Field.array("scores", JsonType.ANY, "The score of each member."))
                    : schema;
        }
    }

    /**
     * A response field, or the whole response if the name is empty.
     *
     * @param element the index of the reply element that is converted; -1 for the whole reply
     */
    public record Result(Field field, RespReplyConversion conversion, int element) {

        /** Returns this result, read from one element of an array reply. */
        Result fromReplyElement(int index) {
            return new Result(field, conversion, index);
        }

        public String name() {
            return field.name();
        }

        private FieldSchemaPart schemaPart() {
            if (name().isEmpty()) {
                return FieldSchema.ofValue(field.type(), field.description());
            }
            return switch (conversion) {
                case SUM -> withSibling("_text", JsonType.STRING, "The sum as text, if it is too large for a double.");
                case OBJECT, REQUESTED_FIELDS ->
                    withSibling(
                            "_base64",
                            field.type(),
                            "The values of the fields that are not UTF-8, by the base64 of the fields.");
                default -> field;
            };
        }

        /** Returns the schema of this field and of an optional second field whose name has the suffix appended. */
        private FieldSchema withSibling(String suffix, JsonType type, String description) {
            return FieldSchema.of(
                    field, Field.field(name() + suffix, type, description).optional());
        }
    }

    /** A route, and the mapping with that route's result. */
    public record Endpoint(CommandRoute route, RespCommandMapping mapping) {}

    static RespCommandMapping mapping(String name, String redisName, Part... arguments) {
        List<Part> step = new ArrayList<>(List.of(arguments));
        step.addFirst(new Word(redisName));
        return new RespCommandMapping(List.of(name), List.of(List.copyOf(step)), List.of(), List.of());
    }

    static Part word(String text) {
        return new Word(text);
    }

    static Part lengthOf(Argument list) {
        return new Length(list.name());
    }

    /** Returns a {@link OptionalGroup} of these parts, and makes their fields optional. */
    static Part ifGiven(Part... parts) {
        return new OptionalGroup(Stream.of(parts)
                .map(part -> part instanceof Argument argument ? argument.withDefault(argument.defaultValue()) : part)
                .toList());
    }

    /** Returns a field that is only accepted; see {@link Field#withoutEffect}. */
    static Part withoutEffect(String name, JsonType type) {
        return new Accepted(Field.withoutEffect(name, type));
    }

    /** Returns a keyword and its value, which are sent only if the request has the value. */
    static Part option(String keyword, Argument value) {
        return ifGiven(word(keyword), value);
    }

    /** Repeats an argument in the result. */
    static Result echo(Argument argument) {
        return argument.type() == RespArgumentType.KEY
                ? RespReplyConversion.ECHO.named(
                        argument.name(), "The key; an object with value_base64 if it is not UTF-8.")
                : new Result(argument.field(), RespReplyConversion.ECHO, -1);
    }

    RespCommandMapping alias(String other) {
        return new RespCommandMapping(append(names, other), steps, results, endpoints);
    }

    /** Appends arguments to a mapping that has a single step. */
    RespCommandMapping appendArguments(List<Part> more) {
        List<Part> step =
                Stream.concat(steps.getFirst().stream(), more.stream()).toList();
        return new RespCommandMapping(names, List.of(step), results, endpoints);
    }

    /** Adds a Redis command that is executed atomically with the first. */
    RespCommandMapping then(Part... step) {
        return new RespCommandMapping(names, append(steps, List.of(step)), results, endpoints);
    }

    RespCommandMapping returns(Result... responseFields) {
        return new RespCommandMapping(names, steps, List.of(responseFields), endpoints);
    }

    /** Adds an HTTP route, optionally with its own response fields. Call it after {@link #returns}. */
    RespCommandMapping route(CommandRoute route, Result... responseFields) {
        RespCommandMapping routeMapping = responseFields.length == 0 ? this : returns(responseFields);
        CommandRoute described = responseFields.length == 0 ? route : route.returns(routeMapping.responseSchema());
        if (route.body() == CommandRoute.Body.NONE) {
            // Without a body, the request fields become query parameters, except for arrays and path parameters.
            described = described.query(requestSchema()
                    .without(field -> field.type() instanceof JsonType.ArrayOf
                            || route.template().contains("{" + field.name() + "}")));
        }
        return new RespCommandMapping(names, steps, results, append(endpoints, new Endpoint(described, routeMapping)));
    }

    /** Returns one mapping for the name and one for each alias. Only the first has the routes. */
    Stream<RespCommandMapping> expandAliases() {
        return names.stream()
                .map(commandName -> new RespCommandMapping(
                        List.of(commandName), steps, results, commandName.equals(name()) ? endpoints : List.of()));
    }

    public String name() {
        return names.getFirst();
    }

    /** Returns the name of the first Redis command that this mapping executes. */
    public String redisName() {
        return ((Word) steps.getFirst().getFirst()).text();
    }

    /** Returns the request fields, in the order of the Redis arguments. */
    public List<Argument> fields() {
        Map<String, Argument> fields = new LinkedHashMap<>();
        steps.forEach(step -> collectArguments(step, fields));
        return List.copyOf(fields.values());
    }

    /** Returns the schema of the JSON request. A blocking command also accepts {@code wait_ms}. */
    public FieldSchema requestSchema() {
        FieldSchema schema =
                FieldSchema.of(fields().stream().map(Argument::schemaPart).toArray(FieldSchemaPart[]::new));
        for (Part part : steps.getFirst()) {
            if (part instanceof Accepted(Field field)) {
                schema = schema.and(field);
            }
        }
        boolean blocks =
                steps.getFirst().getLast() instanceof Word last && last.text().equals(TIMEOUT.text());
        return blocks ? schema.and(CommonCommandFields.WAIT_MS.optional()) : schema;
    }

    public FieldSchema responseSchema() {
        return FieldSchema.of(results.stream().map(Result::schemaPart).toArray(FieldSchemaPart[]::new));
    }

    private static void collectArguments(List<Part> parts, Map<String, Argument> fields) {
        for (Part part : parts) {
            if (part instanceof Argument field) {
                fields.putIfAbsent(field.name(), field);
            } else if (part instanceof Modifier(Argument field)) {
                fields.putIfAbsent(field.name(), field);
            } else if (part instanceof OptionalGroup group) {
                collectArguments(group.parts(), fields);
            }
        }
    }

    private static <T> List<T> append(List<T> list, T last) {
        List<T> all = new ArrayList<>(list);
        all.add(last);
        return List.copyOf(all);
    }
}
