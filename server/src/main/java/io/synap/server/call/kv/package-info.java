/** The key-value commands. Start with {@link io.synap.server.call.kv.KvHandlerRegistry}. */
@NullMarked
package io.synap.server.call.kv;

import org.jspecify.annotations.NullMarked;
