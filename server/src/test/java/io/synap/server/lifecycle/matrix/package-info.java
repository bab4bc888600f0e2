/** The feature matrix, which tests each feature with restarts, failovers, migrations and full memory. */
@NullMarked
package io.synap.server.lifecycle.matrix;

import org.jspecify.annotations.NullMarked;
