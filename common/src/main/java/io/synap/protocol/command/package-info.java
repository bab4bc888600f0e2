/** The command descriptor: {@link io.synap.protocol.command.CommandSpec} with its fields and routes. */
@NullMarked
package io.synap.protocol.command;

import org.jspecify.annotations.NullMarked;
