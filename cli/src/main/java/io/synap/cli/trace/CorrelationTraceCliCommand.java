package io.synap.cli.trace;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.CliOutput;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints the causation tree of a correlation ID, one line per node. Stateless. */
public final class CorrelationTraceCliCommand {
    private CorrelationTraceCliCommand() {}

    public static CliCommand command() {
        return new CliCommand(
                        "trace",
                        "Show the events, messages, jobs, requests and logs with one correlation ID. Exit code 1 "
                                + "if there are none.")
                .with(
                        CliParameter.text(
                                "ID", "correlation_id", "A correlation id, a trace id or the id of a request."),
                        CliParameter.text("--project ID", "project", "Only the requests and logs of this project."),
                        CliParameter.number("--limit COUNT", "limit", "Maximum number of nodes of each kind."),
                        CliParameter.time("--search-time TIME", "timeout_ms", "Search timeout for each source."))
                .calls("trace.get", CorrelationTraceCliCommand::print);
    }

    private static int print(CliInvocation run, Value trace) {
        CliOutput output = run.output();
        List<Value> roots = trace.get("nodes").elements();
        if (output.isJson()) {
            output.result(trace);
        } else if (roots.isEmpty()) {
            output.note("nothing was found");
        } else {
            long start = roots.getFirst().get("time_ms").integer();
            output.event(trace, trace.get("correlation_id").text() + "  " + TableColumns.timestamp(start));
            print(output, roots, "", start);
            output.flush();
        }
        for (Value gap :
                output.isJson() ? List.<Value>of() : trace.get("incomplete").elements()) {
            output.note("incomplete: " + gap.get("source").text() + " ("
                    + gap.get("reason").text() + ")");
        }
        return roots.isEmpty() ? ExitCodes.NEGATIVE : ExitCodes.OK;
    }

    private static void print(CliOutput output, List<Value> nodes, String indent, long start) {
        for (int i = 0; i < nodes.size(); i++) {
            Value node = nodes.get(i);
            boolean isLast = i == nodes.size() - 1;
            output.event(node, indent + (isLast ? "└─ " : "├─ ") + line(node, start));
            print(output, node.get("children").elements(), indent + (isLast ? "   " : "│  "), start);
        }
    }

    private static String line(Value node, long start) {
        String texts = Stream.of("kind", "service", "room", "status", "summary", "error")
                .flatMap(name -> node.get(name).textIfAny().stream())
                .collect(Collectors.joining("  "));
        Value duration = node.get("duration_ms");
        return String.format(Locale.ROOT, "%+d ms  %s", node.get("time_ms").integer() - start, texts)
                + (duration.isNull() ? "" : String.format(Locale.ROOT, "  (%.1f ms)", duration.fraction()))
                + node.get("snapshot_id")
                        .textIfAny()
                        .map(id -> "  snapshot " + id)
                        .orElse("");
    }
}
