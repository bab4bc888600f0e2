package io.synap.server.transport.mcp;

import io.synap.extension.redaction.RedactionSettings;
import java.util.function.Supplier;

/**
 * The configuration of the MCP tools. Immutable.
 *
 * @param publicUrl the base URL of links, without a trailing slash; empty to use each request's address
 * @param catalogue called lazily, so that startup does not load the tools
 */
public record McpSettings(
        boolean logsEnabled, String publicUrl, RedactionSettings redaction, Supplier<McpToolCatalogue> catalogue) {}
