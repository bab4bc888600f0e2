/** Tests of log analysis through a whole server. */
@NullMarked
package io.synap.server.extension.logs;

import org.jspecify.annotations.NullMarked;
