package io.synap.extension.storage;

import io.synap.extension.command.ResourceIds;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Instant;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The names of job types, their queues and their jobs. The queue of a job follows from its type or its id, without a
 * lookup. Stateless.
 *
 * <p>The name of a type is an identifier, which can follow a hash tag, as in {@code {shop}mail}. An identifier has 1 to
 * 64 letters, digits and {@code ._-}, and starts with a letter or a digit. So does the text of the tag.
 */
public final class JobStorageNames {
    /** The room that stores the job types and the schedules. It is created when jobs are first used. */
    public static final String ROOM = ReservedNames.PREFIX + "jobs";

    /** The prefix of the queue of a type without a hash tag. */
    public static final String PREFIX = ROOM + ":";

    /** The prefix of the queue of a type with a hash tag. It has no tag itself, so the type's tag selects the shard. */
    public static final String TAGGED_PREFIX = "synap-jobs:";

    /** The start of the reserved names under {@link #TAGGED_PREFIX}. Other queues with that prefix are ordinary ones. */
    public static final String TAGGED_QUEUE_START = TAGGED_PREFIX + "{";

    /** The handler name of job types that the server delivers by HTTP POST. */
    public static final String WEBHOOK = "webhook";

    private static final String MESSAGE_INFIX = ":message:";
    private static final int MESSAGE_ID_DIGITS_MAX = 18;

    private JobStorageNames() {}

    public static String queueOf(String type) {
        return (hasHashTag(type) ? TAGGED_PREFIX : PREFIX).concat(type);
    }

    /** The type to which a queue belongs; null for other queues. */
    public static @Nullable String typeOfQueue(String queue) {
        String prefix = queue.startsWith(PREFIX) ? PREFIX : TAGGED_PREFIX;
        if (!queue.startsWith(prefix)) {
            return null;
        }
        String type = queue.substring(prefix.length());
        return isType(type) && hasHashTag(type) == prefix.equals(TAGGED_PREFIX) ? type : null;
    }

    /** The type with which a job id begins; null if it has none, like {@code SCHEDULE@TICK} and {@code job-UUID}. */
    public static @Nullable String typeOfId(String id) {
        String type = id.substring(0, Math.max(0, id.indexOf(':')));
        return isType(type) ? type : null;
    }

    public static boolean hasHashTag(String type) {
        return type.startsWith("{");
    }

    public static boolean isType(String name) {
        if (!hasHashTag(name)) {
            return ResourceIds.isId(name);
        }
        int tagEnd = name.indexOf('}');
        return ResourceIds.isId(name, 1, tagEnd) && ResourceIds.isId(name, tagEnd + 1, name.length());
    }

    /**
     * Returns the name if a type can have it.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    public static String checkType(String name) {
        if (!isType(name)) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "the id of a job type has 1 to 64 letters, digits and ._-, and starts with a letter or a digit;"
                            + " a hash tag of that form can precede it, as in {shop}mail");
        }
        return name;
    }

    /** The id of the job of a schedule's tick. It names its type only if the queue is outside the shard of {@link #ROOM}. */
    public static String idOfTick(String type, String schedule, long tickMillis) {
        return (hasHashTag(type) ? type + ":" : "") + schedule + "@" + Instant.ofEpochMilli(tickMillis);
    }

    /** The id of a message that a client has published directly, without a key. */
    public static String idOfMessage(String type, long messageId) {
        return type + MESSAGE_INFIX + messageId;
    }

    /** The inverse of {@link #idOfMessage}; 0 for any other id. */
    public static long messageOfId(String type, String id) {
        if (!id.startsWith(type) || !id.startsWith(MESSAGE_INFIX, type.length())) {
            return 0;
        }
        String digits = id.substring(type.length() + MESSAGE_INFIX.length());
        boolean isNumber = !digits.isEmpty()
                && digits.length() <= MESSAGE_ID_DIGITS_MAX
                && digits.charAt(0) != '0'
                && digits.chars().allMatch(c -> c >= '0' && c <= '9');
        return isNumber ? Long.parseLong(digits) : 0;
    }

    /** @param stored looks up the event data for a key in {@link #ROOM}, or returns an empty string */
    public static boolean isWebhook(String type, UnaryOperator<String> stored) {
        // A substring match is safe, because quotes inside other JSON strings are escaped.
        return stored.apply("type/" + type).contains("\"handler\":\"" + WEBHOOK + "\"");
    }
}
