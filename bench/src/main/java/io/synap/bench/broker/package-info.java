/**
 * The load for queues and streams: a client for each kind of server, all with the same three interfaces, and one load
 * generator. Reading order: {@code BrokerBenchClient}, {@code BrokerLoadGenerator}, {@code SynapQueueBenchClient}.
 */
@NullMarked
package io.synap.bench.broker;

import org.jspecify.annotations.NullMarked;
