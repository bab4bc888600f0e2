package io.synap.extension.storage;

import java.util.function.UnaryOperator;

/** The storage names of job types, so access control knows the server-consumed queues before jobs start. Stateless. */
public final class JobStorageNames {
    /** The room that stores the job types. It is created when jobs are first used. */
    public static final String ROOM = ReservedNames.PREFIX + "jobs";

    /** The prefix of job queue names, followed by the job type. */
    public static final String PREFIX = ROOM + ":";

    /** The handler name of job types that the server delivers by HTTP POST. */
    public static final String WEBHOOK = "webhook";

    private JobStorageNames() {}

    /** @param stored looks up the event data for a key in {@link #ROOM}, or returns an empty string */
    public static boolean isWebhook(String type, UnaryOperator<String> stored) {
        // A substring match is safe, because quotes inside other JSON strings are escaped.
        return stored.apply("type/" + type).contains("\"handler\":\"" + WEBHOOK + "\"");
    }
}
