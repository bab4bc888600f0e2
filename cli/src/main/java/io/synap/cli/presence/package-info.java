/** The CLI commands for room presence. */
@NullMarked
package io.synap.cli.presence;

import org.jspecify.annotations.NullMarked;
