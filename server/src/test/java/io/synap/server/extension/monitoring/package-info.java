/** Tests of API monitoring through a whole server. */
@NullMarked
package io.synap.server.extension.monitoring;

import org.jspecify.annotations.NullMarked;
