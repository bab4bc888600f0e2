/** How a member of a cluster forwards requests and connections to its leader, whatever their protocol. */
@NullMarked
package io.synap.server.cluster.forwarding;

import org.jspecify.annotations.NullMarked;
