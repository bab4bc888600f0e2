/**
 * The WebSocket transport (RFC 6455, RFC 7692): commands and live subscriptions on one connection. After the upgrade it
 * replaces HTTP in the connection's pipeline. Reading order: {@code SubprotocolCodec}, {@code WebSocketConnection}.
 */
@NullMarked
package io.synap.server.transport.websocket;

import org.jspecify.annotations.NullMarked;
