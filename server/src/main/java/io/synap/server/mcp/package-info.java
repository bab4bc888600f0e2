/**
 * The Model Context Protocol over HTTP, for assistants. Each {@link io.synap.server.mcp.McpTool} executes one command of the
 * catalogue as its caller, and shows the result within a budget of tokens.
 */
@NullMarked
package io.synap.server.mcp;

import org.jspecify.annotations.NullMarked;
