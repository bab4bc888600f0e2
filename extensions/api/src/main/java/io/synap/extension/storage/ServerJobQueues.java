package io.synap.extension.storage;

import io.synap.jobs.BuiltInJobType;
import io.synap.jobs.JobService;
import io.synap.jobs.JobStore;
import io.synap.jobs.JobType;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Tells access control which job queues the server consumes. Stateless. */
public final class ServerJobQueues {
    /** The name of a job queue is this and its type. */
    public static final String PREFIX = JobStore.ROOM + ":";

    private static final Set<String> BUILT_IN =
            Stream.of(BuiltInJobType.values()).map(BuiltInJobType::name).collect(Collectors.toSet());

    private ServerJobQueues() {}

    /** @param stored returns the data of the event with a key in {@link JobService#ROOM}; empty if there is none */
    public static boolean runsInServer(String type, UnaryOperator<String> stored) {
        // Quotes in the other texts of a type are escaped.
        return BUILT_IN.contains(type)
                || stored.apply("type/" + type).contains("\"handler\":\"" + JobType.WEBHOOK + "\"");
    }
}
