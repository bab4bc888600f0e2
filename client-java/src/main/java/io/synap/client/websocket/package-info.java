/**
 * The transport over a WebSocket, with protobuf frames that contain many calls. Reading order:
 * {@code WebSocketTransport}, {@code ClientCallSender} with {@code ClientSendQueue} and {@code ClientIdempotencySession}, {@code WebSocketClientConnection}
 * with {@code WebSocketClientHandshake}, {@code WebSocketFrameInput}, {@code WebSocketFrameOutput} and
 * {@code InFlightClientCalls}, then {@code ClientSubscriptionRegistry}.
 */
@NullMarked
package io.synap.client.websocket;

import org.jspecify.annotations.NullMarked;
