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

    private final TraceSearchState chain;
    private final List<TraceTreeNode> ordered;
    private final Map<TraceTreeNode, TraceTreeNode> parents = new HashMap<>();

    TraceTreeBuilder(TraceSearchState chain) {
        this.chain = chain;
        ordered = chain.nodes().stream()
                .sorted(Comparator.<TraceTreeNode>comparingLong(node -> node.timeMillis)
                        .thenComparing(node -> node.kind))
                .toList();
        Map<String, List<TraceTreeNode>> named = new HashMap<>();
        ordered.forEach(node -> node.names.forEach(
                name -> named.computeIfAbsent(name, _ -> new ArrayList<>()).add(node)));
        // The newest first, so that a cycle is opened at its oldest node.
        for (TraceTreeNode node : ordered.reversed()) {
            for (TraceTreeNode.Reference reference : node.parents) {
                TraceTreeNode parent = closest(named.getOrDefault(reference.name(), List.of()), node);
                if (parent != null && !isBelow(parent, node)) {
                    parents.put(node, parent);
                    node.json.put("link", reference.link());
                    break;
                }
            }
        }
    }

    /** Of several with one name, the last that has started by the time of the child, or else the first. */
    private static @Nullable TraceTreeNode closest(List<TraceTreeNode> candidates, TraceTreeNode child) {
        TraceTreeNode found = null;
        for (TraceTreeNode each : candidates) {
            if (!each.equals(child) && (found == null || each.timeMillis <= child.timeMillis)) {
                found = each;
            }
        }
        return found;
    }

    private boolean isBelow(TraceTreeNode node, TraceTreeNode ancestor) {
        TraceTreeNode each = node;
        while (each != null && !each.equals(ancestor)) {
            each = parents.get(each);
        }
        return each != null;
    }

    /** The nodes without a parent, with their children. Nodes that are too deep are put into the last level. */
    ArrayNode roots() {
        ArrayNode roots = SnakeCaseJson.MAPPER.createArrayNode();
        ordered.forEach(node -> node.json.putArray("children"));
        for (TraceTreeNode node : ordered) {
            Deque<TraceTreeNode> above = new ArrayDeque<>();
            for (TraceTreeNode each = parents.get(node); each != null; each = parents.get(each)) {
                above.add(each);
                if (above.size() == DEPTH_MAX) {
                    above.removeFirst();
                    chain.gaps.add(new TraceSearchState.Gap("tree", "depth"));
                }
            }
            (above.isEmpty() ? roots : above.getFirst().json.withArrayProperty("children")).add(node.json);
        }
        return roots;
    }
}
