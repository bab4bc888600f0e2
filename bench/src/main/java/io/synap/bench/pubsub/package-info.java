/**
 * The load for pub/sub: one publisher and several subscribers, for all servers. Reading order: {@code PubSubBenchTopology},
 * {@code PubSubBenchProtocol}, {@code FanoutLoadGenerator}.
 */
@NullMarked
package io.synap.bench.pubsub;

import org.jspecify.annotations.NullMarked;
