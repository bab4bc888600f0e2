/**
 * Caches the results of clients' requests, so that a retry is idempotent: it gets the same response and is not executed
 * twice.
 */
@NullMarked
package io.synap.engine.session;

import org.jspecify.annotations.NullMarked;
