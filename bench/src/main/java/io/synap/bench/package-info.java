/**
 * Benchmarks that compare Synap with Redis, RabbitMQ and NATS on the same machine. Reading order: {@code BenchMain},
 * {@code harness.BenchmarkScenario} and one row, {@code load.OpenLoopGenerator} for keys, {@code broker.BrokerLoadGenerator} for
 * messages, {@code pubsub.FanoutLoadGenerator} for pub/sub, {@code websocket.WebSocketEventLoop} for WebSockets,
 * {@code report.BenchSuiteResults}, {@code guard}.
 */
@NullMarked
package io.synap.bench;

import org.jspecify.annotations.NullMarked;
