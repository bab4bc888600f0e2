package io.synap.server.data.pubsub;

import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A trie of wildcard subscriptions, with one edge for each dot-separated level of a pattern such as
 * {@code orders.*.created}. The cost of a search depends on the levels of the channel and not on the number of
 * patterns. Changed under the lock of {@link SubscriptionIndex}; searched by any thread.
 */
final class WildcardSubscriptionTrie {
    private static final String ONE_LEVEL = "*";
    private static final String ONE_OR_MORE_LEVELS = ">";
    private static final String ZERO_OR_MORE_LEVELS = "#";

    private final Node root = new Node();

    private static final class Node {
        /** Keyed by the pattern's next level, which can be a wildcard. */
        final ConcurrentHashMap<String, Node> children = new ConcurrentHashMap<>(1);

        volatile @Nullable PatternSubscribers subscribers;

        boolean isEmpty() {
            return subscribers == null && children.isEmpty();
        }
    }

    void put(PatternSubscribers subscribers) {
        String text = subscribers.pattern().latin1();
        Node node = root;
        for (int from = 0; from <= text.length(); ) {
            int end = ChannelPattern.levelEnd(text, from);
            node = node.children.computeIfAbsent(text.substring(from, end), level -> new Node());
            from = end + 1;
        }
        node.subscribers = subscribers;
    }

    @Nullable
    PatternSubscribers get(ChannelPattern pattern) {
        String text = pattern.latin1();
        Node node = root;
        for (int from = 0; from <= text.length() && node != null; ) {
            int end = ChannelPattern.levelEnd(text, from);
            node = node.children.get(text.substring(from, end));
            from = end + 1;
        }
        return node == null ? null : node.subscribers;
    }

    void remove(ChannelPattern pattern) {
        remove(root, pattern.latin1(), 0);
    }

    private static void remove(Node node, String text, int from) {
        if (from > text.length()) {
            node.subscribers = null;
            return;
        }
        int end = ChannelPattern.levelEnd(text, from);
        String level = text.substring(from, end);
        Node child = node.children.get(level);
        if (child != null) {
            remove(child, text, end + 1);
            if (child.isEmpty()) {
                node.children.remove(level);
            }
        }
    }

    /** Adds the subscriptions to patterns that match a channel. */
    void find(String channel, List<PatternSubscribers> matches) {
        if (!root.children.isEmpty()) {
            find(root, channel, 0, matches);
        }
    }

    private static void find(Node node, String channel, int from, List<PatternSubscribers> matches) {
        // A wildcard for several levels is always the last level, see {@link ChannelPattern}.
        add(node.children.get(ZERO_OR_MORE_LEVELS), matches);
        if (from > channel.length()) {
            add(node, matches);
            return;
        }
        add(node.children.get(ONE_OR_MORE_LEVELS), matches);
        int end = ChannelPattern.levelEnd(channel, from);
        String level = channel.substring(from, end);
        Node wildcardChild = node.children.get(ONE_LEVEL);
        if (wildcardChild != null) {
            find(wildcardChild, channel, end + 1, matches);
        }
        if (!isWildcard(level)) {
            Node literalChild = node.children.get(level);
            if (literalChild != null) {
                find(literalChild, channel, end + 1, matches);
            }
        }
    }

    /**
     * Whether a channel level is spelled like a wildcard. That child has already been visited, and must not match
     * twice.
     */
    private static boolean isWildcard(String level) {
        return level.equals(ONE_LEVEL) || level.equals(ONE_OR_MORE_LEVELS) || level.equals(ZERO_OR_MORE_LEVELS);
    }

    private static void add(@Nullable Node node, List<PatternSubscribers> matches) {
        PatternSubscribers subscribers = node == null ? null : node.subscribers;
        if (subscribers != null) {
            matches.add(subscribers);
        }
    }
}
