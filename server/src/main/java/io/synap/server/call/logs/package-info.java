/** The commands of log analysis, and when it runs. Start with {@link io.synap.server.call.logs.LogAnalysisHandlers}. */
@NullMarked
package io.synap.server.call.logs;

import org.jspecify.annotations.NullMarked;
