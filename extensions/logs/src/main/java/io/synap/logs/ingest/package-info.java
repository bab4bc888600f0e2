/** Appends lines to the input of a project. */
@NullMarked
package io.synap.logs.ingest;

import org.jspecify.annotations.NullMarked;
