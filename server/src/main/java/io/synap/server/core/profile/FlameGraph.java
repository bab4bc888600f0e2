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

/** A call tree as one HTML page, which loads nothing. Stateless. */
final class FlameGraph {
    private static final String PLACE = "\"PROFILE\"";

    private FlameGraph() {}

    /** @param facts what the page says about the recording */
    static String page(ObjectNode facts, ProfileCallTree tree) {
        Map<String, Integer> names = new LinkedHashMap<>();
        StringJoiner nodes = new StringJoiner(",", "[", "]");
        list(tree.root(), names, nodes);
        ObjectNode data = facts.deepCopy().putRawValue("nodes", new RawValue(nodes.toString()));
        names.keySet().forEach(data.putArray("names")::add);
        // No name can end the element that holds the data.
        return template().replace(PLACE, data.toString().replace("<", "\\u003c"));
    }

    /** Three numbers for each node, parents first: its name, its own weight, its number of children. */
    private static void list(ProfileCallTree.Node node, Map<String, Integer> names, StringJoiner nodes) {
        names.putIfAbsent(node.name, names.size());
        nodes.add(names.get(node.name) + "," + node.self + "," + node.children.size());
        node.children.values().forEach(child -> list(child, names, nodes));
    }

    private static String template() {
        try (InputStream page = Objects.requireNonNull(FlameGraph.class.getResourceAsStream("flame-graph.html"))) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException unread) {
            throw new UncheckedIOException(unread);
        }
    }
}
