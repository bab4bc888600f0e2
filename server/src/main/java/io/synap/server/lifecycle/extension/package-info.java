/** The commands of log analysis, and when it runs. Start with {@link io.synap.server.lifecycle.extension.ExtensionDispatcher}. */
@NullMarked
package io.synap.server.lifecycle.extension;

import org.jspecify.annotations.NullMarked;
