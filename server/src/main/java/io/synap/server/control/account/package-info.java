/** Commands on users, API keys, roles and tokens. */
@NullMarked
package io.synap.server.control.account;

import org.jspecify.annotations.NullMarked;
