package io.synap.server.process.outcome;

import io.synap.protocol.error.ErrorCode;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Collects the replies of the trials, and formats them. Confined to one thread. */
final class OutcomeTable {
    /** Follows a reply that promises that nothing was executed, although data has changed. */
    static final String VIOLATION = "(NOT EXECUTED?)";

    /** Starts a line that lists requests. */
    static final String INDENT = "    ";

    private static final String LEGEND = """
        What a client is told when one write or RPC of its request fails. OutcomeTableTest generates this file.
        Requests with the same replies share a block. Each row is a WriteFault, with the replies that it has caused at the different steps:

        kept      the code of the fault             ok       no error: the step was retried, or the error is inside a transaction's reply
        unknown   the text says "may have"           closed   the server has closed the Redis connection

        "*" marks an error that was sent after data had changed. Redis commands are in capitals.
        """;

    private final Map<String, Map<String, Map<WriteFault, Set<String>>>> sections = new LinkedHashMap<>();

    /** @param reply "ok", "unknown", "closed", an HTTP status or the name of an error code */
    void add(String section, String request, FaultTrial trial, String reply) {
        String cell = reply.equals(trial.fault.code.name()) ? "kept" : reply;
        if (trial.hasChanged() && !reply.equals(OutcomeClient.OK)) {
            boolean promisesNoChange = reply.startsWith("status ")
                    || (Character.isUpperCase(reply.charAt(0))
                            && ErrorCode.valueOf(reply).retryIsSafe());
            cell += promisesNoChange ? "*" + VIOLATION : "*";
        }
        sections.computeIfAbsent(section, _ -> new TreeMap<>())
                .computeIfAbsent(request, _ -> new EnumMap<>(WriteFault.class))
                .computeIfAbsent(trial.fault, _ -> new TreeSet<>())
                .add(cell);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(LEGEND);
        sections.forEach((section, requests) -> requests.keySet().stream()
                .collect(Collectors.groupingBy(
                        request -> block(requests.getOrDefault(request, Map.of())),
                        LinkedHashMap::new,
                        Collectors.joining(", ")))
                .forEach((block, names) -> text.append('\n')
                        .append(section)
                        .append('\n')
                        .append(block)
                        .append(names.replaceAll("(.{1,130})(?:, |$)", INDENT + "$1\n"))));
        return text.toString();
    }

    private static String block(Map<WriteFault, Set<String>> replies) {
        return replies.entrySet().stream()
                .map(row -> "%-16s%s\n".formatted(row.getKey(), String.join("  ", row.getValue())))
                .collect(Collectors.joining());
    }
}
