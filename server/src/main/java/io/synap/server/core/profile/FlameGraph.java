package io.synap.server.core.profile;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;

/** Renders a call tree as a flame graph in a self-contained HTML page. Stateless. */
final class FlameGraph {
    private static final String PLACEHOLDER = "\"PROFILE\"";

    private FlameGraph() {}

    /** @param metadata the description of the recording that the page shows */
    static String page(ObjectNode metadata, ProfileCallTree tree) {
        Map<String, Integer> names = new LinkedHashMap<>();
        StringJoiner nodes = new StringJoiner(",", "[", "]");
        appendNodes(tree.root(), names, nodes);
        ObjectNode data = metadata.deepCopy().putRawValue("nodes", new RawValue(nodes.toString()));
        names.keySet().forEach(data.putArray("names")::add);
        // Escape the JSON, so that no name can close the script element that holds it.
        return template().replace(PLACEHOLDER, data.toString().replace("<", "\\u003c"));
    }

    /**
     * Appends three numbers per node, in pre-order: the index of its name, its self weight, and its number of children.
     */
    private static void appendNodes(ProfileCallTree.Node node, Map<String, Integer> names, StringJoiner nodes) {
        names.putIfAbsent(node.name, names.size());
        nodes.add(names.get(node.name) + "," + node.self + "," + node.children.size());
        node.children.values().forEach(child -> appendNodes(child, names, nodes));
    }

    private static String template() {
        try (InputStream page = Objects.requireNonNull(FlameGraph.class.getResourceAsStream("flame-graph.html"))) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
