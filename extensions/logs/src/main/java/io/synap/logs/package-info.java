/** Log analysis as a whole: {@link io.synap.logs.LogAnalysis} joins its commands, sources and worker. */
@NullMarked
package io.synap.logs;

import org.jspecify.annotations.NullMarked;
