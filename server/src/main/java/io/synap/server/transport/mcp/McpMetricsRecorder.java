package io.synap.server.transport.mcp;

/** Counts the calls of tools. Thread-safe. */
public interface McpMetricsRecorder {
    /** @param tokens the estimate for the result, or for the error */
    void record(String tool, String tier, boolean failed, int tokens);
}
