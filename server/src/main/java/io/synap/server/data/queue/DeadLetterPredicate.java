package io.synap.server.data.queue;

import io.synap.engine.queue.QueueMessageBlock;
import io.synap.protocol.command.Field;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.DeathReason;
import io.synap.server.core.command.DeliveryFields;
import io.synap.server.core.dispatch.IntegerArguments;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Selects dead letters. Immutable.
 *
 * @param reason null for any
 * @param error what the last error contains; empty for any
 * @param diedFromMillis in the node's time
 * @param diedBeforeMillis in the node's time; 0 for no limit
 */
record DeadLetterPredicate(@Nullable DeathReason reason, String error, long diedFromMillis, long diedBeforeMillis) {
    static DeadLetterPredicate of(RequestParameters arguments, ShardAccessor access) {
        String reason = arguments.textOrNull(DeliveryFields.REASON);
        String error = arguments.textOrNull(DeliveryFields.ERROR_FILTER);
        return new DeadLetterPredicate(
                reason == null ? null : reason(reason),
                error == null ? "" : error,
                time(arguments, DeliveryFields.DIED_FROM_MS, access),
                time(arguments, DeliveryFields.DIED_BEFORE_MS, access));
    }

    private static DeathReason reason(String text) {
        DeathReason reason = DeathReason.ofText(text);
        if (reason == null) {
            throw JsonObjectReader.invalid("'reason' must be rejected, expired, max_deliveries or max_length");
        }
        return reason;
    }

    private static long time(RequestParameters arguments, Field field, ShardAccessor access) {
        long time = IntegerArguments.millis(arguments, field);
        return time == 0 ? 0 : access.ofWall(time);
    }

    boolean matches(long letter) {
        long died = QueueMessageBlock.lastDiedMillis(letter);
        return (reason == null || reason == QueueMessageBlock.deathReason(letter))
                && died >= diedFromMillis
                && (diedBeforeMillis == 0 || died < diedBeforeMillis)
                && (error.isEmpty() || lastError(letter).contains(error));
    }

    private static String lastError(long letter) {
        return new String(
                RawMemory.toArray(QueueMessageBlock.lastError(letter), QueueMessageBlock.lastErrorLength(letter)),
                StandardCharsets.UTF_8);
    }
}
