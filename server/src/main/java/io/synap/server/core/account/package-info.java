/** Commands on users, API keys, roles and tokens. */
@NullMarked
package io.synap.server.core.account;

import org.jspecify.annotations.NullMarked;
