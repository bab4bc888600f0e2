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
 * A tool: one command of the catalogue, with the arguments that a model sees and the way in which its result is shown. Immutable.
 *
 * <p>The command decides who may use the tool, how it counts in a quota, and whether it is read-only. Every tool takes {@code
 * tier}; the command gets it if it takes it too.
 *
 * @param name letters and underscores, which all assistants accept
 * @param payload changes a copy of the arguments into the payload of the command. It runs on the event loop
 * @param presenter turns the command's result into what the model reads, within the budget of the tier. It runs on a worker
 *     thread, and throws a {@code SynapException} for an error
 */
public record McpTool(
        String name,
        CommandSpec command,
        String description,
        List<McpToolArgument> arguments,
        Set<Hint> hints,
        BiConsumer<ObjectNode, McpToolInput> payload,
        BiFunction<JsonNode, McpToolInput, ObjectNode> presenter) {

    /** A tool annotation, for clients to check before a model's call. */
    public enum Hint {
        /** It can overwrite or remove data. */
        DESTRUCTIVE,
        /** A second call with the same arguments changes nothing more. */
        IDEMPOTENT,
        /** It can send data to another system, such as a provider of a model. */
        OPEN_WORLD
    }

    /** A tool that passes its arguments on. A command that takes {@code tier} fits its result itself. */
    public static McpTool of(String name, CommandSpec spec, String description) {
        boolean fitsItself = spec.takes().names().contains(McpToolArgument.TIER.name());
        return new McpTool(
                name,
                spec,
                description,
                List.of(McpToolArgument.TIER),
                Set.of(),
                (_, _) -> {},
                (result, input) -> fitsItself ? (ObjectNode) result : input.fitToBudget((ObjectNode) result));
    }

    /** Requires an argument of the command, with its type and its choices. The description is written for a model. */
    public McpTool requires(String argument, String about) {
        return requires(declared(argument, about));
    }

    /** Requires an argument that the command does not declare in this form. See {@link McpToolArgument} for the types. */
    public McpTool requires(Field field) {
        List<McpToolArgument> all = Stream.concat(
                        arguments.stream().limit(arguments.size() - 1L),
                        Stream.of(McpToolArgument.of(field), McpToolArgument.TIER))
                .toList();
        return new McpTool(name, command, description, all, hints, payload, presenter);
    }

    /** As {@link #requires(String, String)}, for an optional argument. */
    public McpTool accepts(String argument, String about) {
        return accepts(declared(argument, about));
    }

    public McpTool accepts(Field field) {
        return requires(field.optional());
    }

    private Field declared(String argument, String about) {
        for (Field field : command.arguments("").fields()) {
            if (field.name().equals(argument)) {
                return Field.field(argument, field.type(), about);
            }
        }
        throw new IllegalArgumentException(command + " has no argument " + argument);
    }

    public McpTool hinting(Hint... all) {
        return new McpTool(name, command, description, arguments, Set.of(all), payload, presenter);
    }

    public McpTool sending(BiConsumer<ObjectNode, McpToolInput> change) {
        return new McpTool(name, command, description, arguments, hints, payload.andThen(change), presenter);
    }

    public McpTool showing(BiFunction<JsonNode, McpToolInput, ObjectNode> show) {
        return new McpTool(name, command, description, arguments, hints, payload, show);
    }

    /** Its entry in {@code tools/list}. */
    ObjectNode definition() {
        ObjectNode tool =
                JsonNodeFactory.instance.objectNode().put("name", name).put("description", description);
        ObjectNode schema = tool.putObject("inputSchema").put("type", "object");
        ObjectNode properties = schema.putObject("properties");
        ArrayNode required = schema.put("additionalProperties", false).putArray("required");
        for (McpToolArgument each : arguments) {
            properties.set(each.name(), each.schema());
            if (each.required()) {
                required.add(each.name());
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
