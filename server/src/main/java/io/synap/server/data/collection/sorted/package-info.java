/** The commands that put members in order: sorted sets, positions, which are scores of sorted sets, and SORT. */
@NullMarked
package io.synap.server.data.collection.sorted;

import org.jspecify.annotations.NullMarked;
