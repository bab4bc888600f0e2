/** The CLI commands for rooms and their shared consumer groups. */
@NullMarked
package io.synap.cli.room;

import org.jspecify.annotations.NullMarked;
