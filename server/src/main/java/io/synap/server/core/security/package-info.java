/** Client identities and their permissions on named resources. Knows no transport and stores nothing. */
@NullMarked
package io.synap.server.core.security;

import org.jspecify.annotations.NullMarked;
