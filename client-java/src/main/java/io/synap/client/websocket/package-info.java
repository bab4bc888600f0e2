/**
 * The transport over a WebSocket, with protobuf frames that contain many calls. Reading order:
 * {@code WebSocketTransport}, {@code Outbound} with {@code CallSendQueue} and {@code RetrySession}, {@code Connection}
 * with {@code WebSocketClientHandshake}, {@code WebSocketFrameInput}, {@code WebSocketFrameOutput} and
 * {@code InFlightCalls}, then {@code ClientSubscriptionRegistry}.
 */
@NullMarked
package io.synap.client.websocket;

import org.jspecify.annotations.NullMarked;
