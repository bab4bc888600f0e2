/** Errors for damaged data and unsupported formats. */
@NullMarked
package io.synap.replication.corruption;

import org.jspecify.annotations.NullMarked;
