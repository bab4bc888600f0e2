package io.synap.server.core.dispatch;

import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.tracing.RequestSpan;
import io.synap.server.core.tracing.Tracing;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts commands, on every transport. Each event loop requests its own counters and is the only one to write them, so
 * they need no lock.
 */
public interface CommandMetricsRecorder {
    /** Counts one command. Confined to one event loop. */
    interface Counter {
        /**
         * A command has ended.
         *
         * @param subject the name of its queue, room, topic or group; null when it has none
         * @param span null if it is not traced
         */
        void done(Status status, long nanos, byte @Nullable [] subject, @Nullable RequestSpan span);
    }

    /** How a command ended. */
    enum Status {
        OK,
        /** It read a key that does not exist, or found nothing to receive. */
        MISS,
        ERROR
    }

    Counter command(CommandSpec command);

    /** Traces requests. */
    default Tracing tracing() {
        return Tracing.OFF;
    }

    /** Counts the events of each encoded ROOM_APPEND that one event loop applies. */
    LongConsumer appends();

    /** Receives the milliseconds from the delivery of each event of a room to its acknowledgement, on one event loop. */
    LongConsumer processing();

    /** Counts nothing. */
    CommandMetricsRecorder NONE = new CommandMetricsRecorder() {
        @Override
        public Counter command(CommandSpec command) {
            return (status, nanos, subject, span) -> {};
        }

        @Override
        public LongConsumer appends() {
            return operation -> {};
        }

        @Override
        public LongConsumer processing() {
            return millis -> {};
        }
    };
}
