/** An embedding model as the encoder of the search by meaning. The server works without it. */
@NullMarked
package io.synap.model;

import org.jspecify.annotations.NullMarked;
