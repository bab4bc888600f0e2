/**
 * Transport-independent command execution. Begin with {@code CommandExecutor}, which every command passes; then
 * {@code CommandCall}, a command's arguments and result, and {@code ReplyScheduler}, which waits for log capacity, for
 * messages and for the disk.
 *
 * <p>Subscriptions: a {@code SubscriptionSource} is opened by a command's arguments and writes
 * {@code SubscriptionEvent}s into a {@code SubscriptionSink}, which WebSockets, server-sent events and clients in the
 * same process provide.
 */
@NullMarked
package io.synap.server.core.dispatch;

import org.jspecify.annotations.NullMarked;
