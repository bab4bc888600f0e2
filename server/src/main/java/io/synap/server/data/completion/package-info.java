/**
 * Reports the results of long operations by events in the rooms {@code request_ID} and {@code user_ID}. Reading order:
 * {@code OperationRequester}, {@code CompletionEventPublisher}, {@code CompletionRoomWriter}.
 */
@NullMarked
package io.synap.server.data.completion;

import org.jspecify.annotations.NullMarked;
