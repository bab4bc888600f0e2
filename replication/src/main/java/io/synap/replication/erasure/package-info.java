/** The removal of deleted data from the files of a running server's data directory. */
@NullMarked
package io.synap.replication.erasure;

import org.jspecify.annotations.NullMarked;
