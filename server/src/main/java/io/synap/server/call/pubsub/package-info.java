/**
 * The commands on channels. Reading order: {@link io.synap.server.call.pubsub.PubSubHandlerRegistry}; {@code PubSubHandlers};
 * {@code ChannelSubscriptionSource} and {@code ChannelSubscription}, which deliver messages to subscribers.
 */
@NullMarked
package io.synap.server.call.pubsub;

import org.jspecify.annotations.NullMarked;
