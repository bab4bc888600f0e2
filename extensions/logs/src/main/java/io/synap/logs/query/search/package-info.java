/** The commands that use the index: search, histogram, top values, and saved searches. */
@NullMarked
package io.synap.logs.query.search;

import org.jspecify.annotations.NullMarked;
