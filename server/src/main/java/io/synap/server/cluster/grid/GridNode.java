package io.synap.server.cluster.grid;

/**
 * An entry in the grid's directory. It proves that a process with the cluster's secret is running, not that the node
 * was admitted to the cluster.
 *
 * @param name the node's {@code cluster.node}, which is unique within a shard group
 * @param group the node's {@code grid.group}
 * @param address the node's Raft address, {@code host:port}, which is unique within the cluster
 */
public record GridNode(String name, String group, String address) {}
