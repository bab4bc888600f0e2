/** The CLI commands for pub/sub channels. */
@NullMarked
package io.synap.cli.pubsub;

import org.jspecify.annotations.NullMarked;
