/** The CLI commands for users, API keys and roles. */
@NullMarked
package io.synap.cli.account;

import org.jspecify.annotations.NullMarked;
