/** The installed extensions' declarations for the core, which imports none of them. */
@NullMarked
package io.synap.server.core.extension;

import org.jspecify.annotations.NullMarked;
