package io.synap.server.transport.mcp;

import io.synap.server.lifecycle.mcp.McpLogTools;
import java.util.List;
import java.util.stream.Stream;

/** All tools and resources, in the order of their lists. Immutable. */
final class McpToolCatalogue {
    static final List<McpTool> ALL =
            Stream.of(McpLogTools.ALL, McpDataTools.ALL).flatMap(List::stream).toList();

    static final List<McpResource> RESOURCES = Stream.of(McpLogTools.RESOURCES, McpDataTools.RESOURCES)
            .flatMap(List::stream)
            .toList();

    private McpToolCatalogue() {}
}
