/** The segment files of the write-ahead log: their names, their header and their preallocation. */
@NullMarked
package io.synap.replication.segment;

import org.jspecify.annotations.NullMarked;
