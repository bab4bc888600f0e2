package io.synap.server.core.commandstats;

import java.util.List;

/** Kinds of resources whose operations are counted by name; each is a family of metrics. */
public enum ResourceMetricFamily {
    QUEUE(
            "queue", "queue", "queues", "create", "publish", "receive", "ack", "nack", "reject", "extend", "purge",
            "delete", "redrive"),
    STREAM(
            "stream",
            "room",
            "rooms",
            "create",
            "publish",
            "consume",
            "length",
            "remove",
            "trim",
            "delete",
            "stats",
            "list",
            "search",
            "group",
            "receive",
            "claim",
            "pending",
            "ack",
            "nack",
            "reject",
            "extend",
            "redrive",
            "subscribe"),
    TOPIC("topic", "topic", "topics", "create", "publish", "consume", "delete", "stats", "list"),
    GROUP(
            "consumer_group",
            "group",
            "exclusive consumer groups",
            "create",
            "delete",
            "join",
            "leave",
            "heartbeat",
            "assignment",
            "commit",
            "offset",
            "reset",
            "stats",
            "list");

    /** The label of all other operations. */
    private static final String OTHER = "other";

    private final String prefix;
    private final String label;
    private final String plural;

    @SuppressWarnings("ImmutableEnumChecker") // List.of returns immutable lists.
    private final List<String> operations;

    ResourceMetricFamily(String prefix, String label, String plural, String... operations) {
        this.prefix = prefix;
        this.label = label;
        this.plural = plural;
        this.operations = List.of(operations);
    }

    /** Returns the index of the operation with this label; unknown labels share the last index. */
    public int operation(String operation) {
        int index = operations.indexOf(operation);
        return index < 0 ? operations.size() : index;
    }

    int operationCount() {
        return operations.size() + 1;
    }

    /** The value of the label {@code operation}. */
    String operation(int index) {
        return index < operations.size() ? operations.get(index) : OTHER;
    }

    /** The prefix of the family's metric names. */
    String prefix() {
        return prefix;
    }

    /** The label that holds the resource name. */
    String label() {
        return label;
    }

    String plural() {
        return plural;
    }
}
