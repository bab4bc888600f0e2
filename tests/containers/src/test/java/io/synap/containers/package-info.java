/** The product in containers, as the files in the folder {@code docker} start it. */
@NullMarked
package io.synap.containers;

import org.jspecify.annotations.NullMarked;
