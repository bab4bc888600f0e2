package io.synap.monitoring.trace;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.synap.extension.text.SnakeCaseJson;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Builds the tree of a trace's nodes. Each node appears once, whatever the nodes say. Confined to one thread. */
final class TraceTreeBuilder {
    /** A level is two levels of JSON, and parsers have limits. */
    static final int DEPTH_MAX = 24;

    private final TraceSearchState searchState;
    private final List<TraceTreeNode> ordered;
    private final Map<TraceTreeNode, TraceTreeNode> parents = new HashMap<>();

    TraceTreeBuilder(TraceSearchState searchState) {
        this.searchState = searchState;
        ordered = searchState.nodes().stream()
                .sorted(Comparator.<TraceTreeNode>comparingLong(node -> node.timeMillis)
                        .thenComparing(node -> node.kind))
                .toList();
        Map<String, List<TraceTreeNode>> nodesByName = new HashMap<>();
        ordered.forEach(node -> node.names.forEach(
                name -> nodesByName.computeIfAbsent(name, _ -> new ArrayList<>()).add(node)));
        // The newest first, so that a cycle is opened at its oldest node.
        for (TraceTreeNode node : ordered.reversed()) {
            for (TraceTreeNode.Reference reference : node.parentReferences) {
                TraceTreeNode parent = closestParent(nodesByName.getOrDefault(reference.name(), List.of()), node);
                if (parent != null && !isDescendant(parent, node)) {
                    parents.put(node, parent);
                    node.json.put("link", reference.link());
                    break;
                }
            }
        }
    }

    /** Of several with one name, the last that has started by the time of the child, or else the first. */
    private static @Nullable TraceTreeNode closestParent(List<TraceTreeNode> candidates, TraceTreeNode child) {
        TraceTreeNode found = null;
        for (TraceTreeNode candidate : candidates) {
            if (!candidate.equals(child) && (found == null || candidate.timeMillis <= child.timeMillis)) {
                found = candidate;
            }
        }
        return found;
    }

    private boolean isDescendant(TraceTreeNode node, TraceTreeNode ancestor) {
        TraceTreeNode current = node;
        while (current != null && !current.equals(ancestor)) {
            current = parents.get(current);
        }
        return current != null;
    }

    /** The nodes without a parent, with their children. Nodes that are too deep are put into the last level. */
    ArrayNode roots() {
        ArrayNode roots = SnakeCaseJson.MAPPER.createArrayNode();
        ordered.forEach(node -> node.json.putArray("children"));
        for (TraceTreeNode node : ordered) {
            Deque<TraceTreeNode> ancestors = new ArrayDeque<>();
            for (TraceTreeNode current = parents.get(node); current != null; current = parents.get(current)) {
                ancestors.add(current);
                if (ancestors.size() == DEPTH_MAX) {
                    ancestors.removeFirst();
                    searchState.gaps.add(new TraceSearchState.Gap("tree", "depth"));
                }
            }
            (ancestors.isEmpty() ? roots : ancestors.getFirst().json.withArrayProperty("children")).add(node.json);
        }
        return roots;
    }
}
