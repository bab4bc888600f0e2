package io.synap.analysis.job;

import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Tells access control which job queues the server consumes. Stateless. */
public final class JobQueues {
    /** The name of a job queue is this and its type. */
    public static final String PREFIX = Ledger.ROOM + ":";

    private static final Set<String> BUILT_IN =
            Stream.of(BuiltIn.values()).map(BuiltIn::name).collect(Collectors.toSet());

    private JobQueues() {}

    /** @param stored returns the data of the event with a key in {@link Jobs#ROOM}; empty if there is none */
    public static boolean runsInServer(String type, UnaryOperator<String> stored) {
        // Quotes in the other texts of a type are escaped.
        return BUILT_IN.contains(type)
                || stored.apply("type/" + type).contains("\"handler\":\"" + JobType.WEBHOOK + "\"");
    }
}
