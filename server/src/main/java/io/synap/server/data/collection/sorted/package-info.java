/** The RESP handlers for sorted sets, for the geo commands, which store positions as scores, and for SORT. */
@NullMarked
package io.synap.server.data.collection.sorted;

import org.jspecify.annotations.NullMarked;
