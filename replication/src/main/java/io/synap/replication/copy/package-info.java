/** The stored state of a replica: its primary, a full sync in progress, the hash seed. */
@NullMarked
package io.synap.replication.copy;

import org.jspecify.annotations.NullMarked;
