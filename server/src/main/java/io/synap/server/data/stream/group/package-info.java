/**
 * The JSON and RESP handlers of shared consumer groups: administration, delivery, pending events and dead letters.
 * Start with {@code SharedGroupServiceAdapter} or {@code RespConsumerGroupContext}.
 */
@NullMarked
package io.synap.server.data.stream.group;

import org.jspecify.annotations.NullMarked;
