/** The interface between the server and its extensions. Start at {@link io.synap.extension.Extension}. */
@NullMarked
package io.synap.extension;

import org.jspecify.annotations.NullMarked;
