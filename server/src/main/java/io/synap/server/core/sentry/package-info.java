/** Sends the server's errors and performance alerts to Sentry, or a service with its protocol. Start with {@link SentryReporter}. */
@NullMarked
package io.synap.server.core.sentry;

import org.jspecify.annotations.NullMarked;
