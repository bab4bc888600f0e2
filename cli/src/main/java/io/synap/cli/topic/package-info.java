/** The CLI commands for partitioned topics. */
@NullMarked
package io.synap.cli.topic;

import org.jspecify.annotations.NullMarked;
