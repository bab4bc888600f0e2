/** The commands on collections, bitmaps, HyperLogLogs, places and scripts. */
@NullMarked
package io.synap.cli.collection;

import org.jspecify.annotations.NullMarked;
