package io.synap.extension.storage;

import java.util.function.UnaryOperator;

/** The storage names of job types, so access control knows the server-consumed queues before jobs start. Stateless. */
public final class JobStorageNames {
    /** It has the job types, and exists from the first use of jobs on. */
    public static final String ROOM = ReservedNames.PREFIX + "jobs";

    /** The name of a job queue is this and its type. */
    public static final String PREFIX = ROOM + ":";

    /** The handler of the types whose jobs the server posts to a URL. */
    public static final String WEBHOOK = "webhook";

    private JobStorageNames() {}

    /** @param stored returns the data of the event with a key in {@link #ROOM}; empty if there is none */
    public static boolean isWebhook(String type, UnaryOperator<String> stored) {
        // Quotes in the other texts of a type are escaped.
        return stored.apply("type/" + type).contains("\"handler\":\"" + WEBHOOK + "\"");
    }
}
