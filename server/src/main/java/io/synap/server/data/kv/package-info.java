/** The key-value commands for all transports. */
@NullMarked
package io.synap.server.data.kv;

import org.jspecify.annotations.NullMarked;
