/** Hosts the extensions: their list, their lifecycle, the threads of their commands, and their subscriptions. */
@NullMarked
package io.synap.server.lifecycle.extension;

import org.jspecify.annotations.NullMarked;
