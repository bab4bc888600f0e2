/**
 * Live subscriptions to rooms and topics. Reading order: {@code RoomSubscriptionSource}, {@code RoomSubscription},
 * {@code RoomFanOut}.
 */
@NullMarked
package io.synap.server.data.stream.subscription;

import org.jspecify.annotations.NullMarked;
