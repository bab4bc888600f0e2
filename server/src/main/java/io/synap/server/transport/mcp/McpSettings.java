package io.synap.server.transport.mcp;

import io.synap.extension.redaction.RedactionSettings;

/**
 * What the tools need of the server's configuration. Immutable.
 *
 * @param publicUrl the start of links, without a slash at its end; empty for the address of each request
 */
public record McpSettings(boolean logsEnabled, String publicUrl, RedactionSettings redaction) {}
