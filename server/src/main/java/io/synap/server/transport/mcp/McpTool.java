package io.synap.server.transport.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * An MCP tool: one command of the catalogue, with the arguments that a model sees and a formatter for its result.
 * Immutable.
 *
 * <p>The command determines who may use the tool, how it counts in a quota, and whether it is read-only. Every tool
 * takes {@code tier}, the detail level, which is passed to the command if the command declares it.
 *
 * @param name letters and underscores, which all assistants accept
 * @param payloadMapper turns a copy of the arguments into the command's payload. It runs on the event loop
 * @param formatter turns the command's result into the model's input, within the tier's token budget. It runs on a
 *     worker thread, and throws a {@code SynapException} for an error
 */
public record McpTool(
        String name,
        CommandSpec command,
        String description,
        List<McpToolArgument> arguments,
        Set<Hint> hints,
        BiConsumer<ObjectNode, McpToolInput> payloadMapper,
        BiFunction<JsonNode, McpToolInput, ObjectNode> formatter) {

    /** A tool annotation, for clients to check before a model's call. */
    public enum Hint {
        /** The tool can overwrite or remove data. */
        DESTRUCTIVE,
        /** A second call with the same arguments changes nothing more. */
        IDEMPOTENT,
        /** The tool can send data to another system, such as an AI provider. */
        OPEN_WORLD
    }

    /**
     * Creates a tool that passes its arguments to the command unchanged. A command that takes {@code tier} applies the
     * token budget itself.
     */
    public static McpTool of(String name, CommandSpec spec, String description) {
        boolean appliesOwnBudget = spec.argumentSchema().names().contains(McpToolArgument.TIER.name());
        return new McpTool(
                name,
                spec,
                description,
                List.of(McpToolArgument.TIER),
                Set.of(),
                (_, _) -> {},
                (result, input) -> appliesOwnBudget ? (ObjectNode) result : input.fitToBudget((ObjectNode) result));
    }

    /** Requires an argument of the command, with its type and its choices. The description is written for a model. */
    public McpTool requires(String argument, String argumentDescription) {
        return requires(commandArgument(argument, argumentDescription));
    }

    /** Requires an argument that the command does not declare in this form. See {@link McpToolArgument} for the types. */
    public McpTool requires(Field field) {
        // Inserts the argument before "tier", which always stays last.
        List<McpToolArgument> all = Stream.concat(
                        arguments.stream().limit(arguments.size() - 1L),
                        Stream.of(McpToolArgument.of(field), McpToolArgument.TIER))
                .toList();
        return new McpTool(name, command, description, all, hints, payloadMapper, formatter);
    }

    /** Like {@link #requires(String, String)}, for an optional argument. */
    public McpTool accepts(String argument, String argumentDescription) {
        return accepts(commandArgument(argument, argumentDescription));
    }

    public McpTool accepts(Field field) {
        return requires(field.optional());
    }

    private Field commandArgument(String argument, String argumentDescription) {
        for (Field field : command.argumentsNotInPath("").fields()) {
            if (field.name().equals(argument)) {
                return Field.field(argument, field.type(), argumentDescription);
            }
        }
        throw new IllegalArgumentException(command + " has no argument " + argument);
    }

    public McpTool withHints(Hint... all) {
        return new McpTool(name, command, description, arguments, Set.of(all), payloadMapper, formatter);
    }

    /** Returns a copy that runs this mapper after the existing payload mappers. */
    public McpTool withPayloadMapper(BiConsumer<ObjectNode, McpToolInput> mapper) {
        return new McpTool(name, command, description, arguments, hints, payloadMapper.andThen(mapper), formatter);
    }

    public McpTool withFormatter(BiFunction<JsonNode, McpToolInput, ObjectNode> resultFormatter) {
        return new McpTool(name, command, description, arguments, hints, payloadMapper, resultFormatter);
    }

    /** Returns this tool's entry in {@code tools/list}. */
    ObjectNode definition() {
        ObjectNode tool =
                JsonNodeFactory.instance.objectNode().put("name", name).put("description", description);
        ObjectNode schema = tool.putObject("inputSchema").put("type", "object");
        ObjectNode properties = schema.putObject("properties");
        ArrayNode required = schema.put("additionalProperties", false).putArray("required");
        for (McpToolArgument argument : arguments) {
            properties.set(argument.name(), argument.schema());
            if (argument.required()) {
                required.add(argument.name());
            }
        }
        tool.putObject("annotations")
                .put("readOnlyHint", !command.writes())
                .put("destructiveHint", hints.contains(Hint.DESTRUCTIVE))
                .put("idempotentHint", !command.writes() || hints.contains(Hint.IDEMPOTENT))
                .put("openWorldHint", hints.contains(Hint.OPEN_WORLD));
        return tool;
    }
}
