/** Tests of sealed events on the members of a cluster. */
@NullMarked
package io.synap.server.cluster.history;

import org.jspecify.annotations.NullMarked;
