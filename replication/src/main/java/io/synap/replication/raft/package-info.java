/**
 * Raft consensus, with Apache Ratis. Reading order: {@code RaftNode}; {@code RoleListener}, which the server
 * implements; {@code RaftGroupClient}, the RPCs between members; {@code ClusterJoiner}; {@code VoterPromotion}.
 */
@NullMarked
package io.synap.replication.raft;

import org.jspecify.annotations.NullMarked;
