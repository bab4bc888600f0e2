/** The MCP tools of the logs extension. */
@NullMarked
package io.synap.server.lifecycle.mcp;

import org.jspecify.annotations.NullMarked;
