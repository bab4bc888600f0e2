/** The CLI commands for HTTP request logs. */
@NullMarked
package io.synap.cli.request;

import org.jspecify.annotations.NullMarked;
