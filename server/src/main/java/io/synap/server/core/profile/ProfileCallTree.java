package io.synap.server.core.profile;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Stacks with their weights, merged from the root. The first frame of a stack is its thread. Confined to one thread. */
final class ProfileCallTree {
    /** Stands for the frames that exceed the node limit. */
    static final String OMITTED = "[omitted]";

    private final int nodesMax;
    private final Node root = new Node("");
    private final Map<String, Method> methods = new HashMap<>();
    private int nodes;

    static final class Node {
        final String name;
        final Map<String, Node> children = new TreeMap<>();
        long self;
        long total;

        private Node(String name) {
            this.name = name;
        }
    }

    /** The weight of the stacks that end in a method, and of those that contain it. */
    static final class Method {
        final String name;
        long self;
        long total;

        private Method(String name) {
            this.name = name;
        }
    }

    /** @param nodesMax the node limit; beyond it, each node gets at most one further child, {@link #OMITTED} */
    ProfileCallTree(int nodesMax) {
        this.nodesMax = nodesMax;
    }

    /** @param frames the outermost first; at least one */
    void add(String thread, List<String> frames, long weight) {
        root.total += weight;
        Node node = descend(root, thread, weight);
        for (int i = 0; i < frames.size() && !node.name.equals(OMITTED); i++) {
            node = descend(node, method(frames.get(i)).name, weight);
        }
        node.self += weight;
        method(frames.getLast()).self += weight;
        // A method that calls itself counts once.
        Set.copyOf(frames).forEach(frame -> method(frame).total += weight);
    }

    /** Interns a method, so that nodes share its name. The map is bounded by the number of methods in the program. */
    private Method method(String name) {
        return methods.computeIfAbsent(name, Method::new);
    }

    private Node descend(Node parent, String name, long weight) {
        Node child = parent.children.get(name);
        if (child == null) {
            child = parent.children.computeIfAbsent(nodes++ < nodesMax ? name : OMITTED, Node::new);
        }
        child.total += weight;
        return child;
    }

    Node root() {
        return root;
    }

    /** Returns the methods with the highest self weight. */
    List<Method> costliest(int count) {
        return methods.values().stream()
                .filter(method -> method.self > 0)
                .sorted(Comparator.<Method>comparingLong(method -> -method.self).thenComparing(method -> method.name))
                .limit(count)
                .toList();
    }

    /**
     * Renders the collapsed stack format: per line, the frames separated by semicolons, a space, and the weight. The
     * lightest stacks are pruned until the text fits.
     */
    String collapsed(int charsMax) {
        for (long weightMin = 1; ; weightMin *= 2) {
            StringBuilder text = new StringBuilder();
            collapse(root, new ArrayList<>(), weightMin, text, charsMax);
            if (text.length() <= charsMax || weightMin > root.total) {
                return text.toString();
            }
        }
    }

    private static void collapse(Node node, List<String> path, long weightMin, StringBuilder text, int charsMax) {
        appendLine(path, "", node.self, text);
        long omitted = 0;
        for (Node child : node.children.values()) {
            if (child.total < weightMin) {
                omitted += child.total;
            } else if (text.length() <= charsMax) {
                path.add(child.name.replace(';', ':').replace('\n', ' '));
                collapse(child, path, weightMin, text, charsMax);
                path.removeLast();
            }
        }
        appendLine(path, path.isEmpty() ? OMITTED : ";" + OMITTED, omitted, text);
    }

    private static void appendLine(List<String> path, String suffix, long weight, StringBuilder text) {
        if (weight > 0) {
            text.append(String.join(";", path))
                    .append(suffix)
                    .append(' ')
                    .append(weight)
                    .append('\n');
        }
    }
}
