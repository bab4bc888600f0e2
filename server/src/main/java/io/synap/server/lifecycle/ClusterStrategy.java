package io.synap.server.lifecycle;

/**
 * Defines how a server joins its Raft group and its grid (the Hazelcast directory and message bus). An in-process
 * restart reuses the same strategy.
 */
record ClusterStrategy(ClusterWiring.JoinStrategy joinStrategy, GridWiring.TransportFactory transports) {
    static final ClusterStrategy DEFAULT = joining(ClusterWiring::join);

    static ClusterStrategy joining(ClusterWiring.JoinStrategy joining) {
        return new ClusterStrategy(joining, (settings, _) -> GridWiring.createHazelcastTransport(settings));
    }
}
