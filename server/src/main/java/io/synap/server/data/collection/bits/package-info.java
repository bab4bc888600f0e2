/** The commands that treat a string as a bitmap or as a HyperLogLog, and LCS. They log their effects as SET and SET_RANGE. */
@NullMarked
package io.synap.server.data.collection.bits;

import org.jspecify.annotations.NullMarked;
