/** An embedding model as the encoder for semantic search. The server works without it. */
@NullMarked
package io.synap.embeddings;

import org.jspecify.annotations.NullMarked;
