package io.synap.server.data.pubsub;

import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A trie of the subscriptions to wildcard patterns. The cost of a search depends on the levels of the channel and not
 * on the number of patterns. Changed under the lock of {@link SubscriptionIndex}; searched by any thread.
 */
final class WildcardSubscriptionTrie {
    private static final String ONE = "*";
    private static final String SOME = ">";
    private static final String ANY = "#";

    private final Node root = new Node();

    private static final class Node {
        /** By the next level, which can be a wildcard. */
        final ConcurrentHashMap<String, Node> children = new ConcurrentHashMap<>(1);

        volatile @Nullable PatternSubscribers here;

        boolean isEmpty() {
            return here == null && children.isEmpty();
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
        node.here = subscribers;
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
        return node == null ? null : node.here;
    }

    void remove(ChannelPattern pattern) {
        remove(root, pattern.latin1(), 0);
    }

    private static void remove(Node node, String text, int from) {
        if (from > text.length()) {
            node.here = null;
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
    void find(String channel, List<PatternSubscribers> found) {
        if (!root.children.isEmpty()) {
            find(root, channel, 0, found);
        }
    }

    private static void find(Node node, String channel, int from, List<PatternSubscribers> found) {
        // A wildcard for several levels is always the last level, see {@link ChannelPattern}.
        add(node.children.get(ANY), found);
        if (from > channel.length()) {
            add(node, found);
            return;
        }
        add(node.children.get(SOME), found);
        int end = ChannelPattern.levelEnd(channel, from);
        String level = channel.substring(from, end);
        Node one = node.children.get(ONE);
        if (one != null) {
            find(one, channel, end + 1, found);
        }
        if (!isOpen(level)) {
            Node same = node.children.get(level);
            if (same != null) {
                find(same, channel, end + 1, found);
            }
        }
    }

    /** Whether the level of a channel is equal to a wildcard, which has matched already. */
    private static boolean isOpen(String level) {
        return level.equals(ONE) || level.equals(SOME) || level.equals(ANY);
    }

    private static void add(@Nullable Node node, List<PatternSubscribers> found) {
        PatternSubscribers subscribers = node == null ? null : node.here;
        if (subscribers != null) {
            found.add(subscribers);
        }
    }
}
