/**
 * WebSocket load generation: a minimal RFC 6455 client with many connections on one thread. Reading order:
 * {@code WebSocketEventLoop}, {@code BenchWebSocket}, {@code WebSocketFrameDecoder}; then the loads
 * {@code RoomFanoutLoad}, {@code WebSocketRequestLoad}, {@code WebSocketQueueLoad}.
 */
@NullMarked
package io.synap.bench.websocket;

import org.jspecify.annotations.NullMarked;
