package io.synap.extension.command;

import static io.synap.extension.command.ExtensionCommandFields.FROM;
import static io.synap.extension.command.ExtensionCommandFields.PROJECT;
import static io.synap.extension.command.ExtensionCommandFields.TO;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.settings.PublicLinkSettings;
import io.synap.extension.text.TextTruncation;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;

/**
 * A call of a {@link CommandSpec}. The server has refused arguments that the command does not take. Confined to one thread.
 *
 * @param arguments from the path, the query and the body; those of a path or a query are strings
 * @param headers of an HTTP request, with names in lower case
 * @param body as it was sent, possibly compressed; empty for a JSON body. For
 *     a body of the kind BYTES, {@code readAllBytes} makes no copy
 */
public record ExtensionRequest(
        ObjectNode arguments, Map<String, String> headers, InputStream body, Caller caller, Heap heap) {
    /** The client of a request, with its permissions. Thread-safe. */
    public interface Caller {
        boolean hasPermission(Permission permission, String project);

        /** @throws SynapException NO_PERMISSION */
        void require(Permission permission, String project);

        default boolean mayReadRoom(String room) {
            return false;
        }

        /** @throws SynapException NO_PERMISSION, unless it may read this room of streams */
        default void requireRoom(String room) {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }

        /** @throws SynapException NO_PERMISSION, also for a room that belongs to the server */
        default void requireTargetRoom(Permission permission, String room) {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }

        /** @throws SynapException NO_PERMISSION, unless it may send the snapshots of this project to other hosts */
        default void requireReplay(String project) {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }

        default boolean hasQueuePermission(Permission permission, String queue) {
            return false;
        }

        /** @throws SynapException NO_PERMISSION */
        default void requireQueue(Permission permission, String queue) {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }

        /** @throws SynapException NO_PERMISSION, unless it may administer the server */
        default void requireAdministrator() {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }

        /** @throws SynapException NO_PERMISSION, unless it may read the metrics of the server */
        default void requireMetrics() {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }

        /** The name of its user; empty if it has none. */
        default String user() {
            return "";
        }

        /** Its IP address; empty if it is in the server's process. */
        default String address() {
            return "";
        }

        /** Whether nobody waits for the answer any more. Only a command that is public or {@link CommandSpec#waits} learns that. */
        default boolean isDisconnected() {
            return false;
        }

        /**
         * Adds an event with its user and address to the audit log.
         *
         * @param type such as {@code share.created}
         * @param details never secrets
         */
        default void audit(String type, Map<String, String> details) {}

        default CompletionNotifier.Recipient recipient() {
            return CompletionNotifier.Recipient.NOBODY;
        }

        /**
         * Reports the end of a long operation to the rooms of the user and the request.
         *
         * @param type such as {@code upload}
         */
        void completed(String type, boolean succeeded, Map<String, Object> data);
    }

    /** The heap that the server has for the requests of all its commands. Thread-safe. */
    public interface Heap {
        /** False if there is not enough. */
        boolean tryReserve(long bytes);

        void refund(long bytes);
    }

    /** The name under which {@link #headers} has the method of a request to a route, as in HTTP/2. */
    public static final String METHOD = ":method";

    /** The same for the scheme and the host that the client has asked for, such as {@code https://example.com}. */
    public static final String ORIGIN = ":origin";

    public static SynapException invalid(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }

    /** The same request with other arguments. */
    public ExtensionRequest withArguments(ObjectNode newArguments) {
        return new ExtensionRequest(newArguments, headers, body, caller, heap);
    }

    public String project() {
        return text(PROJECT);
    }

    /** The project in the arguments, or else in the header of Loki's clients; empty if the request names none. */
    public String namedProject() {
        return text(PROJECT, header("x-scope-orgid"));
    }

    /** Empty if the request does not have it. */
    public String header(String name) {
        return headers.getOrDefault(name, "");
    }

    /** Such as GET or HEAD; empty for a call by name. */
    public String method() {
        return header(METHOD);
    }

    /** Whether it came to a route, so that the answer can be other than JSON. */
    public boolean isRouted() {
        return !method().isEmpty();
    }

    /** The address of a path of this server, for people. It is the path alone if neither the settings nor the request tell more. */
    public String link(PublicLinkSettings settings, String path) {
        return (settings.publicUrl().isEmpty() ? header(ORIGIN) : settings.publicUrl()) + path;
    }

    public boolean has(Field field) {
        return arguments.hasNonNull(field.name());
    }

    /** A missing node if the request does not have it. */
    public JsonNode json(Field field) {
        return arguments.path(field.name());
    }

    public String text(Field field) {
        JsonNode value = json(field);
        if (!value.isTextual()) {
            throw invalid(field + (has(field) ? " must be a string" : " is missing"));
        }
        return value.textValue();
    }

    public String text(Field field, String defaultValue) {
        return has(field) ? text(field) : defaultValue;
    }

    public String text(Field field, String defaultValue, int charsMax) {
        return checkLength(field.name(), text(field, defaultValue), charsMax);
    }

    public static String checkLength(String name, String text, int charsMax) {
        if (text.length() > charsMax) {
            throw invalid(name + " has at most " + charsMax + " characters");
        }
        return text;
    }

    /** A display name, without surrounding blanks; empty if the request does not have it. */
    public String name(Field field, int charsMax) {
        String name = text(field, "").strip();
        if (name.length() > charsMax || name.chars().anyMatch(Character::isISOControl)) {
            throw invalid(field + " has at most " + charsMax + " characters, and no control characters");
        }
        return name;
    }

    /** Within the range that the field declares. */
    public long integer(Field field, long defaultValue) {
        return integer(field, defaultValue, field.min(), field.max());
    }

    public long integer(Field field, long defaultValue, long min, long max) {
        if (!has(field)) {
            return defaultValue;
        }
        String message = field + " must be an integer from " + min + " to " + max;
        long value;
        try {
            value = Long.parseLong(arguments.get(field.name()).asText());
        } catch (NumberFormatException e) {
            throw invalid(message);
        }
        if (value < min || value > max) {
            throw invalid(message);
        }
        return value;
    }

    /** A time in milliseconds since 1970, which can also be written as text. */
    public long time(Field field, long defaultValue) {
        return has(field)
                ? FilterableField.parseMillis(
                        field.name(), arguments.get(field.name()).asText())
                : defaultValue;
    }

    /** @throws SynapException INVALID_ARGUMENT, unless {@code from} is before {@code to} */
    public void checkRange() {
        if (time(FROM, Long.MIN_VALUE) >= time(TO, Long.MAX_VALUE)) {
            throw invalid("from must be before to");
        }
    }

    /** False if the request does not have it. */
    public boolean flag(Field field) {
        return has(field)
                && switch (arguments.get(field.name()).asText("?")) {
                    case "", "true", "1" -> true;
                    case "false", "0" -> false;
                    default -> throw invalid(field + " must be true or false");
                };
    }

    public boolean flag(Field field, boolean defaultValue) {
        return has(field) ? flag(field) : defaultValue;
    }

    /** A short text without line breaks. */
    public String line(Field field, String defaultValue) {
        return checkLine(field.name(), text(field, defaultValue));
    }

    public static String checkLine(String name, String text) {
        if (!TextTruncation.line(text).equals(text)) {
            throw invalid(name + " must be one line of at most 240 bytes, without control characters");
        }
        return text;
    }

    /** One of some words. */
    public String choice(Field field, String defaultValue, List<String> choices) {
        String word = text(field, defaultValue);
        if (!choices.contains(word)) {
            throw invalid(field + " must be one of " + String.join(", ", choices));
        }
        return word;
    }

    /** An array of different short texts. */
    public List<String> texts(Field field, List<String> defaultValue, int max) {
        if (!has(field)) {
            return defaultValue;
        }
        JsonNode array = json(field);
        if (!array.isArray() || array.size() > max || !array.valueStream().allMatch(JsonNode::isTextual)) {
            throw invalid(field + " must be an array of at most " + max + " strings");
        }
        return array.valueStream()
                .map(element -> checkLine(field.name(), element.asText()))
                .distinct()
                .toList();
    }

    /** An array of texts, or one text with commas between them. Empty if the request does not have it. */
    public List<String> list(Field field, int max) {
        JsonNode value = json(field);
        List<String> items = !has(field)
                ? List.of()
                : value.isArray()
                        ? value.valueStream().map(JsonNode::asText).toList()
                        : List.of(text(field).split(",", -1));
        if (items.size() > max) {
            throw invalid(field + " has at most " + max + " items");
        }
        return items;
    }
}
