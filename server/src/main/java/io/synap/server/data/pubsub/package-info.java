/**
 * Publish and subscribe for all transports. Messages are not stored.
 *
 * <p>Reading order: {@code ChannelPattern}; {@code SubscriptionIndex}, which finds subscriptions; {@code ChannelRoute},
 * the receivers of one channel; {@code PubSubDispatcher}, delivery on one event loop; {@code PubSubService}, the node.
 */
@NullMarked
package io.synap.server.data.pubsub;

import org.jspecify.annotations.NullMarked;
