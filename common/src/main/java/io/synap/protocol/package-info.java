/** The names, formats and rules that the modules of the server share. */
@NullMarked
package io.synap.protocol;

import org.jspecify.annotations.NullMarked;
