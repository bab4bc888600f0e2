/** Loki's query language, without any input or output of its own. Start at {@link io.synap.logs.query.logql.LogQlQuery}. */
@NullMarked
package io.synap.logs.query.logql;

import org.jspecify.annotations.NullMarked;
