package io.synap.server.cli.folder;

import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.CliOutput;
import io.synap.cli.output.CliResultBuilder;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.error.ErrorCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** Counts what an import has copied and what it has left out, and prints that. Confined to one run. */
final class ImportSummary {
    static final String EXISTS = "it exists with other content; --replace overwrites it";

    private static final int REASONS_MAX = 50;

    /** @param example the first item with this reason */
    private record LeftOut(long count, String example) {}

    private final Map<String, Long> counters = new LinkedHashMap<>();
    private final Map<String, LeftOut> leftOut = new LinkedHashMap<>();
    private final List<String> notes = new ArrayList<>();

    /** Adds to a counter. The counters are printed in the order of their first use. */
    void add(String counter, long count) {
        counters.merge(counter, count, Long::sum);
    }

    boolean hasCounters() {
        return !counters.isEmpty();
    }

    /** Records a selected item that the server lacks after the import. The exit code is then 1. */
    void leaveOut(String reason, Object example) {
        leaveOut(reason, 1, example.toString());
    }

    void leaveOut(String reason, long count, String example) {
        leftOut.merge(
                leftOut.size() < REASONS_MAX || leftOut.containsKey(reason) ? reason : "other reasons",
                new LeftOut(count, example),
                (first, _) -> new LeftOut(first.count + count, first.example));
    }

    /** Returns the result of the work, or false if the server has refused it. Other failures end the import. */
    boolean attempt(String item, BooleanSupplier work) {
        try {
            return work.getAsBoolean();
        } catch (SynapClientException e) {
            if (e.kind() != ErrorCode.Kind.REJECTED && e.kind() != ErrorCode.Kind.INVALID) {
                throw e;
            }
            leaveOut("the server refuses it: " + e.detail(), item);
            return false;
        }
    }

    /** Adds a sentence that follows the counters, unless it is already there. It does not change the exit code. */
    void note(String text) {
        if (notes.size() < REASONS_MAX && !notes.contains(text)) {
            notes.add(text);
        }
    }

    /** Prints the summary, and returns the exit code. */
    int print(CliOutput output) {
        CliResultBuilder result = new CliResultBuilder();
        counters.forEach(result::number);
        result.number(
                "left_out", leftOut.values().stream().mapToLong(LeftOut::count).sum());
        List<Value> reasons = leftOut.entrySet().stream()
                .map(each -> new CliResultBuilder()
                        .number("left_out", each.getValue().count())
                        .text("example", each.getValue().example())
                        .text("reason", each.getKey())
                        .build())
                .toList();
        output.result((output.isJson() ? result.value("reasons", new Value.Sequence(reasons)) : result).build());
        if (!output.isJson() && !reasons.isEmpty()) {
            output.rows(List.of("left_out", "example", "reason"), reasons);
        }
        notes.forEach(output::note);
        return reasons.isEmpty() ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }
}
