/** The CLI commands that inspect and replay captured HTTP requests. */
@NullMarked
package io.synap.cli.replay;

import org.jspecify.annotations.NullMarked;
