/** Verifies the tokens of an identity provider with its published keys. */
@NullMarked
package io.synap.server.control.account.oidc;

import org.jspecify.annotations.NullMarked;
