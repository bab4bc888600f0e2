package io.synap.server.core.dispatch;

import io.synap.extension.text.TextTruncation;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Puts the name of a missing object into its "not found" error. The name is an argument of the request, so the error
 * reveals nothing that the client does not know. Stateless.
 */
public final class NotFoundMessages {
    private static final int NAME_CHARS_MAX = 128;

    /** @param arguments the fields and path variables that can name the object; the first that a request has counts */
    private record Subject(String before, String after, List<String> arguments) {}

    private static final Map<ErrorCode, Subject> SUBJECTS = Map.ofEntries(
            subject(ErrorCode.KEY_NOT_FOUND, "source", "key"),
            subject(ErrorCode.QUEUE_NOT_FOUND, "queue", "name"),
            subject(ErrorCode.MESSAGE_NOT_FOUND, "receipt", "message_id", "id"),
            subject(ErrorCode.ROOM_NOT_FOUND, "room", "name"),
            subject(ErrorCode.EVENT_NOT_FOUND, "offset", "id"),
            subject(ErrorCode.GROUP_NOT_FOUND, "group_id", "group", "name"),
            subject(ErrorCode.TOPIC_NOT_FOUND, "topic", "name"),
            subject(ErrorCode.PARTITION_NOT_FOUND, "partition_id", "partition"),
            subject(ErrorCode.SUBSCRIPTION_NOT_FOUND, "subscription"),
            subject(ErrorCode.CLIENT_NOT_FOUND, "id"),
            subject(ErrorCode.BENCHMARK_NOT_FOUND, "id"),
            Map.entry(
                    ErrorCode.CONSUMER_NOT_FOUND,
                    new Subject("no such consumer", " in the group", List.of("consumer"))),
            Map.entry(
                    ErrorCode.MEMBER_NOT_FOUND,
                    new Subject("no such member", " of the group; join again", List.of("member_id", "member"))));

    private NotFoundMessages() {}

    private static Map.Entry<ErrorCode, Subject> subject(ErrorCode code, String... arguments) {
        return Map.entry(code, new Subject(code.message(), "", List.of(arguments)));
    }

    /** Returns the error with this name in its message, such as {@code no such queue 'mail'}. */
    public static SynapException error(ErrorCode code, String name) {
        Subject subject = SUBJECTS.get(code);
        if (subject == null) {
            return new SynapException(code);
        }
        // The Redis protocol writes ISO-8859-1, which has no ellipsis. The round trip replaces lone surrogates.
        String shown = name.length() <= NAME_CHARS_MAX ? name : TextTruncation.truncate(name, NAME_CHARS_MAX) + "...";
        String encodable = new String(shown.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
        return new SynapException(code, subject.before() + " '" + encodable + "'" + subject.after());
    }

    /** Like {@link #withName(ErrorCode, String, Function)}, for an exception. */
    public static SynapException withName(SynapException error, Function<String, @Nullable String> arguments) {
        String message = String.valueOf(error.getMessage());
        String named = withName(error.code(), message, arguments);
        return named.equals(message) ? error : new SynapException(error.code(), named);
    }

    /**
     * Returns the detail of an error, with a name if it is the default message of a "not found" code.
     *
     * @param arguments returns an argument of the request as text, or null if the request lacks it
     */
    static String withName(ErrorCode code, String detail, Function<String, @Nullable String> arguments) {
        Subject subject = SUBJECTS.get(code);
        if (subject != null && detail.equals(code.message())) {
            for (String argument : subject.arguments()) {
                String name = arguments.apply(argument);
                if (name != null) {
                    return String.valueOf(error(code, name).getMessage());
                }
            }
        }
        return detail;
    }
}
