/** Power cuts of a whole server on the simulated disk. */
@NullMarked
package io.synap.server.lifecycle.durability;

import org.jspecify.annotations.NullMarked;
