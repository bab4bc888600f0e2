/**
 * Memory budgets and other limits at which the server refuses or drops work. This package depends on no other server
 * package.
 */
@NullMarked
package io.synap.server.core.limit;

import org.jspecify.annotations.NullMarked;
