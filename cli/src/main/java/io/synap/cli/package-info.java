/** The client commands of the CLI, which connect to a running server. */
@NullMarked
package io.synap.cli;

import org.jspecify.annotations.NullMarked;
