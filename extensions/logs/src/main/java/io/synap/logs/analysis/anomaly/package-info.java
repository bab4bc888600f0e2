/** Finds what is unusual in the records of a project. It needs no training: the records are their own baseline. */
@NullMarked
package io.synap.logs.analysis.anomaly;

import org.jspecify.annotations.NullMarked;
