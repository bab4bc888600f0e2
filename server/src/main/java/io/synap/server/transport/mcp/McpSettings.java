package io.synap.server.transport.mcp;

import io.synap.extension.redaction.RedactionSettings;
import java.util.function.Supplier;

/**
 * The configuration of the MCP tools. Immutable.
 *
 * @param publicUrl the start of links, without a slash at its end; empty for the address of each request
 * @param catalogue is not called before the first request, so that the start does not load the tools
 */
public record McpSettings(
        boolean logsEnabled, String publicUrl, RedactionSettings redaction, Supplier<McpToolCatalogue> catalogue) {}
