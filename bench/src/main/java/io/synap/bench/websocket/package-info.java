/**
 * The load for WebSockets: a minimal implementation of RFC 6455 with many connections on one thread. Reading order:
 * {@code WebSocketEventLoop}, {@code BenchWebSocket}, {@code WebSocketFrameDecoder}; then the benchmarks
 * {@code RoomFanoutLoad}, {@code WebSocketEventLoop}, {@code WebSocketQueueLoad}.
 */
@NullMarked
package io.synap.bench.websocket;

import org.jspecify.annotations.NullMarked;
