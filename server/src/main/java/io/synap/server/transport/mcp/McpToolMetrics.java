package io.synap.server.transport.mcp;

import io.synap.server.core.metrics.MetricFamilies;
import io.synap.server.core.metrics.MetricSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the calls of MCP tools and their tokens. Label cardinality is low, because the server defines all label
 * values. Thread-safe.
 */
public final class McpToolMetrics implements MetricSource {
    private record Labels(String tool, String tier, boolean failed) {}

    private record Sums(LongAdder calls, LongAdder tokens) {}

    private final Map<Labels, Sums> sums = new ConcurrentHashMap<>();

    void record(String tool, String tier, boolean failed, int tokens) {
        Sums counters =
                sums.computeIfAbsent(new Labels(tool, tier, failed), _ -> new Sums(new LongAdder(), new LongAdder()));
        counters.calls().increment();
        counters.tokens().add(tokens);
    }

    @Override
    public void collect(MetricFamilies families) {
        families.counter(
                "mcp_tool_calls_total",
                "Calls of MCP tools, and reads of their resources.",
                points -> sums.forEach((labels, counters) -> points.add(
                        counters.calls().sum(),
                        "tool",
                        labels.tool(),
                        "status",
                        labels.failed() ? "error" : "success")));
        families.counter(
                "mcp_tool_tokens_total",
                "Estimated tokens in the results of MCP tools.",
                points -> sums.forEach((labels, counters) ->
                        points.add(counters.tokens().sum(), "tool", labels.tool(), "tier", labels.tier())));
    }
}
