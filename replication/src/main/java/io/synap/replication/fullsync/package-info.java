/** The stored state of a replica: its primary, a full sync in progress, the hash seed. */
@NullMarked
package io.synap.replication.fullsync;

import org.jspecify.annotations.NullMarked;
