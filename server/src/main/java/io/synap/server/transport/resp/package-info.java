/**
 * The server of the Redis protocol: connections, dispatch, transactions and blocking. A request is read, executed and
 * answered on the event loop of its socket. Reading order: {@code RespServer}, {@code RespConnection},
 * {@code RespEventLoop}, {@code RespCommandDispatcher}. The handlers come from a {@code RespHandlerProvider}, and work
 * with a {@code RespCommandContext}.
 */
@NullMarked
package io.synap.server.transport.resp;

import org.jspecify.annotations.NullMarked;
