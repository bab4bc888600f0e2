package io.synap.extension.command;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.settings.LinkSettings;
import io.synap.extension.text.TextTruncation;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;

/**
 * A call of a {@link LogCommand}. The server has refused arguments that the command does not take. Confined to one thread.
 *
 * @param arguments from the path, the query and the body; those of a path or a query are strings
 * @param headers of an HTTP request, with names in lower case
 * @param body as it was sent, possibly compressed; empty for {@link LogCommand.Body#ARGUMENTS}. For
 *     {@link LogCommand.Body#BYTES}, {@code readAllBytes} makes no copy
 */
public record ExtensionRequest(
        ObjectNode arguments, Map<String, String> headers, InputStream body, Caller caller, Heap heap) {
    /** The client of a request, with its permissions. Thread-safe. */
    public interface Caller {
        boolean may(ProjectPermission right, String project);

        /** @throws SynapException NO_PERMISSION */
        void require(ProjectPermission right, String project);

        default boolean mayReadRoom(String room) {
            return false;
        }

        /** @throws SynapException NO_PERMISSION, unless it may read this room of streams */
        default void requireRoom(String room) {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }

        /** @throws SynapException NO_PERMISSION, also for a room that belongs to the server */
        default void requireTargetRoom(ProjectPermission right, String room) {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }

        /** @throws SynapException NO_PERMISSION, unless it may send the snapshots of this project to other hosts */
        default void requireReplay(String project) {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }

        default boolean mayQueue(ProjectPermission right, String queue) {
            return false;
        }

        /** @throws SynapException NO_PERMISSION */
        default void requireQueue(ProjectPermission right, String queue) {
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

        /** Whether nobody waits for the answer any more. Only a command that is public or {@link LogCommand#isLong} learns that. */
        default boolean isGone() {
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
        boolean take(long bytes);

        void refund(long bytes);
    }

    /** The name under which {@link #headers} has the method of a request to a route, as in HTTP/2. */
    public static final String METHOD = ":method";

    /** The same for the scheme and the host that the client has asked for, such as {@code https://example.com}. */
    public static final String ORIGIN = ":origin";

    public static SynapException invalid(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }

    public String project() {
        return text("project");
    }

    /** The project in the arguments, or else in the header of Loki's clients; empty if the request names none. */
    public String namedProject() {
        return text("project", header("x-scope-orgid"));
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
    public String link(LinkSettings settings, String path) {
        return (settings.publicUrl().isEmpty() ? header(ORIGIN) : settings.publicUrl()) + path;
    }

    public boolean has(String name) {
        return arguments.hasNonNull(name);
    }

    public String text(String name) {
        JsonNode value = arguments.path(name);
        if (!value.isTextual()) {
            throw invalid(name + (has(name) ? " must be a string" : " is missing"));
        }
        return value.textValue();
    }

    public String text(String name, String otherwise) {
        return has(name) ? text(name) : otherwise;
    }

    public long integer(String name, long otherwise, long min, long max) {
        if (!has(name)) {
            return otherwise;
        }
        String wanted = name + " must be an integer from " + min + " to " + max;
        long value;
        try {
            value = Long.parseLong(arguments.get(name).asText());
        } catch (NumberFormatException other) {
            throw invalid(wanted);
        }
        if (value < min || value > max) {
            throw invalid(wanted);
        }
        return value;
    }

    /** A time in milliseconds since 1970, which can also be written as text. */
    public long time(String name, long otherwise) {
        return has(name) ? FilterableField.millis(name, arguments.get(name).asText()) : otherwise;
    }

    /** @throws SynapException INVALID_ARGUMENT, unless {@code from} is before {@code to} */
    public void checkRange() {
        if (time("from", Long.MIN_VALUE) >= time("to", Long.MAX_VALUE)) {
            throw invalid("from must be before to");
        }
    }

    /** False if the request does not have it. */
    public boolean flag(String name) {
        return has(name)
                && switch (arguments.get(name).asText("?")) {
                    case "", "true", "1" -> true;
                    case "false", "0" -> false;
                    default -> throw invalid(name + " must be true or false");
                };
    }

    /** A short text without line breaks. */
    public String line(String name, String otherwise) {
        return checkLine(name, text(name, otherwise));
    }

    public static String checkLine(String name, String text) {
        if (!TextTruncation.line(text).equals(text)) {
            throw invalid(name + " must be one line of at most 240 bytes, without control characters");
        }
        return text;
    }

    /** One of some words. */
    public String choice(String name, String otherwise, List<String> words) {
        String word = text(name, otherwise);
        if (!words.contains(word)) {
            throw invalid(name + " must be one of " + String.join(", ", words));
        }
        return word;
    }

    /** An array of different short texts. */
    public List<String> texts(String name, List<String> otherwise, int max) {
        if (!has(name)) {
            return otherwise;
        }
        JsonNode given = arguments.path(name);
        if (!given.isArray() || given.size() > max || !given.valueStream().allMatch(JsonNode::isTextual)) {
            throw invalid(name + " must be an array of at most " + max + " strings");
        }
        return given.valueStream()
                .map(each -> checkLine(name, each.asText()))
                .distinct()
                .toList();
    }
}
