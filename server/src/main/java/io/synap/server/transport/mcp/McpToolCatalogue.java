package io.synap.server.transport.mcp;

import java.util.List;
import java.util.stream.Stream;

/** Tools and resources, in the order of their lists. Immutable. */
public record McpToolCatalogue(List<McpTool> tools, List<McpResource> resources) {
    /** Returns this catalogue followed by the tools and resources for keys, queues and rooms. */
    public McpToolCatalogue withDataTools() {
        return new McpToolCatalogue(
                Stream.concat(tools.stream(), McpDataTools.ALL.stream()).toList(),
                Stream.concat(resources.stream(), McpDataTools.RESOURCES.stream())
                        .toList());
    }
}
