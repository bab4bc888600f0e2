/**
 * This server as a member of a cluster. Start with {@code ClusterMemberRuntime}. {@code MemberFullSync} syncs the data
 * before a server votes, and {@code DivergenceDetector} finds members whose data differs.
 */
@NullMarked
package io.synap.server.cluster.membership;

import org.jspecify.annotations.NullMarked;
