package io.synap.server.transport.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.server.core.dispatch.CommandEnvelope;
import java.util.ArrayList;
import java.util.List;

/** Compares what commands take and answer with what the catalogue says. Stateless. */
final class CommandContractChecker {
    private CommandContractChecker() {}

    /** What differs, each in a sentence; nothing is expected of the result of a command that failed. */
    static List<String> differences(CommandSpec command, JsonNode payload, JsonNode result) {
        List<String> wrong = new ArrayList<>();
        FieldSchema known = CommandEnvelope.payloadSchema(command);
        payload.fieldNames().forEachRemaining(name -> {
            if (!known.accepts(name)) {
                wrong.add(command + " takes " + name);
            }
        });
        if (result.isObject() && !command.resultSchema().isEmpty()) {
            for (Field field : command.resultSchema().fields()) {
                JsonNode value = result.get(field.name());
                if (value == null ? field.required() : !isOf(value, field.type().kind())) {
                    wrong.add(command + " answers " + field.name() + ": " + value);
                }
            }
            result.fieldNames().forEachRemaining(name -> {
                if (!command.resultSchema().names().contains(name)) {
                    wrong.add(command + " also answers " + name);
                }
            });
        }
        return wrong;
    }

    private static boolean isOf(JsonNode value, String type) {
        return switch (type) {
            case "string" -> value.isTextual();
            case "integer" -> value.isIntegralNumber();
            case "number" -> value.isNumber();
            case "boolean" -> value.isBoolean();
            case "array" -> value.isArray();
            case "object" -> value.isObject();
            default -> true;
        };
    }
}
