/** An embedding model as the encoder for semantic search. The server works without it. */
@NullMarked
package io.synap.model;

import org.jspecify.annotations.NullMarked;
