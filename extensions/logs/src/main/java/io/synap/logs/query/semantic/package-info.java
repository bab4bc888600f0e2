/** Semantic search over patterns, by keywords and by embeddings. */
@NullMarked
package io.synap.logs.query.semantic;

import org.jspecify.annotations.NullMarked;
