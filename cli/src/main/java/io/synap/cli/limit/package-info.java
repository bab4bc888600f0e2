/** The CLI commands for rate limiters. */
@NullMarked
package io.synap.cli.limit;

import org.jspecify.annotations.NullMarked;
