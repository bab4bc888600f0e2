package io.synap.client.queue;

import io.synap.client.wire.Value;

/**
 * The progress of a dead-letter redrive. Immutable.
 *
 * @param active whether the redrive is in progress
 * @param halted whether it stopped because half of the redriven messages were dead-lettered again
 * @param redriven the number of messages redriven so far
 * @param diedAgain the number of redriven messages that were dead-lettered again
 */
public record RedriveState(boolean active, boolean halted, long redriven, long diedAgain) {
    static RedriveState of(Value state) {
        return new RedriveState(
                state.get("active").flag(),
                state.get("halted").flag(),
                state.get("redriven").integer(),
                state.get("died_again").integer());
    }
}
