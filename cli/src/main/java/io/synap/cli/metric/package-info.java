/** The CLI commands for HTTP traffic metrics. */
@NullMarked
package io.synap.cli.metric;

import org.jspecify.annotations.NullMarked;
