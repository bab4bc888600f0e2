/** Tests of the erasure of deleted data. */
@NullMarked
package io.synap.server.cluster.erasure;

import org.jspecify.annotations.NullMarked;
