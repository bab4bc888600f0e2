/**
 * The server of the Redis protocol. A request is read, executed and answered on the event loop of its socket. Read
 * {@link io.synap.server.transport.resp.RespServer} first, then {@code RespConnection}, {@code RespEventLoop} and
 * {@code RespCommandDispatcher}. Commands are in the classes with their names.
 */
@NullMarked
package io.synap.server.transport.resp;

import org.jspecify.annotations.NullMarked;
