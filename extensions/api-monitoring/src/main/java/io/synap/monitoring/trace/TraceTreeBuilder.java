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

/**
 * Builds the tree of a trace. Each node appears exactly once, even if parent references form a cycle. Confined to one
 * thread.
 */
final class TraceTreeBuilder {
    /** Each tree level adds two levels of JSON nesting, which parsers limit. */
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
        ordered.forEach(node -> node.names.forEach(name ->
                nodesByName.computeIfAbsent(name, _ -> new ArrayList<>()).add(node)));
        // Link the newest nodes first, so that a cycle is broken at its oldest node.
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

    /** Returns the latest candidate that started no later than the child, or else the earliest candidate. */
    private static @Nullable TraceTreeNode closestParent(List<TraceTreeNode> candidates, TraceTreeNode child) {
        TraceTreeNode closest = null;
        for (TraceTreeNode candidate : candidates) {
            if (!candidate.equals(child) && (closest == null || candidate.timeMillis <= child.timeMillis)) {
                closest = candidate;
            }
        }
        return closest;
    }

    private boolean isDescendant(TraceTreeNode node, TraceTreeNode ancestor) {
        TraceTreeNode current = node;
        while (current != null && !current.equals(ancestor)) {
            current = parents.get(current);
        }
        return current != null;
    }

    /**
     * Returns the root nodes with their descendants. Nodes beyond the depth limit are flattened into the deepest level.
     */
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
