/** Tests of the extension host through a whole server. */
@NullMarked
package io.synap.server.extension;

import org.jspecify.annotations.NullMarked;
