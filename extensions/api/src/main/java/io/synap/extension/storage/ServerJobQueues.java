package io.synap.extension.storage;

import java.util.function.UnaryOperator;

/** How job types are stored, so that access control knows the queues that the server consumes before jobs have started. Stateless. */
public final class ServerJobQueues {
    /** It has the job types, and exists from the first use of jobs on. */
    public static final String ROOM = ReservedNames.PREFIX + "jobs";

    /** The name of a job queue is this and its type. */
    public static final String PREFIX = ROOM + ":";

    /** The handler of the types whose jobs the server posts to a URL. */
    public static final String WEBHOOK = "webhook";

    private ServerJobQueues() {}

    /** @param stored returns the data of the event with a key in {@link #ROOM}; empty if there is none */
    public static boolean isWebhook(String type, UnaryOperator<String> stored) {
        // Quotes in the other texts of a type are escaped.
        return stored.apply("type/" + type).contains("\"handler\":\"" + WEBHOOK + "\"");
    }
}
