/**
 * The erasure of all deleted data from the disks of a server, or of all members and spares of a cluster.
 *
 * <p>The server that gets the request runs the {@link io.synap.server.cluster.erasure.ErasureCoordinator}, which calls
 * the leader of each shard group. The leader's {@code GroupErasure} removes deleted data from the replicated state, and
 * then logs a system record. A server that applies this record has that state. Its {@code MemberErasure} runs the
 * {@code LocalErasure} of its files, and reports to the leader. Only the leader's memory has the progress, so the next
 * leader starts again.
 */
@NullMarked
package io.synap.server.cluster.erasure;

import org.jspecify.annotations.NullMarked;
