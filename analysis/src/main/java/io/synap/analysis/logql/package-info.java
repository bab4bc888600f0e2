/** Loki's query language, without any input or output of its own. Start at {@link io.synap.analysis.logql.LogQlQuery}. */
@NullMarked
package io.synap.analysis.logql;

import org.jspecify.annotations.NullMarked;
