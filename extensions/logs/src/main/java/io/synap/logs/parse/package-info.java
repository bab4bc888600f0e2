/** Reads logs: their encoding, their lines and entries, and the parts of each entry. */
@NullMarked
package io.synap.logs.parse;

import org.jspecify.annotations.NullMarked;
