/**
 * The commands on rooms, their events and their shared groups, and subscriptions to rooms and topics. Begin with {@link
 * io.synap.server.call.stream.StreamHandlerRegistry}.
 */
@NullMarked
package io.synap.server.call.stream;

import org.jspecify.annotations.NullMarked;
