/** Request and connection forwarding from a cluster member to its leader, for all protocols. */
@NullMarked
package io.synap.server.cluster.forwarding;

import org.jspecify.annotations.NullMarked;
