/**
 * Appends, reads and searches the events of a room. {@code StreamEventHandlers} has the JSON handlers;
 * {@code RespStreamCommands} and {@code RespXReadCommand} have the RESP handlers.
 */
@NullMarked
package io.synap.server.data.stream.event;

import org.jspecify.annotations.NullMarked;
