/**
 * The interface between the state (engine) and its persistence (replication): replay, images, restoring. Neither module
 * depends on the other.
 */
@NullMarked
package io.synap.protocol.state;

import org.jspecify.annotations.NullMarked;
