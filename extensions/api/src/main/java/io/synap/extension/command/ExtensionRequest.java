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
 * An invocation of a {@link CommandSpec}. The server has already rejected undeclared arguments. Confined to one thread.
 *
 * @param arguments merged from the path, query and body; path and query values are strings
 * @param headers the HTTP headers by lower-case name
 * @param body the raw, possibly compressed body; empty for a JSON body. For a BYTES body, {@code readAllBytes} does
 *     not copy
 */
public record ExtensionRequest(
        ObjectNode arguments, Map<String, String> headers, InputStream body, Caller caller, Heap heap) {
    /** The client of a request, with its permissions. Thread-safe. */
    public interface Caller {
        boolean hasPermission(Permission permission, String project);

        /** @throws SynapException NO_PERMISSION */
        void require(Permission permission, String project);

        /** Declares that the request's writes so far were an implicit creation or a record of the attempt, so that a retry is safe. */
        default void markUnchanged() {}

        /** Returns the error for a handler that writes its own error reply. It does not say "not executed" after a change. */
        default SynapException errorToReport(SynapException error) {
            return error;
        }

        default boolean mayReadRoom(String room) {
            return false;
        }

        /** @throws SynapException NO_PERMISSION unless the caller may read this room */
        default void requireRoomRead(String room) {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }

        /**
         * @throws SynapException NO_PERMISSION if the caller lacks the permission or the room is reserved by the
         *     server
         */
        default void requireTargetRoom(Permission permission, String room) {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }

        /**
         * @throws SynapException NO_PERMISSION unless the caller may replay this project's snapshots against other
         *     hosts
         */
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

        /** @throws SynapException NO_PERMISSION unless the caller is a server administrator */
        default void requireAdministrator() {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }

        /** @throws SynapException NO_PERMISSION unless the caller may read server metrics */
        default void requireMetrics() {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }

        /** Returns the user name, or an empty string if the caller has no user. */
        default String user() {
            return "";
        }

        /** Identifies the caller in something that lends its access to others. */
        default Grantor grantor() {
            return Grantor.NONE;
        }

        /** Returns the IP address, or an empty string for an in-process caller. */
        default String address() {
            return "";
        }

        /**
         * Whether the client has disconnected. Tracked only for public commands and for blocking commands
         * ({@link CommandSpec#mayBlock}).
         */
        default boolean isDisconnected() {
            return false;
        }

        /**
         * Appends an audit log event with the caller's user and address.
         *
         * @param type such as {@code share.created}
         * @param details must not contain secrets
         */
        default void audit(String type, Map<String, String> details) {}

        /** Returns the recipient of completion notifications for this caller's long-running operations. */
        default CompletionNotifier.Recipient recipient() {
            return CompletionNotifier.Recipient.NOBODY;
        }

        /**
         * Publishes the completion of a long-running operation to the user's and the request's rooms.
         *
         * @param type such as {@code upload}
         */
        void publishCompletion(String type, boolean succeeded, Map<String, Object> data);
    }

    /** The heap budget shared by all requests to the server. Thread-safe. */
    public interface Heap {
        /** Reserves bytes, or returns false if the budget is insufficient. */
        boolean tryReserve(long bytes);

        void refund(long bytes);
    }

    /** The HTTP/2-style pseudo-header in {@link #headers} that holds the HTTP method. */
    public static final String METHOD = ":method";

    /** The pseudo-header that holds the requested scheme and host, such as {@code https://example.com}. */
    public static final String ORIGIN = ":origin";

    public static SynapException invalid(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }

    /** Returns a copy with the arguments replaced. */
    public ExtensionRequest withArguments(ObjectNode newArguments) {
        return new ExtensionRequest(newArguments, headers, body, caller, heap);
    }

    public String project() {
        return text(PROJECT);
    }

    /** Returns the {@code project} argument, else Loki's {@code X-Scope-OrgID} header, else an empty string. */
    public String projectOrTenantHeader() {
        return text(PROJECT, header("x-scope-orgid"));
    }

    /** Returns the header value, or an empty string if it is absent. */
    public String header(String name) {
        return headers.getOrDefault(name, "");
    }

    /** Returns the HTTP method, or an empty string if the command was invoked by name. */
    public String method() {
        return header(METHOD);
    }

    /** Whether the request arrived through an HTTP route, which allows non-JSON replies. */
    public boolean isFromHttpRoute() {
        return !method().isEmpty();
    }

    /**
     * Returns the public URL of a path on this server, or just the path if neither the settings nor the request provide
     * an origin.
     */
    public String publicUrl(PublicLinkSettings settings, String path) {
        return (settings.publicUrl().isEmpty() ? header(ORIGIN) : settings.publicUrl()) + path;
    }

    public boolean has(Field field) {
        return arguments.hasNonNull(field.name());
    }

    /** Returns the argument, or a missing node if it is absent. */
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

    /** Reads a display name and strips surrounding whitespace. Returns an empty string if it is absent. */
    public String displayName(Field field, int charsMax) {
        String name = text(field, "").strip();
        if (name.length() > charsMax || name.chars().anyMatch(Character::isISOControl)) {
            throw invalid(field + " has at most " + charsMax + " characters, and no control characters");
        }
        return name;
    }

    /** Reads an integer and validates it against the field's declared range. */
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

    /** Reads epoch milliseconds or an ISO 8601 timestamp, and returns epoch milliseconds. */
    public long time(Field field, long defaultValue) {
        return has(field)
                ? FilterableField.parseMillis(
                        field.name(), arguments.get(field.name()).asText())
                : defaultValue;
    }

    /** @throws SynapException INVALID_ARGUMENT, unless {@code from} is before {@code to} */
    public void checkTimeRange() {
        if (time(FROM, Long.MIN_VALUE) >= time(TO, Long.MAX_VALUE)) {
            throw invalid("from must be before to");
        }
    }

    /** Reads a boolean that defaults to false. */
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

    /** Reads a short, single-line string. */
    public String singleLineText(Field field, String defaultValue) {
        return checkLine(field.name(), text(field, defaultValue));
    }

    public static String checkLine(String name, String text) {
        if (!TextTruncation.line(text).equals(text)) {
            throw invalid(name + " must be one line of at most 240 bytes, without control characters");
        }
        return text;
    }

    /** Reads a string that must be one of {@code choices}. */
    public String choice(Field field, String defaultValue, List<String> choices) {
        String word = text(field, defaultValue);
        if (!choices.contains(word)) {
            throw invalid(field + " must be one of " + String.join(", ", choices));
        }
        return word;
    }

    /** Reads an array of short, single-line strings and removes duplicates. */
    public List<String> distinctTexts(Field field, List<String> defaultValue, int max) {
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

    /** Reads a string array or a comma-separated string. Returns an empty list if it is absent. */
    public List<String> arrayOrCommaList(Field field, int max) {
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
