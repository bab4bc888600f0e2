/** Tests of the export of traces. */
@NullMarked
package io.synap.server.core.tracing;

import org.jspecify.annotations.NullMarked;
