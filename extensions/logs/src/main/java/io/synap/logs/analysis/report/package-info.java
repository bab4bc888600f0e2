/** Analyses: calculations over a file, a range or a room that run in the background, and whose results are kept. */
@NullMarked
package io.synap.logs.analysis.report;

import org.jspecify.annotations.NullMarked;
