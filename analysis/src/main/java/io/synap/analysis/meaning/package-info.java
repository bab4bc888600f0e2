/** Semantic search over patterns, by keywords and by embeddings. */
@NullMarked
package io.synap.analysis.meaning;

import org.jspecify.annotations.NullMarked;
