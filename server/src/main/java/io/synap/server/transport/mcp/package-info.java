/**
 * The Model Context Protocol over HTTP, for assistants. Each {@link io.synap.server.transport.mcp.McpTool} executes one command of the
 * catalogue as its caller, and shows the result within a budget of tokens.
 */
@NullMarked
package io.synap.server.transport.mcp;

import org.jspecify.annotations.NullMarked;
