/**
 * Copy-on-write images, which read a point-in-time state of a shard while it continues to change. An image consists of
 * items; a unit is a part of the state that is saved as a whole before it changes.
 */
@NullMarked
package io.synap.engine.image;

import org.jspecify.annotations.NullMarked;
