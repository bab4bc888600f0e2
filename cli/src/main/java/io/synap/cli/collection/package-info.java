/** The CLI commands for collections, bitmaps, HyperLogLogs, geospatial indexes and scripts. */
@NullMarked
package io.synap.cli.collection;

import org.jspecify.annotations.NullMarked;
